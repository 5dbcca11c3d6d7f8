package io.ostraka.sharding.mover;

import io.ostraka.core.log.LogEvent;
import io.ostraka.node.view.View;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.loop.Loop;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends receipts that nobody works on: a donor's call may come so late that the move has ended, and then nobody else tells the
 * recipient. What was decided is asked from the config servers, who record an abort where nothing was.
 */
final class AbandonedReceipts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AbandonedReceipts.class);

    private final MoverParts parts;
    private final Predicate<UUID> atWork;
    private final BiConsumer<UUID, MovePlan.Decision> end;
    private final Loop loop;
    /** Since when nobody is seen to work on them. */
    private final Map<UUID, Long> idleSince = new HashMap<>();

    /**
     * @param atWork whether a job pulls for a plan
     * @param end ends the receipt of a plan as it was decided
     */
    AbandonedReceipts(MoverParts parts, Predicate<UUID> atWork, BiConsumer<UUID, MovePlan.Decision> end) {
        this.parts = parts;
        this.atWork = atWork;
        this.end = end;
        loop = new Loop(parts.clock());
    }

    void start() {
        loop.start("abandoned receipts", Duration.ofMillis(parts.limits().silenceMillis()), this::look);
    }

    private void look() {
        Map<UUID, BsonDocument> stored;
        try (View view = parts.views().open()) {
            stored = StoredRows.all(view, MoveRows.RECEIPTS).stream()
                    .collect(Collectors.toMap(row -> row.getBinary("_id").asUuid(), row -> row));
        }
        long now = parts.clock().nanos();
        idleSince.keySet().retainAll(stored.keySet());
        for (UUID plan : stored.keySet()) {
            if (atWork.test(plan)) {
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

    @Override
    public void close() {
        loop.close();
    }
}
