package io.ostraka.node.command.read;

import static io.ostraka.command.request.read.ExplainRequest.Verbosity.ALL_PLANS_EXECUTION;
import static io.ostraka.command.request.read.ExplainRequest.Verbosity.EXECUTION_STATS;
import static io.ostraka.command.request.read.ExplainRequest.Verbosity.QUERY_PLANNER;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.ExplainRequest.Verbosity;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.view.PipelinePlan;
import io.ostraka.node.view.PlanChoice;
import io.ostraka.node.view.Selection;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Trial;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.pipeline.CountedPipeline;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanMemory;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanPrinter;
import io.ostraka.query.plan.PlanningLimit;
import io.ostraka.query.plan.QueryShape;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Builds the {@code queryPlanner} and {@code executionStats} sections. */
public final class QueryExplainer {
    private final Supplier<String> address;
    private final Clock clock;
    private final ProcessInfo process;
    private final SnapshotOpener reading;

    public QueryExplainer(SnapshotOpener reading, Supplier<String> address, Clock clock, ProcessInfo process) {
        this.reading = reading;
        this.address = address;
        this.clock = clock;
        this.process = process;
    }

    RawDocument query(
            Namespace namespace,
            FindQuery query,
            PlanConsumer use,
            RawDocument command,
            Verbosity verbosity,
            Operation operation) {
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            BsonDocument shown = new BsonDocument("explainVersion", new BsonString("1"));
            shown.putAll(parts(opened, namespace, query, use, verbosity, operation));
            return finish(shown, command);
        }
    }

    /** Explains a distinct query. */
    RawDocument distinct(
            Namespace namespace,
            FindQuery query,
            FieldPath path,
            RawDocument command,
            Verbosity verbosity,
            Operation operation) {
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            Selection selection = Selection.of(query, reading.context(operation).with(query.collation()));
            Optional<PlanNode> scan =
                    opened.collection().flatMap(entry -> selection.distinct(opened.snapshot(), entry, path));
            BsonDocument shown = new BsonDocument("explainVersion", new BsonString("1"));
            shown.putAll(
                    scan.isPresent()
                            ? parts(
                                    opened,
                                    namespace,
                                    selection,
                                    Optional.of(PlanChoice.only(scan.get())),
                                    PlanConsumer.READ,
                                    verbosity)
                            : parts(opened, namespace, query, PlanConsumer.READ, verbosity, operation));
            return finish(shown, command);
        }
    }

    Collation collation(Namespace namespace, Optional<RawDocument> asked) {
        return reading.collation(namespace, asked);
    }

    boolean isView(Namespace namespace, Operation operation) {
        return reading.view(operation, namespace).isPresent();
    }

    /** Returns the operation's query context. */
    RunContext context(Operation operation) {
        return reading.context(operation);
    }

    /** Explains a pipeline, and executes it if {@code all} is set. */
    RawDocument aggregate(AggregateRequest request, boolean all, Operation operation) {
        return aggregate(request, operation.request(), all ? EXECUTION_STATS : QUERY_PLANNER, operation);
    }

    RawDocument aggregate(AggregateRequest request, RawDocument command, Verbosity verbosity, Operation operation) {
        Variables variables = Variables.of(request.let(), reading.context(operation));
        Pipeline pipeline = Pipeline.optimized(request.pipeline(), variables);
        Namespace namespace =
                new Namespace(request.database(), request.collection().orElse("cmd.aggregate"));
        try (SnapshotOpener.Opened opened =
                AggregateCommand.open(reading, request, pipeline.readsOthers(), operation)) {
            Catalog current = reading.currentCatalog();
            ForeignReads.checkColocated(request, pipeline, opened.snapshot(), current, operation);
            Collation collation = reading.collation(namespace, request.collation());
            Pipeline.Pushdown pushdown = CollectionSource.pushdown(
                    pipeline,
                    opened.snapshot(),
                    opened.collection(),
                    reading.context(operation).with(collation),
                    pushed -> AggregateCommand.query(request, pushed, collation));
            FindQuery query = AggregateCommand.query(request, pushdown, collation);
            if (pushdown.rest().stages().isEmpty()) {
                BsonDocument shown = new BsonDocument("explainVersion", new BsonString("1"));
                shown.putAll(parts(opened, namespace, query, PlanConsumer.READ, verbosity, operation));
                return finishPushed(shown, command);
            }
            RunContext context = ForeignReads.in(
                    reading,
                    operation,
                    opened.snapshot(),
                    current,
                    request.database(),
                    reading.context(operation).with(query.collation()));
            Selection selection = Selection.of(query, context);
            Optional<PipelinePlan> special = opened.collection()
                    .filter(_ ->
                            !pipeline.hasOwnDocuments() && pipeline.search().isEmpty())
                    .flatMap(entry -> PipelinePlan.of(opened.snapshot(), entry, selection, pushdown.rest()));
            Pipeline rest = special.map(PipelinePlan::rest)
                    .orElseGet(() -> verbosity == QUERY_PLANNER
                            ? pushdown.rest()
                            : AggregateCommand.withSearchMeta(request, pushdown.rest(), variables, context));
            CountedPipeline counted = new CountedPipeline(rest.withoutWriter(), clock::nanos);
            if (special.isEmpty()
                    && PushedStages.covers(rest)
                    && opened.collection()
                            .filter(ReadableCollection::isTimeSeries)
                            .isEmpty()) {
                Optional<PlanChoice> choice =
                        opened.collection().map(entry -> selection.chooseByTrial(opened.snapshot(), entry));
                PlanConsumer use = new PushedStages(rest, request.database(), counted, context);
                BsonDocument shown = new BsonDocument("explainVersion", new BsonString("1"));
                shown.putAll(parts(opened, namespace, selection, choice, use, verbosity));
                return finishPushed(shown, command);
            }
            BsonArray stages = new BsonArray();
            if (pipeline.search().isPresent()) {
                if (verbosity != QUERY_PLANNER) {
                    counted.run(
                            reading.search(
                                    opened.snapshot(),
                                    opened.collection(),
                                    pipeline.search().get(),
                                    context,
                                    operation),
                            context);
                }
            } else if (!pipeline.hasOwnDocuments()) {
                PlanConsumer use = execution -> counted.run(execution.documents(), context);
                Optional<PlanChoice> choice = opened.collection()
                        .map(entry -> special.map(chosen -> PlanChoice.only(chosen.plan()))
                                .orElseGet(() -> selection.chooseByTrial(opened.snapshot(), entry)));
                stages.add(new BsonDocument("$cursor", parts(opened, namespace, selection, choice, use, verbosity)));
            }
            if (verbosity == QUERY_PLANNER || pipeline.hasOwnDocuments()) {
                stages.addAll(Stage.toBson(rest.stages()));
            } else {
                stages.addAll(counted.toBson());
                stages.addAll(Stage.toBson(pushdown.rest().writer().stream().toList()));
            }
            BsonDocument shown = new BsonDocument("explainVersion", new BsonString("1")).append("stages", stages);
            return finish(shown, command);
        }
    }

    private BsonDocument parts(
            SnapshotOpener.Opened opened,
            Namespace namespace,
            FindQuery query,
            PlanConsumer use,
            Verbosity verbosity,
            Operation operation) {
        Selection selection = Selection.of(query, reading.context(operation).with(query.collation()));
        Optional<PlanChoice> choice =
                opened.collection().map(entry -> selection.chooseByTrial(opened.snapshot(), entry));
        return parts(opened, namespace, selection, choice, use, verbosity);
    }

    private BsonDocument parts(
            SnapshotOpener.Opened opened,
            Namespace namespace,
            Selection selection,
            Optional<PlanChoice> choice,
            PlanConsumer use,
            Verbosity verbosity) {
        FindQuery query = selection.query();
        Optional<ReadableCollection> collection = opened.collection();
        PlanNode plan = choice.map(PlanChoice::plan).orElseGet(PlanNode.Eof::new);
        List<PlanNode> printed = new ArrayList<>(List.of(plan));
        choice.ifPresent(each -> printed.addAll(each.rejected()));
        // Statistics repeat the plans, and the reply repeats the filter twice.
        MemoryAccount.current()
                .holdExpansion((verbosity == QUERY_PLANNER ? 1 : 3)
                                * PlanMemory.printedBytes(printed, MemoryPool.HEAP.capacity())
                        + 2L
                                * OperatorMemory.ENCODING_COPIES
                                * new ValueSize("explain")
                                        .add(FilterPrinter.print(query.filter()))
                                        .bytes());
        BsonArray rejected = new BsonArray();
        choice.ifPresent(each -> each.rejected().forEach(other -> rejected.add(PlanPrinter.explain(other))));
        BsonDocument winning = PlanPrinter.explain(plan);
        BsonDocument planner = new BsonDocument("namespace", new BsonString(namespace.toString()))
                .append("parsedQuery", FilterPrinter.print(query.filter()))
                .append(
                        "indexFilterSet",
                        BsonBoolean.valueOf(
                                choice.map(PlanChoice::indexFilterSet).orElse(false)))
                .append("queryHash", new BsonString(QueryShape.of(query).hash()))
                .append(
                        "planCacheShapeHash",
                        new BsonString(QueryShape.of(query).hash()))
                .append("planCacheKey", new BsonString(QueryShape.of(query).hash()));
        long started = clock.nanos();
        Set<PlanningLimit> reached = collection
                .map(entry -> selection.limitsReached(opened.snapshot(), entry))
                .orElse(Set.of());
        // Finding the limits plans the query again, without a trial.
        planner.put("optimizationTimeMillis", new BsonInt32((int) ((clock.nanos() - started) / 1_000_000)));
        for (PlanningLimit limit : PlanningLimit.values()) {
            planner.put(limit.explainField(), BsonBoolean.valueOf(reached.contains(limit)));
        }
        planner.append("prunedSimilarIndexes", BsonBoolean.FALSE)
                .append("winningPlan", use.planned(winning).append("isCached", BsonBoolean.FALSE))
                .append("rejectedPlans", rejected);
        BsonDocument parts = new BsonDocument("queryPlanner", planner);
        if (verbosity != QUERY_PLANNER) {
            BsonDocument stats = use.done(collection
                    .map(entry -> run(opened, entry, plan, selection, use))
                    .orElseGet(() -> nothing(plan)));
            if (verbosity == ALL_PLANS_EXECUTION) {
                stats.append("allPlansExecution", trials(opened, choice, selection));
            }
            parts.append("executionStats", stats);
        }
        return parts;
    }

    /** Returns each candidate plan's trial statistics; empty if there is only one. */
    private static BsonArray trials(SnapshotOpener.Opened opened, Optional<PlanChoice> choice, Selection selection) {
        BsonArray all = new BsonArray();
        if (choice.isPresent() && !choice.get().rejected().isEmpty()) {
            List<PlanNode> plans = new ArrayList<>(List.of(choice.get().plan()));
            plans.addAll(choice.get().rejected());
            Trial.Outcome outcome = Trial.of(
                    plans,
                    new CollectionSource(opened.snapshot(), opened.collection().orElseThrow()),
                    selection.context());
            all.add(outcome.best().counters().ofTrial());
            outcome.others().forEach(score -> all.add(score.counters().ofTrial()));
        }
        return all;
    }

    private BsonDocument run(
            SnapshotOpener.Opened opened,
            ReadableCollection collection,
            PlanNode plan,
            Selection selection,
            PlanConsumer use) {
        long started = clock.nanos();
        try (Execution execution = Execution.open(
                plan,
                new CollectionSource(opened.snapshot(), collection),
                selection.context(),
                selection.query().metadata())) {
            execution.counters().startTiming(clock::nanos);
            use.pull(execution);
            long millis = (clock.nanos() - started) / 1_000_000;
            return execution.counters().executionStats(millis);
        }
    }

    private static BsonDocument nothing(PlanNode plan) {
        return new BsonDocument("executionSuccess", BsonBoolean.TRUE)
                .append("nReturned", new BsonInt32(0))
                .append("executionTimeMillis", new BsonInt32(0))
                .append("totalKeysExamined", new BsonInt32(0))
                .append("totalDocsExamined", new BsonInt32(0))
                .append("executionStages", PlanPrinter.explain(plan).append("nReturned", new BsonInt32(0)));
    }

    private static Optional<BsonDocument> planner(BsonDocument shown) {
        BsonDocument parts = shown;
        if (shown.get("stages") instanceof BsonArray stages
                && stages.getFirst().asDocument().get("$cursor") instanceof BsonDocument cursor) {
            parts = cursor;
        }
        return Optional.ofNullable(parts.get("queryPlanner")).map(BsonValue::asDocument);
    }

    /** Finishes the reply for a pipeline that is shown as a query plan alone. */
    private RawDocument finishPushed(BsonDocument shown, RawDocument command) {
        shown.getDocument("queryPlanner").put("optimizedPipeline", BsonBoolean.TRUE);
        return finish(shown, command);
    }

    private RawDocument finish(BsonDocument shown, RawDocument command) {
        String address = this.address.get();
        int colon = address.lastIndexOf(':');
        BsonDocument explained = command.toBson();
        BsonValue settings = explained.remove(QueryRules.FIELD);
        if (settings != null) {
            planner(shown).ifPresent(planner -> planner.append(QueryRules.FIELD, settings));
        }
        shown.append("command", explained)
                .append(
                        "serverInfo",
                        new BsonDocument("host", new BsonString(address.substring(0, colon)))
                                .append("port", new BsonInt32(Integer.parseInt(address.substring(colon + 1))))
                                .append("version", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                                .append("gitVersion", new BsonString(process.git())))
                .append("serverParameters", new BsonDocument());
        return RawDocument.of(shown);
    }
}
