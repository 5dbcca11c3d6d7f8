package io.ostraka.router.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.pipeline.NeutralOrder;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Chooses the plan for a request. A plan depends only on the routing, the query and the {@link Context}. */
@NullMarked
public final class RouterPlanner {
    /** The planner's inputs besides the routing and the query. Only {@code $expr} and joins need them. */
    public interface Context {
        /** Returns the values of {@code $$NOW} and similar variables. The shards receive the same values. */
        RunContext constants();

        boolean isInTransaction();

        /** Returns the routing of a joined collection. */
        Routing routingOf(Namespace foreign);

        /** Whether each shard owns all documents of {@code foreign} that join its documents of {@code local}. */
        boolean isAligned(RoutingTable local, RoutingTable foreign);

        /** Returns empty unless a view hides fields of the collection from the user. */
        default Optional<VisibleFields> visibleFieldsOf(Namespace collection) {
            return Optional.empty();
        }
    }

    private final Context context;

    public RouterPlanner(Context context) {
        this.context = context;
    }

    /**
     * Returns the plan. If its selection names a global index, the caller reads that and calls {@link #replan}.
     *
     * @throws CommandException ShardKeyNotFound for a multi-document upsert that no single shard can decide
     */
    public RouterPlan plan(Routing routing, RouterQuery query) {
        if (routing.isNowhere()) {
            var _ = routing.collation(query.collation()); // No shard will validate it.
            return new RouterPlan.NoShard(selectAll(routing, query.collation()));
        }
        return switch (query) {
            case RouterQuery.Read(var filter, var collation) ->
                planRead(select(routing, foldConstants(routing, filter, collation), collation, true));
            case RouterQuery.Aggregate aggregate -> planPipeline(aggregate, select(routing, aggregate));
            case RouterQuery.Write write -> planWrite(routing, write);
        };
    }

    /** Plans again without targeting again, after a global index has narrowed the shards or a shard has rejected a join. */
    public RouterPlan replan(RouterPlan former, RouterQuery query, ShardSelection selection) {
        return switch (query) {
            case RouterQuery.Read _ -> planRead(selection);
            case RouterQuery.Aggregate aggregate -> planPipeline(aggregate, selection);
            // A write keeps its protocol even for one shard, because the index can change before the write arrives.
            case RouterQuery.Write _ ->
                former instanceof RouterPlan.LocateThenWrite
                        ? new RouterPlan.LocateThenWrite(selection)
                        : new RouterPlan.Scatter(selection);
        };
    }

    /** Plans a request without a filter, such as {@code $collStats}, for every shard that has the collection. */
    public static RouterPlan planOnAllShards(Routing routing) {
        ShardSelection all = selectAll(routing, Optional.empty());
        return routing.isNowhere() ? new RouterPlan.NoShard(all) : planRead(all);
    }

    private static RouterPlan planRead(ShardSelection selection) {
        return selection.target().isSingle()
                ? new RouterPlan.OneShard(selection, false)
                : new RouterPlan.Scatter(selection);
    }

    /** The order in which the shards' results are merged shows the ranges of a shard key that a view hides. */
    private RouterQuery.Aggregate inNeutralOrder(RouterQuery.Aggregate query, ShardSelection selection) {
        Routing routing = selection.routing();
        return context.visibleFieldsOf(routing.namespace())
                .filter(visible -> !selection.target().isSingle()
                        && routing.table().isPresent()
                        && !NeutralOrder.isNeutral(
                                routing.table().get().key().fields(),
                                visible,
                                selection.filter(),
                                SortPattern.NATURAL,
                                routing.collation(query.collation())))
                .map(visible -> new RouterQuery.Aggregate(
                        NeutralOrder.impose(query.pipeline(), visible),
                        query.stages(),
                        query.collation(),
                        query.pushdown()))
                .orElse(query);
    }

