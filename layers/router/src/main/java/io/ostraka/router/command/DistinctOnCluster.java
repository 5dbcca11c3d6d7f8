package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.execute.DistinctValues;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.GlobalIndexLookup;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import java.util.List;
import java.util.Optional;

/** {@code distinct} on a cluster: the union of the shards' values, each once, in the order of values. */
final class DistinctOnCluster extends DeclaredCommand<DistinctRequest> {
    private final ClusterServices services;
    private final ConfigPassage config;
    private final AggregateOnCluster aggregate;

    /** @param aggregate reads views */
    DistinctOnCluster(ClusterServices services, AggregateOnCluster aggregate) {
        super(CrudSpecs.DISTINCT);
        this.aggregate = aggregate;
        this.services = services;
        this.config = new ConfigPassage(services);
    }

    @Override
    public RawDocument run(DistinctRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            return config.run(operation, true);
        }
        return ShownView.reading(
                services,
                request.namespace(),
                operation,
                () -> ofCollection(request, operation),
                view -> ofView(request, view, operation));
    }

    private RawDocument ofView(DistinctRequest request, ShownView view, Operation operation) {
        try (DistinctValues values = new DistinctValues(
                        FieldPath.of(request.key()), services.context(operation).with(view.collation()));
                DocumentStream shown = aggregate.documents(AggregateRequest.of(request), view, operation)) {
            for (RawDocument document = shown.next(); document != null; document = shown.next()) {
                values.add(document);
            }
            return values.reply();
        }
    }

    private RawDocument ofCollection(DistinctRequest request, Operation operation) {
        var _ = services.queryTime(operation);
        Filter filter = FilterParser.parseQuery(request.query(), Variables.NONE);
        return services.retry()
                .run(
                        new Namespace(request.database(), request.collection()),
                        operation,
                        routing -> values(request, filter, routing, operation));
    }

    private RawDocument values(DistinctRequest request, Filter filter, Routing routing, Operation operation) {
        Target target = new GlobalIndexLookup(services, routing, operation)
                .forRead(filter, request.collation(), Optional.empty());
        List<ShardRequest> requests = target.shards().stream()
                .map(shard -> ShardRequest.read(
                        shard,
                        target.pin(routing.addVersions(Forward.of(operation), shard)
                                .build())))
                .toList();
        List<RawDocument> replies = services.gather().replies(request.database(), requests, operation);
        try (DistinctValues union = new DistinctValues(
                FieldPath.of(request.key()),
                services.context(operation).with(routing.collation(request.collation())))) {
            replies.forEach(union::addReply);
            return union.reply();
        }
    }
}
