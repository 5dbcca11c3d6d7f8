package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.DistinctValues;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.gather.RouterContexts;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.RouterQuery;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Implements {@code distinct} on a router, as the sorted union of the shards' values. */
@NullMarked
final class DistinctOnCluster extends DeclaredCommand<DistinctRequest> {
    private final NameResolver names;
    private final PlanExecutor executor;
    private final ConfigPassage config;
    private final PipelineRunner pipelines;
    private final RouterContexts contexts;

    DistinctOnCluster(
            NameResolver names,
            PlanExecutor executor,
            ConfigPassage config,
            PipelineRunner pipelines,
            RouterContexts contexts) {
        super(CrudSpecs.DISTINCT);
        this.names = names;
        this.executor = executor;
        this.config = config;
        this.pipelines = pipelines;
        this.contexts = contexts;
    }

    @Override
    public RawDocument run(DistinctRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        return names.read(namespace, operation, name -> switch (name) {
            case ResolvedName.ConfigCollection _ -> config.run(operation, true);
            case ResolvedName.View view -> valuesOfView(request, view, operation);
            case ResolvedName.UserCollection _ -> {
                var _ = contexts.queryTime(operation); // Gives all shards the same $$NOW.
                yield executor.read(namespace, query(request), operation, plan -> values(request, plan, operation));
            }
        });
    }

    static RouterQuery.Read query(DistinctRequest request) {
        return new RouterQuery.Read(FilterParser.parseQuery(request.query(), Variables.NONE), request.collation());
    }

    private RawDocument values(DistinctRequest request, RouterPlan plan, Operation operation) {
        List<RawDocument> replies = executor.send(plan, () -> Forward.of(operation), operation);
        try (DistinctValues union = newUnion(request, plan.collation(), operation)) {
            replies.forEach(union::addReply);
            return union.reply();
        }
    }

    private RawDocument valuesOfView(DistinctRequest request, ResolvedName.View view, Operation operation) {
        try (DistinctValues union = newUnion(request, view.collation(), operation);
                DocumentStream documents = pipelines.stream(AggregateRequest.of(request), view, operation)) {
            for (RawDocument document = documents.next(); document != null; document = documents.next()) {
                union.add(document);
            }
            return union.reply();
        }
    }

    private DistinctValues newUnion(DistinctRequest request, Collation collation, Operation operation) {
        return new DistinctValues(
                FieldPath.of(request.key()), contexts.create(operation).with(collation));
    }
}