    private RouterPlan planPipeline(RouterQuery.Aggregate asked, ShardSelection selection) {
        RouterQuery.Aggregate query = inNeutralOrder(asked, selection);
        Routing routing = selection.routing();
        Pipeline pipeline = query.pipeline();

        if (!pipeline.readsOthers()) {
            return selection.target().isSingle()
                    ? new RouterPlan.OneShard(selection, false)
                    : new RouterPlan.SplitPipeline(selection, routing.split(pipeline, query.collation()));
        }
        if (ColocatedJoins.runOnPrimaryShard(routing, query, context)) {
            // One shard reads all collections from one snapshot by itself.
            return new RouterPlan.OneShard(selection, true);
        }
        return new RouterPlan.SplitPipeline(
                selection,
                ColocatedJoins.splitOnShardKey(routing, query, context)
                        .orElseGet(() -> routing.split(pipeline, query.collation())));
    }

    private RouterPlan planWrite(Routing routing, RouterQuery.Write write) {
        Optional<RawDocument> collation = write.collation();
        if (routing.table().isEmpty()) {
            return new RouterPlan.OneShard(selectAll(routing, collation), false);
        }
        // A retry of a single write has a later $$NOW, and must still reach the shard that ran the first attempt.
        Filter filter = write.multi()
                ? foldConstants(routing, write.filter().get(), collation)
                : write.filter().get();
        Optional<ShardId> owner = Targeter.ownerByEquality(routing.table().get(), filter);
        if (owner.isPresent() && routing.collation(collation).isSimple()) {
            Target target = new Target(Set.of(owner.get()), Optional.empty());
            return new RouterPlan.OneShard(
                    new ShardSelection(routing, filter, collation, target, Optional.empty()), false);
        }
        if (write.multi() && write.upsert()) {
            return planMultiUpsert(select(routing, filter, collation, false));
        }
        ShardSelection selection = select(routing, filter, collation, true);
        if (selection.target().isSingle() && !write.upsert()) {
            return new RouterPlan.OneShard(selection, false);
        }
        return write.multi() ? new RouterPlan.Scatter(selection) : new RouterPlan.LocateThenWrite(selection);
    }

    /** A shard can decide to insert only if it owns every possible match. It reports a document that belongs elsewhere. */
    private static RouterPlan planMultiUpsert(ShardSelection selection) {
        RoutingTable table = selection.routing().table().orElseThrow();
        // Counting shards that could hold only invalid UTF-8 would reject most non-ASCII ranges on an earlier key.
        Target ofValidText = Targeter.ofValidText(selection.routing(), selection.filter(), selection.collation());
        if (!ofValidText.isSingle()) {
            throw ErrorCode.SHARD_KEY_NOT_FOUND.because(
                    "An upsert with multi: true must specify the full shard key %s in its filter", table.key());
        }
        return selection.target().isSingle()
                ? new RouterPlan.OneShard(selection, false)
                : new RouterPlan.UpdateThenUpsert(selection, ofValidText.single());
    }

    private ShardSelection select(Routing routing, RouterQuery.Aggregate query) {
        Filter filter = foldConstants(routing, query.pipeline().pushdown().filter(), query.collation());
        // A search index can match values that a global index has under other keys.
        return select(
                routing, filter, query.collation(), query.pipeline().search().isEmpty());
    }

    private static ShardSelection select(
            Routing routing, Filter filter, Optional<RawDocument> collation, boolean mayUseGlobalIndex) {
        Target target = Targeter.of(routing, filter, collation);
        Optional<GlobalIndexBounds> index = mayUseGlobalIndex && target.shards().size() > 1
                ? Targeter.globalIndex(routing, filter, collation)
                : Optional.empty();
        return new ShardSelection(routing, filter, collation, target, index);
    }

    private static ShardSelection selectAll(Routing routing, Optional<RawDocument> collation) {
        return new ShardSelection(
                routing,
                Filter.And.EVERYTHING,
                collation,
                new Target(routing.shards(), Optional.empty()),
                Optional.empty());
    }

    private Filter foldConstants(Routing routing, Filter filter, Optional<RawDocument> collation) {
        return routing.isSharded() && Filters.hasExpression(filter)
                ? ExpressionFilters.foldConstants(filter, context.constants().with(routing.collation(collation)))
                : filter;
    }
}
