package io.ostraka.router.plan;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.query.pipeline.KeyJoins;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.router.routing.Routing;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the joins that shards can run. A shard checks the foreign collections against its snapshot, so stale routing only
 * costs a round trip. A rejection would abort a transaction, so the router runs all joins of a transaction.
 */
@NullMarked
final class ColocatedJoins {
    private ColocatedJoins() {}

    /** Whether all collections of a pipeline are on their database's primary shard. */
    static boolean runOnPrimaryShard(Routing routing, RouterQuery.Aggregate query, RouterPlanner.Context context) {
        return query.pushdown() == RouterQuery.JoinPushdown.ALL
                && !context.isInTransaction()
                && routing.table().isEmpty()
                && !Pipeline.nestsServerState(query.stages())
                && Pipeline.collectionsNamed(query.stages()).stream()
                        .map(name -> new Namespace(routing.namespace().database(), name))
                        // A shard that lacks a time series would take its buckets for an empty collection.
                        .allMatch(foreign -> TimeSeries.behind(foreign).isEmpty()
                                && context.routingOf(foreign).table().isEmpty());
    }

    /** Splits a pipeline so that the shards run its {@link KeyJoins}. Returns empty if it has none. */
    static Optional<Pipeline.Split> splitOnShardKey(
            Routing routing, RouterQuery.Aggregate query, RouterPlanner.Context context) {
        Pipeline pipeline = query.pipeline();
        if (query.pushdown() == RouterQuery.JoinPushdown.NONE
                || context.isInTransaction()
                || !isPlain(routing)
                || !routing.collation(query.collation()).isSimple()
                || !pipeline.metadata().isEmpty()) {
            return Optional.empty();
        }
        RoutingTable local = routing.table().orElseThrow();
        KeyJoins joins = KeyJoins.of(
                pipeline,
                local.key(),
                join -> Optional.of(context.routingOf(
                                new Namespace(routing.namespace().database(), join.collection())))
                        .filter(ColocatedJoins::isPlain)
                        .flatMap(Routing::table)
                        .filter(foreign ->
                                join.matches(local.key(), foreign.key()) && context.isAligned(local, foreign))
                        .isPresent());
        return joins.stages() == 0 ? Optional.empty() : Optional.of(joins.split(pipeline));
    }

    private static boolean isPlain(Routing routing) {
        return routing.isSharded() && routing.timeSeries().isEmpty();
    }
}
