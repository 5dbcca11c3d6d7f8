package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.pipeline.SearchMetaVariable;
import io.ostraka.query.pipeline.ViewBoundary;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.query.run.DocumentFragments;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.ForeignCollections;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.HybridSearch;
import io.ostraka.query.stage.Stage;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.GlobalIndexLookup;
import io.ostraka.router.gather.MergeOrder;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ReadForWrite;
import io.ostraka.router.gather.StreamCursor;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/**
 * {@code aggregate} on a cluster. One shard runs the whole pipeline; of several, each runs the first half and the second
 * runs here, on their documents merged by the order they come in. Joins run here unless they are {@link ColocatedJoins}.
 */
final class AggregateOnCluster extends DeclaredCommand<AggregateRequest> {
    private final ClusterServices services;
    private final ConfigPassage config;
    private final OpenOnShards opener;
    private final OutsideDocuments outside;
    private final ExplainOnCluster explain;
    private final OutputOnCluster output;
    private final WatchOnCluster watch;

    AggregateOnCluster(
            ClusterServices services, OutsideDocuments outside, ExplainOnCluster explain, OutputOnCluster output) {
        super(CrudSpecs.AGGREGATE);
        this.output = output;
        this.services = services;
        this.config = new ConfigPassage(services);
        this.opener = new OpenOnShards(services.gather(), services.shards(), services.threads(), services.clock());
        this.outside = outside;
        this.explain = explain;
        this.watch = new WatchOnCluster(services, this::matching);
    }

    @Override
    public RawDocument run(AggregateRequest asked, Operation operation) {
        AggregateRequest request = asked.withPipeline(HybridSearch.expand(asked.collection(), asked.pipeline()));
        if (request.explain()) {
            return explain.aggregate(request, operation);
        }
        if (WatchOnCluster.concerns(request)) {
            return watch.run(request, operation);
        }
        if (readsConfigServers(request) && !Pipeline.endsByWriting(request.pipeline())) {
            ColocatedJoins.checkPermit(namespace(request), request.pipeline(), operation);
            return config.open(operation, request.namespace(), request.firstBatch());
        }
        if (Pipeline.endsByWriting(request.pipeline())) {
            write(request, operation);
            return BatchReply.first(request.namespace(), request.firstBatch()).finish(0);
        }
        return ShownView.reading(
                services,
                request.namespace(),
                operation,
                () -> opened(request, asSent(request, operation), false, operation),
                view -> overView(request, view, false, operation));
    }

    private static boolean readsConfigServers(AggregateRequest request) {
        boolean ofRouter = !request.pipeline().isEmpty()
                && Set.of("$listSessions", "$collStats", "$indexStats", "$planCacheStats")
                        .contains(String.valueOf(request.pipeline().getFirst().firstName()));
        return ConfigPassage.concerns(request.database())
                && request.collection().isPresent()
                && !ofRouter;
    }

    /** Runs a whole pipeline on a collection of {@code admin} or {@code config}, which has no routing. */
    private DocumentStream fromConfigServers(Namespace source, Sent sent, StreamCursor.Current current) {
        ColocatedJoins.checkPermit(source, sent.pipeline(), current.operation());
        return stream(config.cursor(source.database(), sent.unversioned().build(), current.operation()), current);
    }

    /** Answers an aggregate over what a view shows. */
    RawDocument overView(AggregateRequest request, ShownView view, boolean singleBatch, Operation operation) {
        return opened(request, inPlaceOf(request, view, operation), singleBatch, operation);
    }

    private void write(AggregateRequest request, Operation operation) {
        operation.checkMayOutput();
        operation.examined().markInPlaceOfShards();
        Variables variables = variables(request, operation);
        Stage writer =
                Pipeline.optimized(request.pipeline(), variables).writer().orElseThrow();
        try (DocumentStream documents = inputOfWrite(request.withoutLast(), variables, operation)) {
            output.write(writer, request.database(), request.bypassValidation(), documents, operation.onPrimary());
        }
    }

    private DocumentStream inputOfWrite(AggregateRequest request, Variables variables, Operation operation) {
        Operation read = ReadForWrite.of(operation);
        if (readsConfigServers(request)) {
            return fromConfigServers(
                    namespace(request), Sent.own(request, variables, read), new StreamCursor.Current(read));
        }
        Pipeline pipeline = Pipeline.optimized(request.pipeline(), variables);
        return pipeline.hasOwnDocuments()
                ? ofOutside(request, pipeline, new StreamCursor.Current(read), operation)
                : ShownView.reading(
                        () -> documents(request, pipeline, Sent.own(request, variables, read), read),
                        view -> documents(request, view, read));
    }

