package io.ostraka.router.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.target.JoinFilters;
import io.ostraka.router.target.Targeter;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.jspecify.annotations.NullMarked;

/** Explains why the router broadcasts the lookups of a pipeline. */
@NullMarked
final class JoinBroadcasts {
    private final RoutingCache cache;
    private final String database;
    private final Operation operation;

    JoinBroadcasts(RoutingCache cache, String database, Operation operation) {
        this.cache = cache;
        this.database = database;
        this.operation = operation;
    }

    /** Returns the reason for the first join that its collection's shard key cannot target. */
    Optional<String> firstReason(List<RawDocument> stages, Optional<RawDocument> collation) {
        return JoinFilters.of(
                        "",
                        new BsonArray(stages.stream().map(RawDocument::toBson).toList()))
                .stream()
                .flatMap(join -> reason(join, collation).stream())
                .findFirst();
    }

    private Optional<String> reason(JoinFilters.ForeignFilter join, Optional<RawDocument> collation) {
        Routing routing = cache.get(new Namespace(database, join.collection()), operation);
        Filter filter = FilterParser.parse(join.example(), Variables.NONE);
        return Targeter.of(routing, filter, collation)
                .whyBroadcast()
                .filter(_ -> Targeter.globalIndex(routing, filter, collation).isEmpty())
                .map(reason -> "in the " + join.stage() + " from '" + join.collection() + "', " + reason);
    }
}
