package io.ostraka.sharding.mover;

import io.ostraka.core.log.LogEvent;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes incoming migrations that are no longer running. A donor's request can arrive after its migration has ended, and the
 * recipient then gets no outcome. The config servers supply it, and record an abort if there was none.
 */
@NullMarked
final class IncomingMigrationCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingMigrationCleaner.class);

    private final MoverParts parts;
    private final Predicate<UUID> isRunning;
    private final BiConsumer<UUID, MovePlan.Decision> end;

    /** When each migration was first found not running. */
    private final Map<UUID, Long> idleSince = new HashMap<>();

    /** {@code end} applies the outcome of a migration. */
    IncomingMigrationCleaner(MoverParts parts, Predicate<UUID> isRunning, BiConsumer<UUID, MovePlan.Decision> end) {
        this.parts = parts;
        this.isRunning = isRunning;
        this.end = end;
    }

    void check() {
        Map<UUID, BsonDocument> stored;
        try (Snapshot snapshot = parts.snapshots().open()) {
            stored = StoredRows.all(snapshot, MoveRows.RECEIPTS).stream()
                    .collect(Collectors.toMap(row -> row.getBinary("_id").asUuid(), row -> row));
        }
        long now = parts.clock().nanos();
        idleSince.keySet().retainAll(stored.keySet());
        for (UUID plan : stored.keySet()) {
            if (isRunning.test(plan)) {
                idleSince.remove(plan);
            } else if (now - idleSince.computeIfAbsent(plan, _ -> now)
                    > parts.limits().abandonedMillis() * 1_000_000) {
                BsonDocument reply = parts.config(new SettleMoveRequest(
                                plan,
                                "the recipient lost contact with the donor. Check that it can reach the donor's members.")
                        .toBson());
                MovePlan.Decision decision = DecisionReply.parse(reply).decision();
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_054,
                        "Cleaning up abandoned incoming migration {operationId} with outcome {decision}",
                        plan,
                        decision);
                end.accept(plan, decision);
            }
        }
    }
}