    private DocumentStream documents(AggregateRequest request, Pipeline pipeline, Sent sent, Operation operation) {
        Half half = half(request, pipeline, sent, operation);
        StreamCursor.Current current = new StreamCursor.Current(operation);
        return half.rest()
                .open(stream(half.shards(), current), context(request, half.collation(), current.at(half.snapshot())));
    }

    private Variables variables(AggregateRequest request, Operation operation) {
        return SearchMetaVariable.bind(
                request.pipeline(),
                Variables.of(request.let(), services.context(operation)),
                counting -> read(namespace(request), counting, operation));
    }

    private RawDocument opened(AggregateRequest request, OpenCursor cursor, boolean singleBatch, Operation operation) {
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        return services.cursors().open(cursor, request.namespace(), batch, singleBatch, false, operation);
    }

    private OpenCursor asSent(AggregateRequest request, Operation operation) {
        Variables variables = variables(request, operation);
        Pipeline pipeline = Pipeline.optimized(request.pipeline(), variables);
        return pipeline.hasOwnDocuments()
                ? new StreamCursor(operation, current -> ofOutside(request, pipeline, current, operation))
                : ofCollection(request, pipeline, Sent.own(request, variables, operation), operation);
    }

    private OpenCursor inPlaceOf(AggregateRequest request, ShownView view, Operation operation) {
        AggregateRequest under = view.under(request, operation);
        Variables variables = variables(under, operation);
        Pipeline pipeline = Pipeline.optimized(under.pipeline(), variables);
        return ofCollection(under, pipeline, Sent.instead(under, variables, operation), operation);
    }

    /** All documents of an aggregate over a view at once. The caller closes them. */
    DocumentStream documents(AggregateRequest request, ShownView view, Operation operation) {
        AggregateRequest under = view.under(request, operation);
        Variables variables = variables(under, operation);
        Pipeline pipeline = Pipeline.optimized(under.pipeline(), variables);
        return documents(under, pipeline, Sent.instead(under, variables, operation), operation);
    }

    static void refuseChangeStreams(List<RawDocument> pipeline) {
        if (!pipeline.isEmpty() && "$changeStream".equals(pipeline.getFirst().firstName())) {
            throw COMMAND_NOT_SUPPORTED.because("explain of a change stream is not supported by this version");
        }
    }

    /** The documents of a collection that match a filter, wherever they are. */
    private DocumentStream matching(Namespace namespace, RawDocument filter, Operation operation) {
        return read(namespace, List.of(new RawBuilder().put("$match", filter).build()), operation);
    }

    /** What a pipeline gives of a collection, wherever its documents are. The caller closes it. */
    DocumentStream read(Namespace namespace, List<RawDocument> pipeline, Operation operation) {
        return foreign(
                namespace.database(),
                Optional.of(namespace.collection()),
                pipeline,
                new BsonDocument(),
                Collation.SIMPLE,
                new StreamCursor.Current(operation));
    }

    private DocumentStream ofOutside(
            AggregateRequest request, Pipeline pipeline, StreamCursor.Current current, Operation operation) {
        RunContext context = context(request, Collation.of(request.collation()), current);
        if (pipeline.stages().getFirst() instanceof Stage.FromOutside(var name, var source)) {
            DocumentStream rows = outside.rows(name, source, request, operation);
            return new Pipeline(pipeline.stages().subList(1, pipeline.stages().size())).open(rows, context);
        }
        return pipeline.open(DocumentStream.of(List.of()), context);
    }

    private RunContext context(AggregateRequest request, Collation collation, StreamCursor.Current current) {
        RunContext context = context(request.database(), collation, current);
        return request.allowDiskUse() ? context : context.with(SpillSpace.NONE);
    }

    private RunContext context(String database, Collation collation, StreamCursor.Current current) {
        RunContext.Interruption alive = () -> current.operation().checkAlive();
        ForeignCollections others =
                (collection, pipeline, let) -> foreign(database, collection, pipeline, let, collation, current);
        return services.context(current.operation()).with(alive).with(collation).with(others);
    }

