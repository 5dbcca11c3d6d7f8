package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.GeoTests;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.Metadata;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.GlobalIndexLookup;
import io.ostraka.router.gather.MergeOrder;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.bson.BsonBoolean;

/**
 * {@code find} on a cluster.
 *
 * <p>One shard gets the client's command whole. Several get it without skip, with a limit of skip and limit together,
 * and, where the answers must be merged by a sort, without the projection, which may take away what is sorted by; it is
 * then done here.
 */
final class FindOnCluster extends DeclaredCommand<FindRequest> {
    private final ClusterServices services;
    private final ConfigPassage config;
    private final OpenOnShards opener;
    private final AggregateOnCluster aggregate;

    /** @param aggregate reads views */
    FindOnCluster(ClusterServices services, AggregateOnCluster aggregate) {
        super(CrudSpecs.FIND);
        this.aggregate = aggregate;
        this.services = services;
        this.config = new ConfigPassage(services);
        this.opener = new OpenOnShards(services.gather(), services.shards(), services.threads(), services.clock());
    }

    @Override
    public RawDocument run(FindRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            return config.find(request, operation);
        }
        return ShownView.reading(
                services,
                request.namespace(),
                operation,
                () -> ofCollection(request, operation),
                view -> aggregate.overView(AggregateRequest.of(request), view, request.singleBatch(), operation));
    }

    private RawDocument ofCollection(FindRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        Variables variables = Variables.of(request.let(), services.context(operation));
        Filter filter = FilterParser.parseQuery(request.filter(), variables);
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        Found found =
                services.retry().run(namespace, operation, routing -> open(request, filter, routing, batch, operation));
        return switch (found) {
            case Found.All(var reply) -> reply;
            case Found.More(var cursor) ->
                services.cursors()
                        .open(
                                cursor,
                                request.namespace(),
                                batch,
                                request.singleBatch(),
                                request.noCursorTimeout(),
                                operation);
        };
    }

    /** What the shards answered first. */
    private sealed interface Found {
        /** The whole of it, from one shard. */
        record All(RawDocument reply) implements Found {}

        /** What must be read on, or merged. */
        record More(MergedCursor cursor) implements Found {}
    }

    private Found open(FindRequest request, Filter filter, Routing routing, BatchReply batch, Operation operation) {
        Target target = new GlobalIndexLookup(services, routing, operation)
                .forRead(filter, request.collation(), Optional.empty());
        boolean several = target.shards().size() > 1;

        OpenOnShards.Opened opened = opener.open(
                request.database(),
                target.shards(),
                shard -> target.pin(command(request, filter, routing, shard, several, operation)),
                request.allowPartialResults(),
                operation);
        services.gather().targets().count(TargetCounters.Kind.FIND, routing, target.shards());
        if (opened.partial()) {
            batch.with("partialResultsReturned", BsonBoolean.TRUE);
        }
        if (!several && opened.cursors().size() == 1) {
            Optional<RawDocument> whole = opened.cursors().getFirst().whole();
            if (whole.isPresent()) {
                return new Found.All(whole.get());
            }
        }
        MergedCursor.Shape shape = several
                ? merged(request, filter, routing.collation(request.collation()), operation)
                : new MergedCursor.Shape(Optional.empty(), 0, 0, UnaryOperator.identity(), request.tailable());
        return new Found.More(new MergedCursor(opened.cursors(), shape, services.threads(), services.clock()));
    }

    private MergedCursor.Shape merged(FindRequest request, Filter filter, Collation collation, Operation operation) {
        Set<Metadata> requested = metadata(request);
        UnaryOperator<RawDocument> last =
                requested.isEmpty() ? UnaryOperator.identity() : document -> Metadata.decode(document, requested);
        if (request.returnKey()) {
            last = document -> Metadata.decode(document, requested).metadata().find(Metadata.INDEX_KEY.field())
                            instanceof RawCursor key
                    ? key.document()
                    : RawDocument.EMPTY;
        } else if (projectsHere(request, filter)) {
            Projector projector = Projector.of(
                    Projection.parseFind(
                            request.projection(), Variables.of(request.let(), services.context(operation))),
                    filter,
                    services.context(operation).with(collation));
            last = document -> projector.apply(Metadata.decode(document, requested));
        }
        return new MergedCursor.Shape(
                MergeOrder.of(request.sort(), filter, collation),
                request.skip(),
                request.limit(),
                last,
                request.tailable());
    }

    /** Whether what orders the documents may not be in what is left of them. */
    private static boolean projectsHere(FindRequest request, Filter filter) {
        return !request.projection().isEmpty()
                && (!request.sort().isEmpty()
                        || GeoTests.near(filter).isPresent()
                        || !metadata(request).isEmpty());
    }

    /** What the shards' documents must tell beside what is in them. */
    private static Set<Metadata> metadata(FindRequest request) {
        Set<Metadata> all = Metadata.named(request.projection().toBson());
        all.addAll(Metadata.named(request.sort().toBson()));
        if (request.returnKey()) {
            all.add(Metadata.INDEX_KEY);
        }
        return all;
    }

    /** The command for one shard. */
    static RawDocument command(
            FindRequest request, Filter filter, Routing routing, ShardId shard, boolean several, Operation operation) {
        return routing.addVersions(body(request, filter, several, operation.request()), shard)
                .build();
    }

    /** The command for a shard, without versions. */
    static RawBuilder body(FindRequest request, Filter filter, boolean several, RawDocument sent) {
        if (!several) {
            return Forward.without(sent, Set.of());
        }
        RawBuilder body = Forward.without(
                sent,
                request.returnKey() || projectsHere(request, filter)
                        ? Set.of(
                                "skip",
                                "limit",
                                "ntoreturn",
                                "returnKey",
                                "singleBatch",
                                "allowPartialResults",
                                "projection")
                        : Set.of("skip", "limit", "ntoreturn", "returnKey", "singleBatch", "allowPartialResults"));
        Set<Metadata> told = metadata(request);
        if (!told.isEmpty()) {
            body.put("projection", Metadata.telling(told));
        }
        if (request.limit() > 0) {
            long most = request.limit() + request.skip();
            body.put("limit", most > 0 ? most : Long.MAX_VALUE);
        }
        return body;
    }
}
