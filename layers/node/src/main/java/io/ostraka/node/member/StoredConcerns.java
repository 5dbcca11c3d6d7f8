package io.ostraka.node.member;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.admin.ConcernDefaults;
import io.ostraka.command.dispatch.DefaultConcerns;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * The default concerns of a set, or on config servers of a cluster, kept in {@code config.settings}. A change made on this
 * member counts at once; one that another primary has made, a second later at most. Safe for many threads.
 */
public final class StoredConcerns implements DefaultConcerns {
    private static final Namespace SETTINGS = new Namespace("config", "settings");

    /** How long what was read is believed. */
    private static final long FRESH_NANOS = 1_000_000_000L;

    private record Known(Optional<RawDocument> read, Optional<RawDocument> write, long atNanos) {}

    private final Member member;
    private volatile Known known;

    StoredConcerns(Member member) {
        this.member = member;
        known = new Known(Optional.empty(), Optional.empty(), now() - FRESH_NANOS);
    }

    private long now() {
        return member.settings().clock().nanos();
    }

    /** What is stored; absent where nothing was ever set. */
    public Optional<BsonDocument> row() {
        try (Snapshot snapshot = member.snapshot()) {
            return snapshot.find(SETTINGS)
                    .flatMap(entry -> Lookup.byId(snapshot, entry, KeyString.of(new BsonString(ConcernDefaults.ID))))
                    .map(found -> found.document().toBson());
        }
    }

    /**
     * Changes them, and answers what is stored then.
     *
     * @throws io.ostraka.core.error.CommandException 20 for what cannot be taken away
     */
    public BsonDocument change(ConcernDefaults wanted, Operation operation) {
        if (member.settings().guard().isOfShard()) {
            throw ILLEGAL_OPERATION.because("setDefaultRWConcern must be run through a router, not on a shard");
        }
        BsonDocument stored = member.transact(List.of(SETTINGS), List.of(), operation, evaluation -> {
            ConcernDefaults before = evaluation
                    .get(SETTINGS, new BsonString(ConcernDefaults.ID))
                    .map(row -> ConcernDefaults.of(row.toBson()))
                    .orElse(ConcernDefaults.NONE);
            BsonDocument row = before.with(wanted)
                    .toStored(
                            new BsonTimestamp(evaluation.reading()),
                            member.settings().clock().wallMillis());
            evaluation.put(SETTINGS, row);
            return row;
        });
        read(Optional.of(stored));
        return stored;
    }

    private Known read(Optional<BsonDocument> row) {
        ConcernDefaults defaults = row.map(ConcernDefaults::of).orElse(ConcernDefaults.NONE);
        known = new Known(defaults.ofReads(), defaults.ofWrites(), now());
        return known;
    }

    private Known known() {
        Known last = known;
        return now() - last.atNanos < FRESH_NANOS ? last : read(row());
    }

    @Override
    public Optional<RawDocument> write() {
        return known().write;
    }

    @Override
    public Optional<RawDocument> read() {
        return known().read;
    }
}
