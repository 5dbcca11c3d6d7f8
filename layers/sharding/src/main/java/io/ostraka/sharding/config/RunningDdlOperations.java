package io.ostraka.sharding.config;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.QuotedValues;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.ReshardCollection;
import io.ostraka.sharding.lock.LockTable;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardProgressRequest;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Describes the running DDL operations and the waiters for locks, for {@code $currentOp}. */
@NullMarked
final class RunningDdlOperations {
    /** After this time, a resharding is shown without the recipient's estimate. */
    private static final long PROGRESS_TIMEOUT_MILLIS = 1_000;

    private final CatalogStore store;
    private final LockTable locks;
    private final CoordinatorDriver driver;
    private final ShardCaller shards;
    private final Clock clock;

    RunningDdlOperations(
            CatalogStore store, LockTable locks, CoordinatorDriver driver, ShardCaller shards, Clock clock) {
        this.store = store;
        this.locks = locks;
        this.driver = driver;
        this.shards = shards;
        this.clock = clock;
    }

    List<BsonDocument> describe() {
        return Stream.of(
                        store.find(ClusterCatalog.COORDINATORS, new BsonDocument()).stream()
                                .map(this::describeCoordinator)
                                .toList(),
                        driver.describeProcedures(),
                        locks.describeWaiters())
                .flatMap(List::stream)
                .toList();
    }

    private BsonDocument describeCoordinator(BsonDocument stored) {
        BsonDocument id = stored.getDocument("_id");
        String type = id.getString("type").getValue();
        if (type.equals(ReshardCollection.TYPE)) {
            return describeResharding(stored);
        }
        BsonDocument entry =
                Coordinator.describe(id, stored.getString("state").getValue().toLowerCase(Locale.ROOT));
        driver.refusal(id)
                .ifPresent(error -> entry.append(
                        "refused", new BsonString(QuotedValues.remove(String.valueOf(error.getMessage())))));
        return entry;
    }

    private BsonDocument describeResharding(BsonDocument stored) {
        ReshardPlan plan = ReshardPlan.of(stored.getDocument("plan"));
        String state = ReshardCollection.of(stored).publicState();
        int applying = 0;
        List<Long> seconds = new ArrayList<>();
        for (ShardId recipient : plan.recipients()) {
            try {
                BsonDocument progress = shards.call(
                        recipient,
                        new ReshardProgressRequest(plan.id()).toBson(),
                        Deadline.in(clock, PROGRESS_TIMEOUT_MILLIS));
                seconds.add(progress.getInt64("remainingOperationTimeEstimatedSecs", new BsonInt64(-1))
                        .getValue());
                applying += new BsonString("applying").equals(progress.get("recipientState")) ? 1 : 0;
            } catch (CommandException e) {
                seconds.add(-1L);
            }
        }
        // Both are unknown if any recipient has no estimate.
        long lowest = seconds.contains(-1L) ? -1 : Collections.min(seconds);
        long highest = seconds.contains(-1L) ? -1 : Collections.max(seconds);
        // The coordinator does not store the end of the clone.
        boolean cloned =
                state.equals("cloning") && applying == plan.recipients().size();
        return plan.shown("ReshardingCoordinatorService", clock.wallMillis())
                .append("coordinatorState", new BsonString(cloned ? "applying" : state))
                .append("allShardsLowestRemainingOperationTimeEstimatedSecs", new BsonInt64(lowest))
                .append("allShardsHighestRemainingOperationTimeEstimatedSecs", new BsonInt64(highest));
    }
}
