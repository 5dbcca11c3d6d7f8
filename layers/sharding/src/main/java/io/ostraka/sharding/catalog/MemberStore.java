package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.change.Change;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.NewDocument;
import io.ostraka.replicaset.FormatVersion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** The {@code config} database of a member. Each commit is one proposal. */
public final class MemberStore implements CatalogStore {
    /** The timeout for proposing a commit, and for replicating a no-op. */
    private static final long COMMIT_MILLIS = 30_000;

    /** Leaves room for the error that a coordinator of the largest size stores when it rolls back. */
    private static final int MAX_COORDINATOR_BYTES = NewDocument.MAX_BYTES + (8 << 10);

    private final Snapshots views;
    private final CollectionWriter collectionWriter;
    private final AtomicWrite atomicWrite;
    private final FormatVersion format;
    private final HybridClock clusterClock;
    private final Clock clock;
    private final Operation duty;
    private final AtomicLong lastTick = new AtomicLong();
    private Supplier<Snapshot> snapshots;

    /** @param duty what its commits are part of: killed when the member stops leading, as what was evaluated then is not true any more */
    public MemberStore(
            Snapshots views,
            CollectionWriter collectionWriter,
            AtomicWrite atomicWrite,
            FormatVersion format,
            HybridClock clusterClock,
            Clock clock,
            Operation duty) {
        this.views = views;
        this.collectionWriter = collectionWriter;
        this.atomicWrite = atomicWrite;
        this.format = format;
        this.clusterClock = clusterClock;
        this.clock = clock;
        this.duty = duty;
        snapshots = views::open;
    }

    @Override
    public CatalogStore at(BsonTimestamp time) {
        if (Long.compareUnsigned(views.time(), time.getValue()) < 0) {
            clusterClock.heard(time, true);
            atomicWrite.noop(operation());
        }
        MemberStore past = new MemberStore(views, collectionWriter, atomicWrite, format, clusterClock, clock, duty);
        past.snapshots = () -> views.at(time.getValue()).orElseThrow(() -> expired(time));
        return past;
    }

    private static CommandException expired(BsonTimestamp time) {
        return ErrorCode.SNAPSHOT_TOO_OLD.because(
                "The config servers no longer have the routing table of time (%d, %d). Start a new snapshot, or keep a longer history with the cluster parameter snapshotHistory.",
                time.getValue() >>> 32, Integer.toUnsignedLong(time.getInc()));
    }

    @Override
    public void scanReplaced(String collection, BsonTimestamp time, Consumer<RawDocument> visitor) {
        try (Snapshot past = views.at(time.getValue()).orElseThrow(() -> expired(time));
                Snapshot now = views.open()) {
            past.find(namespace(collection))
                    .ifPresent(entry -> now.changedSince(time.getValue(), entry)
                            .orElseThrow(() -> expired(time))
                            .forEach(id -> past.document(entry, id).ifPresent(visitor)));
        }
    }

    @Override
    public BsonTimestamp appliedTime() {
        BsonTimestamp time = new BsonTimestamp(views.time());
        duty.checkNotCanceled(); // The caches of a former primary lack what its successor has written.
        return time;
    }

    /** Makes the capped collections there must be; nothing where they are. */
    public void prepare() {
        capped(Changelog.CHANGES, Changelog.CHANGES_BYTES);
        capped(Changelog.ACTIONS, Changelog.ACTIONS_BYTES);
    }

    private void capped(String name, long bytes) {
        Namespace namespace = namespace(name);
        if (views.catalog().find(namespace).isPresent()) {
            return;
        }
        BsonDocument options = new BsonDocument("capped", BsonBoolean.TRUE).append("size", new BsonInt64(bytes));
        boolean unused = collectionWriter.create(
                namespace,
                new CollectionWriter.Definition(Optional.empty(), options, List.of(), Optional.empty()),
                operation());
    }

    private static Namespace namespace(String collection) {
        return new Namespace("config", collection);
    }

    private Operation operation() {
        return duty.task("catalog", Deadline.in(clock, COMMIT_MILLIS));
    }

    @Override
    public List<RawDocument> raw(String collection, BsonDocument filter) {
        List<RawDocument> found = new ArrayList<>();
        scan(collection, document -> {
            if (filter.entrySet().stream().allMatch(field -> field.getValue().equals(document.get(field.getKey())))) {
                found.add(document);
            }
        });
        return found;
    }

    @Override
    public void scan(String collection, Consumer<RawDocument> visitor) {
        try (Snapshot snapshot = snapshots.get()) {
            snapshot.find(namespace(collection)).ifPresent(entry -> {
                try (RecordCursor rows = snapshot.stored(entry).scan()) {
                    while (rows.next()) {
                        visitor.accept(rows.document());
                    }
                }
            });
        }
    }

    @Override
    public Optional<BsonDocument> get(String collection, BsonValue id) {
        try (Snapshot snapshot = snapshots.get()) {
            return snapshot.find(namespace(collection))
                    .flatMap(entry -> Lookup.byId(snapshot, entry, KeyString.of(id)))
                    .map(found -> found.document().toBson());
        }
    }

    @Override
    public void commit(List<Change> changes) {
        Set<Namespace> collections = new HashSet<>();
        for (Change change : changes) {
            switch (change) {
                case Change.Put(var name, var ignored) -> collections.add(namespace(name));
                case Change.Delete(var name, var ignored) -> collections.add(namespace(name));
            }
        }
        // The caller decided under a catalog lock. Releasing that with the write pending would let the next holder
        // contradict it.
        atomicWrite.runToOutcome(collections, operation(), evaluation -> {
            for (Change change : changes) {
                switch (change) {
                    case Change.Put(var name, var document) ->
                        evaluation.put(
                                namespace(name),
                                RawDocument.of(document),
                                name.equals(ClusterCatalog.COORDINATORS)
                                        ? MAX_COORDINATOR_BYTES
                                        : NewDocument.MAX_BYTES);
                    case Change.Delete(var name, var id) -> evaluation.delete(namespace(name), id);
                }
            }
            return null;
        });
        tell();
    }

    /** From now on every request this process sends says that the config servers are this far. */
    private void tell() {
        clusterClock.configHeard(clusterClock.operationTime());
    }

    @Override
    public void checkPresent() {
        long known = clusterClock.configTime().getValue();
        if (Long.compareUnsigned(clusterClock.operationTime().getValue(), known) < 0) {
            throw NOT_WRITABLE_PRIMARY.because("This config server is no longer primary");
        }
    }

    @Override
    public void confirm() {
        atomicWrite.noop(operation());
        tell();
    }

    @Override
    public BsonTimestamp tick() {
        long reading = clusterClock.reading().getValue();
        return new BsonTimestamp(lastTick.updateAndGet(last -> Math.max(last + 1, reading)));
    }

    @Override
    public int formatVersion() {
        return format.current();
    }
}
