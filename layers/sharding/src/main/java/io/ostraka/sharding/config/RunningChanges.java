package io.ostraka.sharding.config;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.ReshardCollection;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardProgressRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** The changes that the config servers drive, as {@code $currentOp} shows them. */
final class RunningChanges {
    /** How long a shard may take to say how far a resharding is; it is shown without that else. */
    private static final long ANSWERS_MILLIS = 1_000;

    private final ConfigServices services;

    RunningChanges(ConfigServices services) {
        this.services = services;
    }

    List<BsonDocument> rows() {
        return Stream.of(
                        services.store().find(ClusterCatalog.COORDINATORS, new BsonDocument()).stream()
                                .map(this::row)
                                .toList(),
                        services.driver().describeProcedures(),
                        services.locks().describeWaiters())
                .flatMap(List::stream)
                .toList();
    }

    private BsonDocument row(BsonDocument stored) {
        BsonDocument id = stored.getDocument("_id");
        String type = id.getString("type").getValue();
        if (type.equals(ReshardCollection.TYPE)) {
            return resharding(stored);
        }
        BsonDocument row =
                Coordinator.describe(id, stored.getString("state").getValue().toLowerCase(Locale.ROOT));
        services.driver().refusal(id).ifPresent(why -> row.append("refused", new BsonString(why.getMessage())));
        return row;
    }

    private BsonDocument resharding(BsonDocument stored) {
        ReshardPlan plan = ReshardPlan.of(stored.getDocument("plan"));
        BsonDocument row = plan.shown(
                        "ReshardingCoordinatorService", services.clock().wallMillis())
                .append(
                        "coordinatorState",
                        new BsonString(ReshardCollection.of(stored).publicState()));
        List<Long> seconds = new ArrayList<>();
        for (ShardId recipient : plan.recipients()) {
            try {
                BsonDocument progress = services.shards()
                        .call(
                                recipient,
                                new ReshardProgressRequest(plan.id()).toBson(),
                                Deadline.in(services.clock(), ANSWERS_MILLIS));
                seconds.add(progress.getInt64("remainingOperationTimeEstimatedSecs", new BsonInt64(-1))
                        .getValue());
            } catch (CommandException unknown) {
                seconds.add(-1L);
            }
        }
        // While one does not know, nobody does.
        long least = seconds.contains(-1L) ? -1 : Collections.min(seconds);
        long most = seconds.contains(-1L) ? -1 : Collections.max(seconds);
        return row.append("allShardsLowestRemainingOperationTimeEstimatedSecs", new BsonInt64(least))
                .append("allShardsHighestRemainingOperationTimeEstimatedSecs", new BsonInt64(most));
    }
}
