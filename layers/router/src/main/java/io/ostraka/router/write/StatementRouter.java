package io.ostraka.router.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.routing.Routing;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Turns the plan of a {@link FilteredWrite} into a {@link Route}: makes the reads that the plan needs, and rewrites the
 * statement for its shard. Serves one command.
 */
@NullMarked
final class StatementRouter {
    private final PlanExecutor executor;
    private final Picker picker;
    private final IdPicker idPicker;
    private final Operation operation;

    StatementRouter(PlanExecutor executor, Picker picker, IdPicker idPicker, Operation operation) {
        this.idPicker = idPicker;
        this.executor = executor;
        this.picker = picker;
        this.operation = operation;
    }

    /** Whether routing by a former shard key can have caused an error. No shard sees such a write, so none reports it stale. */
    static boolean mayBeDueToFormerKey(CommandException error) {
        return error.code() == ErrorCode.SHARD_KEY_NOT_FOUND || error.code() == ErrorCode.BAD_VALUE;
    }

    RouterPlan plan(FilteredWrite write, Routing routing) {
        RouterPlan plan = executor.planWrite(routing, write.query(), operation);
        executor.reportWrite(plan, write.statement().filter(), operation);
        return plan;
    }

    /** Implements {@link Statements#routeToOneShard}. */
    Optional<Route.One> routeToOneShard(FilteredWrite write, Routing routing) {
        try {
            if (write.statement().multi()
                    || !(executor.planWrite(routing, write.query(), operation) instanceof RouterPlan.OneShard plan)) {
                return Optional.empty();
            }
            executor.reportWrite(plan, write.statement().filter(), operation);
            return Optional.of(new Route.One(plan.shard(), write.statement().raw()));
        } catch (CommandException invalid) {
            return Optional.empty();
        }
    }

    BatchWindow locateByIds(
            IntFunction<FilteredWrite> writes, NavigableSet<Integer> pending, int limit, Routing routing) {
        return idPicker.locate(writes, pending, limit, routing);
    }

    /** Returns the route of the statement at position {@code index} of its command. */
    Route route(FilteredWrite write, int index, RouterPlan plan) {
        RawDocument unchanged = write.statement().raw();
        return switch (plan) {
            case RouterPlan.NoShard _ -> noMatch(write);
            case RouterPlan.OneShard one -> toShard(write, plan, one.shard());
            case RouterPlan.Scatter _ ->
                toShards(write, plan, executor.shardsToWrite(plan, Optional.empty(), operation), unchanged);
            case RouterPlan.UpdateThenUpsert both ->
                new Route.UpdateOrUpsert(
                        toShards(
                                write,
                                plan,
                                plan.shards(),
                                write.matching(write.statement().filter())),
                        toShard(write, plan, both.upsertShard()));
            case RouterPlan.LocateThenWrite _ -> locate(write, index, plan);
            case RouterPlan.SplitPipeline _ -> throw new IllegalArgumentException("A write has no pipeline to split");
        };
    }

    /** Routes to the shard of the first match, by its {@code _id}. */
    private Route locate(FilteredWrite write, int index, RouterPlan plan) {
        Supplier<ShardId> upsertShard = () -> {
            RoutingTable table = plan.routing().table().orElseThrow();
            return table.ownerOf(table.key().keyOf(write.newDocument(plan.collation())));
        };
        Picker.Pick pick = picker.pick(
                plan,
                write.statement(),
                write.isUpsert() ? Optional.of(upsertShard) : Optional.empty(),
                index,
                operation);
        if (pick.found().isPresent()) {
            Picker.Found found = pick.found().get();
            return new Route.Picked(
                    found.shard(), write.matching(found.filter(write.statement().filter())), pick);
        }
        if (!write.isUpsert()) {
            return noMatch(write);
        }
        ShardId owner = upsertShard.get();
        // A retry can build a document with another key, so the result must be stored on a shard that the filter
        // selects. That shard hands the document to its owner in a transaction.
        ShardId shard = pick.attempt().isPresent() && !plan.shards().contains(owner)
                ? plan.shards().iterator().next()
                : owner;
        return new Route.Picked(shard, write.inserting(plan.collation()), pick);
    }

    private static Route noMatch(FilteredWrite write) {
        write.validate();
        return new Route.Nothing();
    }

    private Route toShard(FilteredWrite write, RouterPlan plan, ShardId shard) {
        RawDocument statement = write.statement().raw();
        return changesGlobalIndex(write, plan)
                ? new Route.Indexed(Set.of(shard), statement)
                : new Route.One(shard, statement);
    }

    private Route toShards(FilteredWrite write, RouterPlan plan, Set<ShardId> shards, RawDocument statement) {
        BooleanSupplier isComplete = () -> shards.containsAll(plan.shards())
                || shards.containsAll(executor.shardsToWrite(plan, Optional.empty(), operation));
        return changesGlobalIndex(write, plan)
                ? new Route.Indexed(shards, statement, isComplete)
                : new Route.Many(shards, statement, isComplete);
    }

    private boolean changesGlobalIndex(FilteredWrite write, RouterPlan plan) {
        return write.statement().multi()
                && IndexedMultiWrite.isNeeded(write.statement().raw(), plan.routing(), operation);
    }
}
