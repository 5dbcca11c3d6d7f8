package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardForgetRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the effects of resharding coordinators. Thread-safe. */
@NullMarked
final class ReshardingEffects {
    private static final Logger LOG = LoggerFactory.getLogger(ReshardingEffects.class);
    private static final long RETAIN_POLL_MILLIS = 2_000;

    private final Reshardings catalog;
    private final StepRunner steps;

    ReshardingEffects(Reshardings catalog, StepRunner steps) {
        this.catalog = catalog;
        this.steps = steps;
    }

    Event perform(Effect.Resharding effect) {
        return switch (effect) {
            case Effect.BeginResharding(var step, var plan) -> steps.commit(step, () -> catalog.begin(plan));
            case Effect.CaptureLayout(var step, var plan) -> new Event.Planned(step, catalog.captureLayout(plan));
            case Effect.WatchResharding(var step, var plan, var commands) ->
                callUnlessAborted(
                        step, plan, commands, replies -> new Event.Watched(step, replies, catalog.asked(plan)));
            case Effect.AbortableCall(var step, var plan, var commands) ->
                callUnlessAborted(step, plan, commands, replies -> new Event.Replied(step, replies));
            case Effect.TimedCall(var step, var millis, var commands) ->
                new Event.Replied(step, callWithin(millis, commands));
            case Effect.CallWhileRetained(var step, var revert, var commands) ->
                new Event.Replied(step, callWhileRetained(revert, commands));
            case Effect.Retain retain -> new Event.Watched(retain.step(), Map.of(), retain(retain));
            case Effect.FindDifferences search -> throw new DifferenceSearch(steps, search).run();
            case Effect.CommitResharding(var step, var plan, var donors, var chunks, var then) ->
                steps.commit(
                        step,
                        () -> catalog.commit(
                                plan, donors, chunks, new CatalogStore.Change.Put(ClusterCatalog.COORDINATORS, then)));
            case Effect.EndResharding(var step, var plan, var why) -> steps.commit(step, () -> catalog.end(plan, why));
            case Effect.CancelRevert(var step, var plan, var why) ->
                steps.commit(step, () -> catalog.cancelRevert(plan, why));
        };
    }

    /** An unavailable shard must not keep the others from releasing their oplogs and write blocks. */
    private Event callUnlessAborted(
            String step,
            ReshardPlan plan,
            Map<ShardId, BsonDocument> commands,
            Function<Map<ShardId, BsonDocument>, Event> replied) {
        try {
            return replied.apply(steps.call(commands, () -> !mustAbort(plan)));
        } catch (CommandException e) {
            if (!mustAbort(plan)) {
                throw e;
            }
            return new Event.Watched(step, Map.of(), Reshardings.Ask.ABORT);
        }
    }

    private Map<ShardId, BsonDocument> callWithin(long millis, Map<ShardId, BsonDocument> commands) {
        Map<ShardId, BsonDocument> replies = new ConcurrentHashMap<>();
        CompletableFuture<?>[] calls = commands.entrySet().stream()
                .map(call -> steps.callOnce(call.getKey(), call.getValue())
                        .thenAccept(reply -> replies.put(call.getKey(), reply))
                        .exceptionally(error -> {
                            LOG.debug("Shard {} failed in the critical section", call.getKey(), error);
                            return null;
                        }))
                .toArray(CompletableFuture<?>[]::new);
        steps.await(CompletableFuture.allOf(calls), millis);
        if (replies.size() < commands.size()) {
            throw ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                    "A donor did not confirm the resharding critical section");
        }
        return replies;
    }

    private Map<ShardId, BsonDocument> callWhileRetained(ReshardPlan revert, Map<ShardId, BsonDocument> commands) {
        AtomicBoolean released = new AtomicBoolean();
        return steps.call(commands, () -> {
            if (mustAbort(revert) && catalog.isOpen(revert) && released.compareAndSet(false, true)) {
                // No revert may follow. The successor repeats the cleanup on all shards.
                var _ = steps.commit(
                        "expire",
                        () -> catalog.ask(revert.namespace(), Set.of(revert.purpose()), Reshardings.Ask.ABORT));
                for (ShardId shard : commands.keySet()) {
                    var _ = steps.callOnce(shard, new ReshardForgetRequest(revert, false).toBson());
                }
            }
            return true;
        });
    }

    /** A layout does not expire while a revert is requested. */
    private boolean mustAbort(ReshardPlan plan) {
        return switch (catalog.asked(plan)) {
            case ABORT -> true;
            case COMMIT -> false;
            case NOTHING -> catalog.hasExpired(plan);
        };
    }

    /** Waits for no reply: a recipient that is down must not keep the others' oplogs from being released at the expiry. */
    private Reshardings.Ask retain(Effect.Retain effect) {
        ReshardPlan plan = effect.plan();
        List<RetainedRecipient> recipients = effect.commands().entrySet().stream()
                .map(command -> new RetainedRecipient(steps, plan, command.getKey(), command.getValue()))
                .toList();
        while (true) {
            CompletableFuture<Void> request = catalog.nextRequest();
            Reshardings.Ask ask = catalog.asked(plan);
            if (ask != Reshardings.Ask.NOTHING) {
                return ask;
            }
            if (catalog.hasExpired(plan)) {
                throw ErrorCode.NO_SUCH_RESHARD_COLLECTION.because(
                        "The previous layout of '%s' has expired", plan.namespace());
            }
            recipients.forEach(RetainedRecipient::poll);
            steps.await(request, RETAIN_POLL_MILLIS);
        }
    }
}
