package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.GeoTests;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.MergeOrder;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.gather.RouterContexts;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.RouterQuery;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.bson.BsonBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@code find} on a router.
 *
 * <p>One shard receives the client's command unchanged. Several receive no skip, and the sum of skip and limit as their
 * limit. The router applies the projection if that could remove the fields by which it merges.
 */
@NullMarked
final class FindOnCluster extends DeclaredCommand<FindRequest> {
    private final NameResolver names;
    private final PlanExecutor executor;
    private final ConfigPassage config;
    private final PipelineRunner pipelines;
    private final RouterContexts contexts;
    private final CursorRegistry cursors;

    FindOnCluster(
            NameResolver names,
            PlanExecutor executor,
            ConfigPassage config,
            PipelineRunner pipelines,
            RouterContexts contexts,
            CursorRegistry cursors) {
        super(CrudSpecs.FIND);
        this.names = names;
        this.executor = executor;
        this.config = config;
        this.pipelines = pipelines;
        this.contexts = contexts;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(FindRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        Result result = names.read(namespace, operation, name -> switch (name) {
            case ResolvedName.ConfigCollection _ ->
                new Result.Cursor(config.forwardCursor(request.tailable(), operation));
            case ResolvedName.View view ->
                new Result.Cursor(pipelines.cursor(AggregateRequest.of(request), view, operation));
            case ResolvedName.UserCollection _ -> {
                RouterQuery.Read query = query(request, contexts.create(operation));
                yield executor.read(
                        namespace, query, operation, plan -> open(request, query.filter(), plan, batch, operation));
            }
        });
        return switch (result) {
            case Result.Complete(var reply) -> reply;
            case Result.Cursor(var cursor) ->
                cursors.open(
                        cursor,
                        request.namespace(),
                        batch,
                        request.singleBatch(),
                        request.noCursorTimeout(),
                        operation);
        };
    }

    private sealed interface Result {
        /** One shard's reply with all documents, which is forwarded without decoding. */
        record Complete(RawDocument reply) implements Result {}

        record Cursor(OpenCursor cursor) implements Result {}
    }

    static RouterQuery.Read query(FindRequest request, RunContext context) {
        return new RouterQuery.Read(
                FilterParser.parseQuery(request.filter(), Variables.of(request.let(), context)), request.collation());
    }

    /** Builds a shard's command from the client's. */
    static RawBuilder shardCommand(FindRequest request, Filter filter, RouterPlan plan, RawDocument original) {
        if (plan instanceof RouterPlan.OneShard) {
            return Forward.without(original, Set.of());
        }
        RawBuilder command = Forward.without(
                original,
                request.returnKey() || projectsOnRouter(request, filter)
                        ? Set.of(
                                "skip",
                                "limit",
                                "ntoreturn",
                                "returnKey",
                                "singleBatch",
                                "allowPartialResults",
                                "projection")
                        : Set.of("skip", "limit", "ntoreturn", "returnKey", "singleBatch", "allowPartialResults"));
        Set<Metadata> metadata = metadata(request);
        if (!metadata.isEmpty()) {
            command.put("projection", Metadata.telling(metadata));
        }
        if (request.limit() > 0) {
            long limit = request.limit() + request.skip();
            command.put("limit", limit > 0 ? limit : Long.MAX_VALUE);
        }
        return command;
    }

    private Result open(FindRequest request, Filter filter, RouterPlan plan, BatchReply batch, Operation operation) {
        if (plan instanceof RouterPlan.NoShard && !request.projection().isEmpty()) {
            var _ = projection(request, operation); // No shard will validate it.
        }
        // An invalid projection must fail before the shards open their cursors.
        MergedCursor.Shape shape = plan instanceof RouterPlan.OneShard
                ? new MergedCursor.Shape(Optional.empty(), 0, 0, UnaryOperator.identity(), request.tailable())
                : merge(request, filter, plan.collation(), operation);
        OpenOnShards.Opened opened = executor.open(
                plan,
                () -> shardCommand(request, filter, plan, operation.request()),
                request.allowPartialResults(),
                operation);
        executor.countTargets(TargetCounters.Kind.FIND, plan);
        if (opened.partial()) {
            batch.with("partialResultsReturned", BsonBoolean.TRUE);
        }
        Optional<RawDocument> complete = plan instanceof RouterPlan.OneShard && !opened.partial()
                ? opened.cursors().getFirst().whole()
                : Optional.empty();
        return complete.isPresent()
                ? new Result.Complete(complete.get())
                : new Result.Cursor(executor.merge(opened.cursors(), shape));
    }

    private MergedCursor.Shape merge(FindRequest request, Filter filter, Collation collation, Operation operation) {
        Set<Metadata> requested = metadata(request);
        UnaryOperator<RawDocument> finish =
                requested.isEmpty() ? UnaryOperator.identity() : document -> Metadata.decode(document, requested);
        if (request.returnKey()) {
            finish = document -> {
                RawCursor key = Metadata.decode(document, requested).metadata().find(Metadata.INDEX_KEY.field());
                return key == null ? RawDocument.EMPTY : key.document();
            };
        } else if (projectsOnRouter(request, filter)) {
            Projector projector = Projector.of(
                    projection(request, operation),
                    filter,
                    contexts.create(operation).with(collation));
            finish = document -> projector.apply(Metadata.decode(document, requested));
        }
        return new MergedCursor.Shape(
                MergeOrder.of(request.sort(), filter, collation),
                request.skip(),
                request.limit(),
                finish,
                request.tailable());
    }

    private Projection projection(FindRequest request, Operation operation) {
        return Projection.parseFind(request.projection(), Variables.of(request.let(), contexts.create(operation)));
    }

    private static boolean projectsOnRouter(FindRequest request, Filter filter) {
        return !request.projection().isEmpty()
                && (!request.sort().isEmpty()
                        || GeoTests.near(filter).isPresent()
                        || !metadata(request).isEmpty());
    }

    /** Returns the metadata that the shards must send with each document. */
    private static Set<Metadata> metadata(FindRequest request) {
        Set<Metadata> all = Metadata.named(request.projection().toBson());
        all.addAll(Metadata.named(request.sort().toBson()));
        if (request.returnKey()) {
            all.add(Metadata.INDEX_KEY);
        }
        return all;
    }
}