    /** Another collection, read as an aggregate of its own, on behalf of whoever pulls. */
    private DocumentStream foreign(
            String database,
            Optional<String> collection,
            List<RawDocument> stages,
            BsonDocument let,
            Collation collation,
            StreamCursor.Current current) {
        Operation operation = current.forJoin();
        Variables variables = SearchMetaVariable.bind(
                stages,
                Variables.of(let, services.context(operation)),
                counting -> foreign(database, collection, counting, new BsonDocument(), collation, current));
        Pipeline pipeline = Pipeline.optimized(stages, variables);
        if (collection.isEmpty()) {
            RunContext context = context(database, collation, current);
            return ChargedStream.ofPipeline(pipeline.open(DocumentStream.of(List.of()), context), stages, let, context);
        }
        List<RawDocument> charged = new ArrayList<>(stages);
        Sent sent = Sent.foreign(collection.get(), stages, variables, collation, operation);
        if (ConfigPassage.concerns(database)) {
            return ChargedStream.ofPipeline(
                    fromConfigServers(new Namespace(database, collection.get()), sent, current),
                    stages,
                    let,
                    context(database, collation, current));
        }
        Half half = ShownView.reading(() -> joined(database, collection.get(), pipeline, sent, current), view -> {
            Namespace name = new Namespace(database, collection.get());
            ViewBoundary.enter(operation.client().permit(), name, view.source(), view.pipeline());
            ViewBoundary.checkCollation(name, view.pipeline(), view.collation(), collation);
            List<RawDocument> all = ViewBoundary.join(view.pipeline(), stages, let.keySet());
            charged.addAll(view.pipeline());
            String source = view.source().collection();
            Variables ofView = SearchMetaVariable.bind(
                    view.pipeline(),
                    variables,
                    counting ->
                            foreign(database, Optional.of(source), counting, new BsonDocument(), collation, current));
            return joined(
                    database,
                    source,
                    Pipeline.optimized(all, ofView),
                    Sent.foreign(source, all, ofView, collation, operation),
                    current);
        });
        RunContext context = context(database, half.collation(), current);
        return ChargedStream.ofPipeline(
                half.rest().open(stream(half.shards(), current), context), charged, let, context);
    }

    /** Opens a joined collection at the pipeline's snapshot. If that expired or predates a migration, reads the current state. */
    private Half joined(
            String database, String collection, Pipeline pipeline, Sent sent, StreamCursor.Current current) {
        Operation operation = current.forJoin();
        operation.client().permit().check(new Namespace(database, collection));
        AtomicInteger attempts = new AtomicInteger();
        return services.retry().run(new Namespace(database, collection), operation, routing -> {
            // The first attempt may only have had stale routing.
            Optional<BsonTimestamp> snapshot =
                    (attempts.incrementAndGet() > 2 ? current.at(Optional.empty()) : current).snapshot();
            return open(database, sent, snapshot, pipeline, routing, operation);
        });
    }

    private Half half(AggregateRequest request, Pipeline pipeline, Sent sent, Operation operation) {
        Namespace namespace = namespace(request);
        operation.client().permit().check(namespace);
        return services.retry()
                .run(
                        namespace,
                        operation,
                        routing -> pipeline.readsOthers()
                                ? openJoining(sent, pipeline, routing, operation)
                                : open(namespace.database(), sent, Optional.empty(), pipeline, routing, operation));
    }

    private Half openJoining(Sent sent, Pipeline pipeline, Routing routing, Operation operation) {
        String database = routing.namespace().database();
        return ColocatedJoins.attempt(
                        services,
                        routing,
                        sent.pipeline(),
                        operation,
                        () -> new Half(
                                openWhole(sent, routing, routing.shards(), operation),
                                new Pipeline(List.of()),
                                routing.collation(sent.collation()),
                                Optional.empty()))
                .orElseGet(() -> {
                    operation.examined().markInPlaceOfShards();
                    return open(
                            database,
                            sent,
                            services.gather().times().causalSnapshot(operation),
                            pipeline,
                            routing,
                            operation);
                });
    }

