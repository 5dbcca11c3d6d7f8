package io.ostraka.node.command.read;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.UNRECOGNIZED_STAGE;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.FirstBatch;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.command.support.SourceStage;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.view.PipelinePlan;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.watch.ChangeStreams;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.EventPipeline;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.pipeline.SearchMetaVariable;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.query.run.DocumentFragments;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.HybridSearch;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.bson.BsonDocument;

/**
 * Implements {@code aggregate}.
 *
 * <pre>{ aggregate: name | 1, pipeline: [ … ], cursor: { batchSize? }, hint?, explain? }  →  { cursor: { firstBatch, id, ns } }</pre>
 *
 * The planner runs the leading stages, so that they can use indexes.
 */
public final class AggregateCommand extends DeclaredCommand<AggregateRequest> {
    private final Snapshots snapshots;
    private final QueryContexts contexts;
    private final SnapshotOpener reading;
    private final CursorRegistry cursors;
    private final Map<String, SourceStage> outside;
    private final QueryExplainer explaining;
    private final PipelineOutput output;
    private final ChangeStreams streams;

    public AggregateCommand(
            SnapshotOpener reading,
            Snapshots snapshots,
            QueryContexts contexts,
            CursorRegistry cursors,
            Map<String, SourceStage> outside,
            QueryExplainer explaining,
            PipelineOutput output,
            ChangeStreams streams) {
        super(CrudSpecs.AGGREGATE);
        this.reading = reading;
        this.snapshots = snapshots;
        this.contexts = contexts;
        this.output = output;
        this.streams = streams;
        this.cursors = cursors;
        this.outside = Map.copyOf(outside);
        this.explaining = explaining;
    }

    /** Returns the pipeline's prefix as a query. */
    static FindQuery query(AggregateRequest request, Pipeline.Pushdown pushdown, Collation collation) {
        FindQuery query = FindQueryParser.of(RawDocument.EMPTY, RawDocument.EMPTY, request.hint());
        return new FindQuery(
                        pushdown.filter(),
                        pushdown.sort(),
                        Optional.empty(),
                        0,
                        pushdown.limit(),
                        query.hint(),
                        query.backwards(),
                        false,
                        collation,
                        pushdown.told())
                .reading(pushdown.read());
    }

    @Override
    public RawDocument run(AggregateRequest request, Operation operation) {
        return run(request, false, operation);
    }

    /** @param singleBatch whether the cursor ends with its first batch */
    RawDocument run(AggregateRequest asked, boolean singleBatch, Operation operation) {
        if (isChangeStream(asked)) {
            return watch(asked, operation);
        }
        AggregateRequest request = resolved(asked, operation);
        if (request.explain()) {
            return explaining.aggregate(request, false, operation);
        }
        if (Pipeline.endsByWriting(request.pipeline())) {
            write(request, operation);
            return FirstBatch.of(List.of(), asked.namespace(), OptionalInt.empty(), cursors, operation);
        }
        RawDocument reply = cursors.open(
                cursor(request, operation),
                asked.namespace(),
                BatchReply.first(asked.namespace(), request.firstBatch()),
                singleBatch,
                false,
                operation);
        return operation.isInTransaction() && operation.client().ofCluster()
                ? withCollation(reply, request, operation)
                : reply;
    }

    /** Reports the collation in a transaction if it differs from the one that a router finds with {@code listCollections}. */
    private RawDocument withCollation(RawDocument reply, AggregateRequest request, Operation operation) {
        if (request.collection().isEmpty()) {
            return reply;
        }
        Namespace namespace =
                new Namespace(request.database(), request.collection().get());
        BsonDocument used = collation(request, operation).toDocument();
        return used.equals(reading.collation(namespace, request.collation()).toDocument())
                ? reply
                : new RawBuilder()
                        .elements(reply)
                        .put("collation", RawDocument.of(used))
                        .build();
    }

    private static boolean isChangeStream(AggregateRequest request) {
        return !request.pipeline().isEmpty()
                && "$changeStream".equals(request.pipeline().getFirst().firstName());
    }

