package io.ostraka.router.gather;

import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.RouterPlanner;
import io.ostraka.router.plan.RouterQuery;
import io.ostraka.router.plan.ShardSelection;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Obtains plans, and sends their requests with each shard's version. A command supplies a {@link RouterQuery} and a step
 * that runs the plan. The step is repeated with a new plan after stale routing, an unusable snapshot or a rejected join, so it must have
 * returned nothing to the client when it throws. Thread-safe.
 */
@NullMarked
public final class PlanExecutor {
    private final RoutingCache cache;
    private final StaleRetry retry;
    private final ScatterGather gather;
    private final OpenOnShards opener;
    private final RouterContexts contexts;

    PlanExecutor(
            RoutingCache cache, StaleRetry retry, ScatterGather gather, OpenOnShards opener, RouterContexts contexts) {
        this.cache = cache;
        this.retry = retry;
        this.gather = gather;
        this.opener = opener;
        this.contexts = contexts;
    }

    /** Returns the snapshot for a client's pipeline and its joins. */
    public ReadSnapshot newSnapshot(Operation operation) {
        return new ReadSnapshot(gather.times(), operation);
    }

    /** Plans a read and runs {@code step} with the plan. */
    public <T> T read(Namespace namespace, RouterQuery query, Operation operation, Function<RouterPlan, T> step) {
        return read(namespace, query, newSnapshot(operation), operation, step);
    }

    /** Plans a read of one of a pipeline's collections, and runs {@code step} with the plan. */
    public <T> T read(
            Namespace namespace,
            RouterQuery query,
            ReadSnapshot snapshot,
            Operation operation,
            Function<RouterPlan, T> step) {
        while (true) {
            try {
                return retry.run(
                        namespace,
                        SnapshotTime.of(operation).or(snapshot::fixedTime),
                        operation,
                        routing -> attempt(routing, query, snapshot, operation, step));
            } catch (CommandException error) {
                if (!snapshot.recover(error, operation)) {
                    throw error;
                }
            }
        }
    }

    /** Runs {@code step} with the plan that the query would execute. Reports no broadcast, and reads no snapshot. */
    public <T> T explain(Namespace namespace, RouterQuery query, Operation operation, Function<RouterPlan, T> step) {
        return retry.run(namespace, operation, routing -> {
            RouterPlan plan = planner(operation).plan(routing, query);
            if (plan.selection().globalIndex().isPresent()) {
                GlobalIndexLookup lookup = lookup(plan, operation);
                plan = planner(operation)
                        .replan(
                                plan,
                                query,
                                query instanceof RouterQuery.Write
                                        ? lookup.forWrite(Optional.empty())
                                        : lookup.forExplain());
            }
            return runWithJoinsOnRouterIfRejected(plan, query, operation, step);
        });
    }

    /** Runs {@code step} with a plan for every shard that has the collection. */
    public <T> T onAllShards(Namespace namespace, Operation operation, Function<RouterPlan, T> step) {
        return retry.run(namespace, operation, routing -> step.apply(RouterPlanner.planOnAllShards(routing)));
    }

    /** Plans one write statement. The caller handles stale routing, because a batch retries only some statements. */
    public RouterPlan planWrite(Routing routing, RouterQuery.Write write, Operation operation) {
        return planner(operation).plan(routing, write);
    }

    /** Reports the plan of a write statement that is about to run, if it is a broadcast. */
    public void reportWrite(RouterPlan plan, RawDocument filter, Operation operation) {
        reportBroadcast(plan.selection(), Optional.of(filter), operation);
    }

    /** Returns those shards of a write's plan that its global index names, now or at a time. Without an index, returns all. */
    public Set<ShardId> shardsToWrite(RouterPlan plan, Optional<BsonTimestamp> time, Operation operation) {
        return plan.selection().globalIndex().isEmpty()
                ? plan.shards()
                : lookup(plan, operation).forWrite(time).shards();
    }

