package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.CountRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.gather.RouterContexts;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.RouterQuery;
import java.util.Objects;
import java.util.Set;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@code count} on a router. Several shards each count up to the sum of skip and limit, and the router applies
 * both to the total.
 */
@NullMarked
final class CountOnCluster extends DeclaredCommand<CountRequest> {
    private final NameResolver names;
    private final PlanExecutor executor;
    private final ConfigPassage config;
    private final PipelineRunner pipelines;
    private final RouterContexts contexts;

    CountOnCluster(
            NameResolver names,
            PlanExecutor executor,
            ConfigPassage config,
            PipelineRunner pipelines,
            RouterContexts contexts) {
        super(CrudSpecs.COUNT);
        this.names = names;
        this.executor = executor;
        this.config = config;
        this.pipelines = pipelines;
        this.contexts = contexts;
    }

    @Override
    public RawDocument run(CountRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        return names.read(namespace, operation, name -> switch (name) {
            case ResolvedName.ConfigCollection _ -> config.run(operation, true);
            case ResolvedName.View view -> reply(countView(request, view, operation));
            case ResolvedName.UserCollection _ -> {
                var _ = contexts.queryTime(operation); // Gives all shards the same $$NOW.
                yield executor.read(
                        namespace, query(request), operation, plan -> reply(count(request, plan, operation)));
            }
        });
    }

    static RouterQuery.Read query(CountRequest request) {
        return new RouterQuery.Read(FilterParser.parseQuery(request.query(), Variables.NONE), request.collation());
    }

    /** Builds a shard's command from the client's. */
    static RawBuilder shardCommand(CountRequest request, RouterPlan plan, RawDocument original) {
        if (plan instanceof RouterPlan.OneShard) {
            return Forward.without(original, Set.of());
        }
        RawBuilder command = Forward.without(original, Set.of("skip", "limit"));
        long limit = request.limit() + request.skip();
        if (request.limit() > 0 && limit > 0) {
            command.put("limit", limit);
        }
        return command;
    }

    private long count(CountRequest request, RouterPlan plan, Operation operation) {
        long sum = 0;
        for (RawDocument reply :
                executor.send(plan, () -> shardCommand(request, plan, operation.request()), operation)) {
            sum += countIn(reply);
        }
        if (plan instanceof RouterPlan.OneShard) {
            return sum;
        }
        long remaining = Math.max(0, sum - request.skip());
        return request.limit() == 0 ? remaining : Math.min(remaining, request.limit());
    }

    private long countView(CountRequest request, ResolvedName.View view, Operation operation) {
        try (DocumentStream counted = pipelines.stream(AggregateRequest.of(request), view, operation)) {
            RawDocument result = counted.next();
            return result == null ? 0 : countIn(result);
        }
    }

    private static long countIn(RawDocument result) {
        return Objects.requireNonNull(result.get("n")).asNumber().longValue();
    }

    private static RawDocument reply(long count) {
        BsonValue n = count <= Integer.MAX_VALUE ? new BsonInt32((int) count) : new BsonInt64(count);
        return new RawBuilder().put("n", n).build();
    }
}