    private RawDocument watch(AggregateRequest request, Operation operation) {
        operation.refuseInTransaction("$changeStream");
        reading.awaitConcern(operation);
        DocumentCursor.Puller puller = new DocumentCursor.Puller(operation.unhurried());
        RunContext context = contexts.create(puller).with(Collation.of(request.collation()));
        ChangeStreamRequest watched = ChangeStreamRequest.parse(
                request.database(),
                request.collection(),
                request.pipeline().getFirst().get("$changeStream"),
                operation.client().ofCluster());
        List<RawDocument> stages =
                request.pipeline().subList(1, request.pipeline().size());
        EventPipeline rest = EventPipeline.parse(
                stages,
                watched.before() == ChangeStreamRequest.Before.REQUIRED,
                Variables.of(request.let(), context),
                context,
                (id, fragment) -> ResumeToken.of(id).fragment(fragment).toRaw());

        EventCondition condition = EventCondition.of(
                stages, watched, Collation.of(request.collation()).isSimple());
        OpenCursor stream = streams.open(watched, condition, rest::apply, operation);
        return cursors.open(
                reading.whileReplicating(stream),
                request.namespace(),
                BatchReply.first(request.namespace(), request.firstBatch()),
                false,
                false,
                operation);
    }

    private void write(AggregateRequest request, Operation operation) {
        operation.checkMayOutput();
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Pipeline pipeline = Pipeline.optimized(request.pipeline(), variables);
        PreparedReads.await(
                snapshots,
                PreparedReads.ANY_TIME,
                ReadScope.of(each -> pipeline.readsOthers() || each.toString().equals(request.namespace())),
                operation);
        try (DocumentStream documents = cursor(request.withoutLast(), operation).documents()) {
            output.write(
                    pipeline.writer().orElseThrow(),
                    request.database(),
                    request.bypassValidation(),
                    documents,
                    operation);
        }
    }

    /** Runs a pipeline for another command. The caller closes the stream. */
    public DocumentStream documents(AggregateRequest asked, Operation operation) {
        return cursor(resolved(asked, operation), operation).documents();
    }

