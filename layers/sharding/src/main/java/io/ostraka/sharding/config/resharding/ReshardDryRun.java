package io.ostraka.sharding.config.resharding;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.ReshardingReplies.DonateReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.TrialRequests.DescribeRequest;
import io.ostraka.sharding.protocol.TrialRequests.TrialReply;
import io.ostraka.sharding.protocol.TrialRequests.TrialRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Collects the sizes and rates for a {@link ReshardEstimate}. */
@NullMarked
final class ReshardDryRun {
    private static final long TRIAL_MILLIS = 20_000;

    private final ConfigServices services;
    private final ReshardPlan plan;
    private final boolean convertsIndexes;
    private final Operation operation;

    ReshardDryRun(ConfigServices services, ReshardPlan plan, boolean convertsIndexes, Operation operation) {
        this.convertsIndexes = convertsIndexes;
        this.services = services;
        this.plan = plan;
        this.operation = operation;
    }

    BsonDocument run(ReshardEstimate.Rates rates) {
        ReshardEstimate estimate = new ReshardEstimate(plan.key(), plan.parts());
        List<ShardId> shards =
                services.catalog().shards().stream().map(ShardRow::id).toList();
        BsonDocument sample = new ReshardEstimateRequest(
                        plan.namespace(), plan.key(), plan.simpleCollation(), convertsIndexes)
                .toBson();
        estimate.sample(
                shards,
                shard -> ReshardEstimateReply.parse(services.shards()
                        .call(shard, sample, operation.deadline().atMost(Timeouts.KEY_SAMPLE.millis()))));
        if (!rates.given()) {
            // Half of the client's time is left for a reply without the measurement.
            Deadline deadline = operation
                    .deadline()
                    .atMost(Math.min(TRIAL_MILLIS, operation.deadline().nanosLeft() / 2_000_000));
            try {
                List<DonateReply> donors = DonateReply.parseAll(
                        call(shards, _ -> new DescribeRequest(plan, convertsIndexes).toBson(), deadline));
                call(
                                donors.isEmpty() ? List.of() : plan.recipients(),
                                shard -> new TrialRequest(ReshardReceiveRequest.of(plan, donors, shard)).toBson(),
                                deadline)
                        .forEach((shard, reply) -> estimate.measured(shard, TrialReply.parse(reply)));
            } catch (CommandException e) {
                operation.checkAlive();
                estimate.warn("The times use default rates, because the trial copy failed: " + e.getMessage());
            }
        }
        if (convertsIndexes) {
            estimate.warn(
                    "Unique indexes become global before the copy starts. The estimate omits their build and their entries.");
        }
        return estimate.toBson(rates);
    }

    private Map<ShardId, BsonDocument> call(
            List<ShardId> shards, Function<ShardId, BsonDocument> command, Deadline deadline) {
        Map<ShardId, CompletableFuture<BsonDocument>> pending = new TreeMap<>();
        shards.forEach(shard -> pending.put(
                shard,
                Async.supply("reshard-dry-run", () -> services.shards().call(shard, command.apply(shard), deadline))));
        Map<ShardId, BsonDocument> replies = new TreeMap<>();
        pending.forEach((shard, reply) -> replies.put(shard, operation.await(reply)));
        return replies;
    }
}
