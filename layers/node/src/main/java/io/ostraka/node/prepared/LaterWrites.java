package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.apply.CommitIndex;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Searches the oplog for writes after a time that could change the result of a read. Single use. */
@NullMarked
public final class LaterWrites implements AutoCloseable {
    /** Beyond these limits, the remaining entries are assumed to matter. */
    private static final int MAX_ENTRIES = 256;

    private static final int MAX_BYTES = 256 << 10;

    private static final Set<String> SINGLE_COLLECTION_COMMANDS =
            Set.of("create", "drop", "collMod", "createIndexes", "dropIndexes");

    private final Snapshots snapshots;
    private final Snapshot latest;
    private final long time;
    private final ReadScope scope;
    private Optional<Snapshot> past = Optional.empty();

    private LaterWrites(Snapshots snapshots, Snapshot latest, long time, ReadScope scope) {
        this.snapshots = snapshots;
        this.latest = latest;
        this.time = time;
        this.scope = scope;
    }

    /** Returns when the first such write was applied, or empty if none up to a limit has changed a scope. */
    public static OptionalLong first(Snapshots snapshots, Snapshot latest, long time, long limit, ReadScope scope) {
        if (Long.compareUnsigned(latest.oplogFrom(), time + 1) > 0) {
            return OptionalLong.of(time + 1);
        }
        try (LaterWrites search = new LaterWrites(snapshots, latest, time, scope)) {
            return search.first(limit);
        }
    }

    private OptionalLong first(long limit) {
        try (OplogReader oplog = new OplogReader(latest, time + 1, 0)) {
            long bytes = 0;
            for (int entries = 0; ; entries++) {
                OplogRow entry = oplog.next().orElse(null);
                if (entry == null || Long.compareUnsigned(entry.time(), limit) > 0) {
                    return OptionalLong.empty();
                }
                bytes += oplog.bytes();
                if (entries >= MAX_ENTRIES || bytes > MAX_BYTES || (matters(entry) && isCommittedLater(entry))) {
                    return OptionalLong.of(entry.time());
                }
            }
        }
    }

    private boolean matters(OplogRow entry) {
        OplogRow.Header header = entry.header();
        return switch (header.kind()) {
            case NOOP -> false;
            case COMMAND -> scope.collections().test(header.namespace()) || !concernsOneCollection(header);
            case INSERT, UPDATE, DELETE -> scope.collections().test(header.namespace()) && changesScope(entry);
        };
    }

    private static boolean concernsOneCollection(OplogRow.Header header) {
        return header.command().isPresent()
                && SINGLE_COLLECTION_COMMANDS.contains(header.command().get().firstName());
    }

    private boolean changesScope(OplogRow entry) {
        OplogRow.Header header = entry.header();
        CollectionEntry collection = latest.find(header.namespace()).orElse(null);
        if (collection == null || collection.isTimeSeries()) {
            return true;
        }
        // An ingested insert has no document in the oplog, and a record that was moved or added has no earlier version.
        return (header.kind() != OplogRow.Kind.DELETE && mayMatch(entry.after()))
                || (header.kind() != OplogRow.Kind.INSERT
                        && mayMatch(header.recordId().flatMap(id -> pastDocument(collection, id))));
    }

    private boolean mayMatch(Optional<RawDocument> document) {
        return document.map(scope::mayMatch).orElse(true);
    }

    private Optional<RawDocument> pastDocument(CollectionEntry collection, RecordId id) {
        if (past.isEmpty()) {
            past = snapshots.at(time);
        }
        return past.flatMap(snapshot ->
                snapshot.catalog().byIdent(collection.ident()).flatMap(then -> snapshot.document(then, id)));
    }

    /** A participant applies a transaction after its commit time. */
    private boolean isCommittedLater(OplogRow entry) {
        return Long.compareUnsigned(CommitIndex.commitTime(latest.store(), entry.time()), time) > 0;
    }

    @Override
    public void close() {
        past.ifPresent(Snapshot::close);
    }
}