    /** Expands a fusion, and rewrites a request on a view to use the underlying collection. */
    AggregateRequest resolved(AggregateRequest asked, Operation operation) {
        AggregateRequest request = asked.withPipeline(HybridSearch.expand(asked.collection(), asked.pipeline()));
        Optional<ResolvedView> view =
                request.collection().flatMap(name -> reading.view(operation, new Namespace(request.database(), name)));
        if (view.isEmpty()) {
            return request;
        }
        if (request.isBucketStatistics()) {
            return new ResolvedView(view.get().source(), List.of(), view.get().collation()).under(request);
        }
        if (Pipeline.bringsDocuments(request.pipeline())) {
            throw COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                    "Namespace %s is a view, not a collection, which %s needs",
                    request.namespace(), request.pipeline().getFirst().firstName());
        }
        return view.get().under(request);
    }

    private Collation collation(AggregateRequest request, Operation operation) {
        return request.collection()
                .map(name -> reading.collation(new Namespace(request.database(), name), request.collation(), operation))
                .orElseGet(() -> Collation.of(request.collation()));
    }

    private DocumentCursor cursor(AggregateRequest request, Operation operation) {
        DocumentCursor.Puller puller = new DocumentCursor.Puller(operation);
        RunContext plain = reading.spilling(
                contexts.create(puller).with(collation(request, operation)), request.allowDiskUse(), operation);
        Variables variables = Variables.of(request.let(), plain);
        Pipeline pipeline = Pipeline.optimized(request.pipeline(), variables);
        if (request.collection().isEmpty() && !pipeline.hasOwnDocuments()) {
            throw INVALID_NAMESPACE.because(
                    "{aggregate: 1} is not valid for '%s'; a collection is required.",
                    request.pipeline().isEmpty()
                            ? "an empty pipeline"
                            : request.pipeline().getFirst().firstName());
        }
        SnapshotOpener.Opened opened = open(request, pipeline, plain, operation);
        Catalog current = reading.currentCatalog();
        RunContext context = ForeignReads.in(reading, operation, opened.snapshot(), current, request.database(), plain);
        try {
            if (pipeline.readsOthers()) {
                ForeignReads.checkColocated(request, pipeline, opened.snapshot(), current, operation);
            }
            boolean joinsOnKey = pipeline.readsOthers()
                    && operation.options().shardVersion().isPresent()
                    && opened.snapshot()
                            .catalog()
                            .find(request.namespace())
                            .flatMap(CollectionEntry::ownership)
                            .isPresent();
            DocumentStream documents =
                    stream(request, withSearchMeta(request, pipeline, variables, context), opened, context, operation);
            return new DocumentCursor(
                    joinsOnKey ? DocumentFragments.split(documents, context) : documents, opened, puller);
        } catch (RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    /** Returns the pipeline with the value of {@code $$SEARCH_META}. A router has already sent that of all shards. */
    static Pipeline withSearchMeta(AggregateRequest request, Pipeline parsed, Variables variables, RunContext context) {
        if (variables.hasSearchMeta() || !SearchMetaVariable.isNeeded(request.pipeline())) {
            return parsed;
        }
        return Pipeline.optimized(
                request.pipeline(),
                SearchMetaVariable.bind(
                        request.pipeline(),
                        variables,
                        stages -> context.foreign().read(request.collection(), stages, new BsonDocument())));
    }

    private SnapshotOpener.Opened open(
            AggregateRequest request, Pipeline pipeline, RunContext context, Operation operation) {
        if (!pipeline.readsOthers()
                && !pipeline.stages().isEmpty()
                && pipeline.stages().getFirst() instanceof Stage.Match match) {
            Namespace namespace =
                    new Namespace(request.database(), request.collection().orElseThrow());
            return reading.open(operation, namespace, ReadScope.of(namespace, match.filter(), () -> context));
        }
        return open(reading, request, pipeline.readsOthers(), operation);
    }

    static SnapshotOpener.Opened open(
            SnapshotOpener reading, AggregateRequest request, boolean readsOthers, Operation operation) {
        if (request.collection().isEmpty()) {
            return new SnapshotOpener.Opened(
                    reading.snapshot(operation, ReadScope.of(_ -> readsOthers)), Optional.empty());
        }
        Namespace namespace =
                new Namespace(request.database(), request.collection().get());
        return reading.open(operation, namespace, ReadScope.of(each -> readsOthers || each.equals(namespace)));
    }

    private DocumentStream stream(
            AggregateRequest request,
            Pipeline pipeline,
            SnapshotOpener.Opened opened,
            RunContext context,
            Operation operation) {
        if (pipeline.hasOwnDocuments()) {
            return pipeline.open(ownDocuments(request, pipeline, opened, operation), context);
        }
        if (pipeline.search().isPresent()) {
            if (request.hint().isPresent()) {
                throw ErrorCode.BAD_VALUE.because("A search stage cannot have a hint");
            }
            Pipeline ordered = CollectionSource.inNeutralSearchOrder(pipeline, opened.collection(), context);
            return ordered.open(
                    reading.search(
                            opened.snapshot(),
                            opened.collection(),
                            ordered.search().orElseThrow(),
                            context,
                            operation),
                    context);
        }
        Pipeline.Pushdown pushdown = CollectionSource.pushdown(
                pipeline,
                opened.snapshot(),
                opened.collection(),
                context,
                pushed -> query(request, pushed, context.collation()));
        Selection selection = Selection.of(query(request, pushdown, context.collation()), context);
        Optional<PipelinePlan> special = opened.collection()
                .flatMap(collection -> PipelinePlan.of(opened.snapshot(), collection, selection, pushdown.rest()));
        if (special.isPresent()) {
            CollectionSource source =
                    new CollectionSource(opened.snapshot(), opened.collection().orElseThrow());
            return special.get()
                    .rest()
                    .open(Execution.open(special.get().plan(), source, context).documents(), context);
        }
        DocumentStream documents = opened.collection()
                .map(collection -> selection.open(opened.snapshot(), collection))
                .map(Execution::documents)
                .orElseGet(() -> DocumentStream.of(List.of()));
        return pushdown.rest().open(documents, context);
    }

    private DocumentStream ownDocuments(
            AggregateRequest request, Pipeline pipeline, SnapshotOpener.Opened opened, Operation operation) {
        if (!(pipeline.stages().getFirst() instanceof Stage.FromOutside(var name, var source))) {
            return DocumentStream.of(List.of());
        }
        SourceStage stage = outside.get(name);
        if (stage == null) {
            throw UNRECOGNIZED_STAGE.because("Unrecognized pipeline stage name: '%s'", name);
        }
        BsonDocument options = source.isDocument() ? source.asDocument() : new BsonDocument();
        return ChargedStream.ofListing(
                operation.client().permit().visible(stage.documents(opened, request.namespace(), options, operation)));
    }
}