    private <T> T attempt(
            Routing routing,
            RouterQuery query,
            ReadSnapshot snapshot,
            Operation operation,
            Function<RouterPlan, T> step) {
        RouterPlanner planner = planner(operation);
        RouterPlan plan = planner.plan(routing, query);
        if (!snapshot.isRepeating()) {
            reportBroadcast(plan.selection(), Optional.empty(), operation);
        }
        boolean succeeded = false;
        try {
            if (plan.selection().globalIndex().isPresent()) {
                plan = planner.replan(
                        plan,
                        query,
                        lookup(plan.at(snapshot.begin(plan, operation)), operation)
                                .forRead());
            }
            T result = runWithJoinsOnRouterIfRejected(
                    plan, query, operation, chosen -> step.apply(chosen.at(snapshot.begin(chosen, operation))));
            succeeded = true;
            return result;
        } finally {
            snapshot.end(succeeded);
        }
    }

    private <T> T runWithJoinsOnRouterIfRejected(
            RouterPlan plan, RouterQuery query, Operation operation, Function<RouterPlan, T> step) {
        try {
            return step.apply(plan);
        } catch (CommandException error) {
            if (error.code() == ErrorCode.NAMESPACE_CANNOT_BE_SHARDED
                    && plan.joinsOnShards()
                    && query instanceof RouterQuery.Aggregate aggregate) {
                return step.apply(planner(operation).replan(plan, aggregate.withoutJoinPushdown(), plan.selection()));
            }
            throw error;
        }
    }

    /**
     * Sends a read to the plan's shards, and returns their replies in the order of the shards.
     *
     * @param command builds a new copy for each shard
     */
    public List<RawDocument> send(RouterPlan plan, Supplier<RawBuilder> command, Operation operation) {
        List<ShardRequest> requests = plan.shards().stream()
                .map(shard -> ShardRequest.read(shard, versioned(command.get(), plan, shard)))
                .toList();
        return gather.replies(plan.routing().namespace().database(), requests, operation);
    }

    /**
     * Opens a cursor on each of the plan's shards. The caller closes them.
     *
     * @param command builds a new copy for each shard
     * @param allowPartial whether to omit unreachable shards
     */
    public OpenOnShards.Opened open(
            RouterPlan plan, Supplier<RawBuilder> command, boolean allowPartial, Operation operation) {
        return opener.open(
                plan.routing().namespace().database(),
                plan.shards(),
                shard -> versioned(command.get(), plan, shard),
                allowPartial,
                operation);
    }

    /** Combines the shards' cursors into one, which owns them. */
    public MergedCursor merge(List<ShardCursor> cursors, MergedCursor.Shape shape) {
        return opener.merge(cursors, shape);
    }

    /** Finds the collation of the router's part of a pipeline. Call it before the cursors are opened. */
    public SourceCollation sourceCollation(RouterPlan.SplitPipeline plan, Operation operation) {
        return new SourceCollation(opener, gather.times(), plan, operation);
    }

    /** Counts a command in the targeting counters of {@code serverStatus}. */
    public void countTargets(TargetCounters.Kind kind, RouterPlan plan) {
        gather.targets().count(kind, plan.routing(), plan.shards());
    }

    private static RawDocument versioned(RawBuilder command, RouterPlan plan, ShardId shard) {
        plan.selection()
                .snapshot()
                .ifPresent(snapshot -> snapshot.requestFor(shard).addTo(command));
        return plan.routing().addVersions(command, shard).build();
    }

    private void reportBroadcast(ShardSelection selection, Optional<RawDocument> statementFilter, Operation operation) {
        gather.broadcasts()
                .report(
                        selection.routing(),
                        selection.filter(),
                        selection.collation(),
                        selection.target(),
                        statementFilter,
                        operation);
    }

    private GlobalIndexLookup lookup(RouterPlan plan, Operation operation) {
        return new GlobalIndexLookup(cache, gather, plan.selection(), operation);
    }

    private RouterPlanner planner(Operation operation) {
        return new RouterPlanner(new RouterPlanner.Context() {
            @Override
            public RunContext constants() {
                return contexts.create(operation);
            }

            @Override
            public boolean isInTransaction() {
                return operation.isInTransaction();
            }

            @Override
            public Routing routingOf(Namespace foreign) {
                return cache.get(foreign, operation);
            }

            @Override
            public boolean isAligned(RoutingTable local, RoutingTable foreign) {
                return cache.isAligned(local, foreign);
            }

            @Override
            public Optional<VisibleFields> visibleFieldsOf(Namespace collection) {
                return Optional.ofNullable(
                        operation.client().permit().visibleFields().get(collection));
            }
        });
    }
}