    private MergedCursor openWhole(Sent sent, Routing routing, Set<ShardId> shards, Operation operation) {
        OpenOnShards.Opened opened = opener.open(
                routing.namespace().database(), shards, shard -> sent.whole(routing, shard), false, operation);
        services.gather().targets().count(TargetCounters.Kind.AGGREGATE, routing, shards);
        return new MergedCursor(opened.cursors(), MergedCursor.Shape.PLAIN, services.threads(), services.clock());
    }

    private OpenCursor ofCollection(AggregateRequest request, Pipeline pipeline, Sent sent, Operation operation) {
        Half half = half(request, pipeline, sent, operation);
        if (half.rest().stages().isEmpty()) {
            return half.shards();
        }
        return new StreamCursor(
                operation,
                current -> half.rest()
                        .open(
                                stream(half.shards(), current),
                                context(request, half.collation(), current.at(half.snapshot()))));
    }

    static Namespace namespace(AggregateRequest request) {
        String collection = request.collection()
                .orElseThrow(
                        () -> INVALID_NAMESPACE.because(
                                "{aggregate: 1} is not valid for this pipeline: name a collection, or begin with a stage that needs none"));
        return new Namespace(request.database(), collection);
    }

    /** The shards' documents, and what is left to do with them here. */
    private record Half(MergedCursor shards, Pipeline rest, Collation collation, Optional<BsonTimestamp> snapshot) {}

    private Half open(
            String database,
            Sent command,
            Optional<BsonTimestamp> snapshot,
            Pipeline pipeline,
            Routing routing,
            Operation operation) {
        Target target =
                new GlobalIndexLookup(services, routing, operation).forRead(pipeline, command.collation(), snapshot);
        Sent sent = snapshot.or(target::snapshot).map(command::at).orElse(command);
        SourceCollation collation = new SourceCollation(services, opener, routing, sent, pipeline, operation);

        if (target.shards().size() <= 1 && !pipeline.readsOthers()) {
            MergedCursor cursor = openWhole(sent, routing, target.shards(), operation);
            // Without any shard there are no documents, but a pipeline such as $count may answer all the same.
            return new Half(
                    cursor,
                    target.shards().isEmpty() ? pipeline : new Pipeline(List.of()),
                    collation.expected(),
                    snapshot);
        }
        Function<Pipeline.Split, Half> onShards =
                split -> openSplit(database, sent, snapshot, split, routing, target, collation, operation);
        if (pipeline.readsOthers()) {
            ColocatedJoins.checkPermit(routing.namespace(), sent.pipeline(), operation);
            Optional<Half> joined =
                    ColocatedJoins.onShardKey(services, routing, pipeline, sent.collation(), operation, onShards);
            if (joined.isPresent()) {
                return joined.get();
            }
        }
        return onShards.apply(routing.split(pipeline, sent.collation()));
    }

    private Half openSplit(
            String database,
            Sent sent,
            Optional<BsonTimestamp> snapshot,
            Pipeline.Split split,
            Routing routing,
            Target target,
            SourceCollation source,
            Operation operation) {
        OpenOnShards.Opened opened =
                opener.open(database, target.shards(), shard -> sent.half(split, routing, shard), false, operation);
        services.gather().targets().count(TargetCounters.Kind.AGGREGATE, routing, target.shards());
        Collation collation = source.of(opened.cursors());
        if (split.shards().readsOthers()) {
            opened.cursors()
                    .forEach(cursor -> cursor.reassembleWith(new DocumentFragments(services.context(operation))));
        }
        MergedCursor merged = new MergedCursor(
                opened.cursors(),
                new MergedCursor.Shape(
                        split.mergeOrder().map(sort -> MergeOrder.by(sort, collation)),
                        0,
                        0,
                        UnaryOperator.identity(),
                        false),
                services.threads(),
                services.clock());
        return new Half(merged, split.routerAfterMerge(), collation, snapshot);
    }

    private DocumentStream stream(MergedCursor merged, StreamCursor.Current current) {
        OperatorMemory memory = new OperatorMemory("Merging shard results", services.context(current.operation()));
        current.sources().add(merged);
        return new DocumentStream() {
            @Override
            public RawDocument next() {
                RawDocument next = merged.take(current.operation());
                // The request reserves one reply at a time, but a pipeline can keep many sources open.
                memory.hold(current.sources().size() > 2 ? merged.bufferedBytes() : 0);
                return next;
            }

            @Override
            public void close() {
                current.sources().remove(merged);
                memory.close();
                merged.close();
            }
        };
    }
}
