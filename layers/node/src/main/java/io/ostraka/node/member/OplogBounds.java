package io.ostraka.node.member;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * How much of the oplog is kept while this member leads: what it was started with, until {@code replSetResizeOplog} says
 * otherwise. That stands in the member's own database {@code local} and holds over restarts. Safe for many threads.
 */
public final class OplogBounds implements Supplier<OplogTruncator.Limits> {
    private static final Namespace STORED = new Namespace("local", "replset.oplogBounds");
    private static final BsonString ID = new BsonString("bounds");

    private final Member member;
    private Optional<OplogTruncator.Limits> known = Optional.empty();

    OplogBounds(Member member) {
        this.member = member;
    }

    @Override
    public synchronized OplogTruncator.Limits get() {
        if (known.isEmpty()) {
            known = Optional.of(stored().orElse(member.settings().oplog()));
        }
        return known.get().perMember();
    }

    private Optional<OplogTruncator.Limits> stored() {
        if (!member.hasLocal()) {
            return Optional.empty();
        }
        try (Snapshot snapshot = member.local().snapshot()) {
            return snapshot.find(STORED)
                    .flatMap(collection -> Lookup.byId(snapshot, collection, KeyString.of(ID)))
                    .map(found -> of(found.document()));
        }
    }

    private static OplogTruncator.Limits of(RawDocument stored) {
        return OplogTruncator.Limits.of(
                stored.find("bytes").int64(), stored.find("retentionMillis").int64());
    }

    /** From now on these. */
    public synchronized void set(OplogTruncator.Limits limits, Operation operation) {
        BsonDocument row = new BsonDocument("_id", ID)
                .append("bytes", new BsonInt64(limits.bytes()))
                .append("retentionMillis", new BsonInt64(limits.retentionMillis()));
        member.local().transact(List.of(STORED), List.of(), operation, write -> {
            write.put(STORED, row);
            return null;
        });
        known = Optional.of(limits);
    }
}
