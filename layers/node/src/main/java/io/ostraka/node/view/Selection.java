package io.ostraka.node.view;

import static io.ostraka.core.error.ErrorCode.NO_QUERY_EXECUTION_PLANS;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.query.column.ColumnQuery;
import io.ostraka.query.column.SeriesScan;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.NodeCounters;
import io.ostraka.query.execute.Row;
import io.ostraka.query.execute.Source;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.MetadataFilter;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.IndexableQuery;
import io.ostraka.query.plan.PlanCache;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanSummary;
import io.ostraka.query.plan.PlannedIndex;
import io.ostraka.query.plan.Planner;
import io.ostraka.query.plan.PlanningLimit;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Work;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.storage.SeriesCursor;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * A query and the world it runs in: planned and opened on whatever snapshot it is given.
 *
 * @param query what is asked for
 * @param test its filter, compiled
 */
public record Selection(FindQuery query, DocumentTest test, RunContext context) {
    private static final RawDocument NATURAL =
            new RawBuilder().put("$natural", 1).build();

    private static final Pipeline NO_STAGES = new Pipeline(List.of());
    /** Databases the server itself reads, with few documents. */
    private static final Set<String> OWN_DATABASES = Set.of("admin", "config", "local");

    public static Selection of(FindQuery query, RunContext context) {
        FindQuery folded = Filters.hasExpression(query.filter())
                ? query.filtered(ExpressionFilters.foldConstants(query.filter(), context))
                : query;
        return new Selection(folded, FilterCompiler.compile(folded.filter(), context), context);
    }

    /** Adapts the query to unbuilt indexes, and to the sorted metadata of a time series. Shard key values are stored and routed unsorted. */
    FindQuery queryOn(ReadableCollection collection) {
        FindQuery resolved = UnbuiltIndexHint.resolve(query, collection);
        if (!collection.isTimeSeries()) {
            return resolved;
        }
        String meta = collection.parsedOptions().timeSeries().metaField().orElse(null);
        if (meta == null) {
            return resolved;
        }
        List<String> key =
                collection.ownership().map(owned -> owned.key().fields()).orElse(List.of());
        // A scan answers a hint of an index that lacks keys.
        boolean unusable = query.hint().isPresent()
                && collection.indexes().stream()
                        .anyMatch(index -> index.lacksArrayKeys()
                                && isHinted(index.definition(), query.hint().get()));
        return (unusable ? query.unhinted() : resolved)
                .filtered(MetadataFilter.widen(
                        query.filter(),
                        path -> isWithin(path, meta) && key.stream().noneMatch(field -> isWithin(path, field))));
    }

    static boolean isHinted(IndexDefinition index, RawDocument hint) {
        return new BsonString(index.name()).equals(hint.get(""))
                || ValueOrder.equal(hint.toBson(), index.keyPattern().toBson());
    }

    /** Rejects the hint of an upsert that would create its collection, unless it names the {@code _id} index. */
    public void checkHintOfNewCollection() {
        query.hint()
                .filter(hint -> !hint.isEmpty() && SortPattern.naturalDirection(hint) == 0)
                .filter(hint -> !isHinted(IndexDefinition.ID, hint))
                .ifPresent(hint -> {
                    throw Planner.unknownHint(hint);
                });
    }

    private static boolean isWithin(FieldPath path, String parent) {
        return (path.text() + ".").startsWith(parent + ".");
    }

    /** The plan on a collection, which leaves out what this shard does not own. */
    public PlanChoice choose(Snapshot snapshot, ReadableCollection collection) {
        return choose(snapshot, collection, true);
    }

    /** Chooses by a trial with this query's values, whatever plan is cached. */
    public PlanChoice chooseByTrial(Snapshot snapshot, ReadableCollection collection) {
        return choose(snapshot, collection, false);
    }

    public Set<PlanningLimit> limitsReached(Snapshot snapshot, ReadableCollection collection) {
        FindQuery query = queryOn(collection);
        List<PlannedIndex> indexes = CollectionSource.indexes(collection);
        Optional<List<PlannedIndex>> allowed =
                set(collection, indexes).or(() -> snapshot.plans().allowed(collection.ident(), query, indexes));
        return Planner.limitsReached(
                allowed.isPresent() ? query.unhinted() : query, allowed.orElse(indexes), context.limits());
    }

    private PlanChoice choose(Snapshot snapshot, ReadableCollection collection, boolean useCache) {
        Optional<PipelinePlan> columns = ColumnPlanner.plan(snapshot, collection, this, NO_STAGES);
        return columns.filter(scan -> allowsOrderOf(scan.plan(), snapshot, collection))
                        .isPresent()
                ? PlanChoice.only(columns.get().plan())
                : chooseByRows(snapshot, collection, useCache);
    }

    /** Returns the plans that read records or index entries one by one. */
    List<PlanNode> candidates(Snapshot snapshot, ReadableCollection collection) {
        FindQuery query = queryOn(collection);
        List<PlannedIndex> indexes = CollectionSource.indexes(collection);
        List<PlannedIndex> allowed = set(collection, indexes)
                .or(() -> snapshot.plans().allowed(collection.ident(), query, indexes))
                .orElse(indexes);
        return indexed(Planner.candidates(query, allowed, Optional.empty(), context.limits()), collection);
    }

    private PlanChoice chooseByRows(Snapshot snapshot, ReadableCollection collection, boolean useCache) {
        RowPlans all = rowPlans(snapshot, collection);
        List<PlanNode> plans = all.plans;
        Optional<PlanOrder> order = order(collection);
        if (order.isPresent() && order.get().isNeutral(plans.getFirst())) {
            plans = plans.stream().filter(order.get()::isNeutral).toList();
        }
        PlanChoice choice = PlanChoice.of(plans, all.query, snapshot, collection, context, useCache);
        return all.filtered ? choice.filtered() : choice;
    }

    /** @param filtered whether an index filter restricted the plans */
    private record RowPlans(FindQuery query, List<PlanNode> plans, boolean filtered) {}

    private RowPlans rowPlans(Snapshot snapshot, ReadableCollection collection) {
        FindQuery query = queryOn(collection);
        List<PlannedIndex> indexes = CollectionSource.indexes(collection);
        Optional<List<PlannedIndex>> set = set(collection, indexes);
        Optional<List<PlannedIndex>> allowed =
                set.isPresent() ? set : snapshot.plans().allowed(collection.ident(), query, indexes);
        List<PlanNode> plans = Planner.candidates(
                allowed.isPresent() ? query.unhinted() : query,
                allowed.orElse(indexes),
                mayAvoidFetching() && snapshot.hasNoOrphans(collection) ? Optional.empty() : shardKey(collection),
                context.limits(),
                new CollectionProbe(snapshot, collection, context));
        return new RowPlans(query, indexed(plans, collection), allowed.isPresent() && set.isEmpty());
    }

    private Optional<PlanOrder> order(ReadableCollection collection) {
        return context.indexes()
                .visibleFieldsOf(collection.namespace())
                .map(visible -> new PlanOrder(visible, query, collection));
    }

    /** Whether the likeliest plan shows the order of a field that a view hides, so that the pipeline must sort its rows. */
    boolean needsNeutralOrder(Snapshot snapshot, ReadableCollection collection) {
        return order(collection)
                .filter(order ->
                        !order.isNeutral(rowPlans(snapshot, collection).plans.getFirst()))
                .isPresent();
    }

    /** Whether a plan may replace the likeliest one. Any may if the pipeline sorts the rows. */
    boolean allowsOrderOf(PlanNode plan, Snapshot snapshot, ReadableCollection collection) {
        return order(collection).map(order -> order.isNeutral(plan)).orElse(true)
                || needsNeutralOrder(snapshot, collection);
    }

    /** Removes collection scans under {@code notablescan}, unless the query wants every document. */
    private List<PlanNode> indexed(List<PlanNode> plans, ReadableCollection collection) {
        if (!context.limits().indexedOnly()
                || query.filter().equals(Filter.And.EVERYTHING)
                || collection.namespace().isSystem()
                || OWN_DATABASES.contains(collection.namespace().database())) {
            return plans;
        }
        List<PlanNode> indexed = plans.stream()
                .filter(plan -> !PlanSummary.of(plan).contains("COLLSCAN"))
                .toList();
        if (indexed.isEmpty()) {
            throw NO_QUERY_EXECUTION_PLANS.because(
                    "error processing query: ns=%s. No indexed plans available, and running with 'notablescan'",
                    collection.namespace());
        }
        return indexed;
    }

    /** Scans whole measurements of a collection in series order, orphans included, from a bound between record IDs. */
    public SeriesScan scanSeries(Snapshot snapshot, ReadableCollection series, byte[] from) {
        ColumnQuery scan = new ColumnQuery(
                series.parsedOptions().timeSeries(),
                queryOn(series).filter(),
                Optional.empty(),
                List.of(new IndexKeyRange(from, KeyString.builder().after())),
                false,
                Optional.empty(),
                Long.MAX_VALUE,
                Optional.empty());
        return new SeriesScan(scan, () -> new SeriesCursor(snapshot.store(), series.ident()), context, _ -> {});
    }

    /** Runs it for the different values of a path; rows hold at least those. */
    public Execution openDistinct(Snapshot snapshot, ReadableCollection collection, FieldPath path) {
        Optional<PlanNode> scan = distinct(snapshot, collection, path);
        return scan.isPresent()
                ? Execution.open(scan.get(), new CollectionSource(snapshot, collection), context)
                : open(snapshot, collection);
    }

    /** The plan by an index alone, where there is one. */
    public Optional<PlanNode> distinct(Snapshot snapshot, ReadableCollection collection, FieldPath path) {
        List<PlannedIndex> indexes = CollectionSource.indexes(collection);
        FindQuery asked = queryOn(collection);
        Optional<List<PlannedIndex>> allowed =
                set(collection, indexes).or(() -> snapshot.plans().allowed(collection.ident(), asked, indexes));
        return Planner.distinct(
                        allowed.isPresent() ? asked.unhinted() : asked,
                        path,
                        allowed.orElse(indexes),
                        snapshot.hasNoOrphans(collection) ? Optional.empty() : shardKey(collection),
                        context.limits())
                .or(() -> ColumnPlanner.distinct(snapshot, collection, this, path));
    }

    /** The indexes an administrator has left to this query, if he has said so. */
    private Optional<List<PlannedIndex>> set(ReadableCollection collection, List<PlannedIndex> indexes) {
        return context.indexes()
                .of(collection.namespace().toString())
                .map(allowed -> indexes.stream()
                        .filter(index -> PlanCache.isAmong(index, allowed))
                        .toList());
    }

    /** The filter as the collection understands it: for documents that are read again under a lock. */
    public DocumentTest test(ReadableCollection collection) {
        if (!TextFilters.isIn(query.filter())) {
            return collection.isTimeSeries()
                    ? FilterCompiler.compile(queryOn(collection).filter(), context)
                    : test;
        }
        return CollectionSource.definitions(Optional.of(collection)).stream()
                .filter(index -> index.method() instanceof AccessMethod.Text)
                .map(index -> TextFilters.on(query.filter(), ((AccessMethod.Text) index.method()).rules()))
                .findFirst()
                .map(filter -> FilterCompiler.compile(filter, context))
                .orElse(test);
    }

    /** Runs it. The snapshot stays its owner's and must outlive what is returned. */
    public Execution open(Snapshot snapshot, ReadableCollection collection) {
        return open(snapshot, collection, query.metadata());
    }

    /** The same for who reads the keys of its index alone. */
    public Execution openForKeys(Snapshot snapshot, ReadableCollection collection) {
        return open(snapshot, collection, EnumSet.of(Metadata.INDEX_KEY));
    }

    private Execution open(Snapshot snapshot, ReadableCollection collection, Set<Metadata> told) {
        Optional<VirtualSource> shown = snapshot.shown(collection);
        if (shown.isPresent()) {
            return openNatural(shown.get().source(snapshot, query.filter()), collection);
        }
        PlanChoice choice = told.isEmpty() ? choose(snapshot, collection) : chooseByRows(snapshot, collection, true);
        return Execution.open(
                        choice.plan(), choice.alternatives(), new CollectionSource(snapshot, collection), context, told)
                .whenClosed(counters -> Advisory.INDEX_ADVICE.run(() -> recordWaste(snapshot, collection, counters)));
    }

    private void recordWaste(Snapshot snapshot, ReadableCollection collection, NodeCounters counters) {
        long examined = counters.keysExamined() + counters.docsExamined();
        if (WastefulQueries.isWasteful(examined, counters.returned() + query.skip())
                && !OWN_DATABASES.contains(collection.namespace().database())
                && !collection.namespace().isSystem()
                && !collection.isTimeSeries()
                && context.indexes().of(collection.namespace().toString()).isEmpty()) {
            context.interruption()
                    .clientOperation()
                    .ifPresent(operation -> IndexableQuery.of(query)
                            .ifPresent(indexable -> snapshot.wasteful()
                                    .record(
                                            collection,
                                            indexable,
                                            operation,
                                            context.interruption().shapeHash(),
                                            examined,
                                            counters.returned())));
        }
    }

    /**
     * Runs it over all records of a source in their natural order.
     *
     * @param collection what the source is of
     */
    public Execution openNatural(Source source, ReadableCollection collection) {
        boolean asked = query.hint()
                .filter(hint -> SortPattern.naturalDirection(hint) != 0)
                .isPresent();
        FindQuery natural = asked ? query : query.hinted(NATURAL);
        PlanNode scan = Planner.candidates(natural, List.of(), shardKey(collection), context.limits())
                .getFirst();
        return Execution.open(scan, source, context);
    }

    /** Returns the first document. An equality on {@code _id} needs no planner, even beside other equalities. */
    public Optional<Row> first(Snapshot snapshot, ReadableCollection collection) {
        boolean alone = !(query.filter() instanceof Filter.And);
        // A sort chooses among the documents that share an _id.
        boolean direct =
                alone ? query.sort().isEmpty() || Lookup.isUnique(collection) : mayIgnorePlanner(snapshot, collection);
        KeyString id = direct ? id(collection) : null;
        if (id != null) {
            Optional<StoredRecord> found = Lookup.byId(snapshot, collection, id);
            // Another document with this _id may match where the first does not.
            if (alone || found.isEmpty() || test.test(found.get().document())) {
                context.interruption().began(Work.byId(alone, found.isPresent()));
                Lookup.count(snapshot, collection, found);
                return found.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new Row(found.get().id(), found.get().document()));
            }
        }
        try (Execution execution = open(snapshot, collection)) {
            return Optional.ofNullable(execution.next());
        }
    }

    private boolean mayIgnorePlanner(Snapshot snapshot, ReadableCollection collection) {
        return query.sort().isEmpty()
                && !collection.isTimeSeries()
                && !snapshot.hasIndexFilters()
                && context.indexes().of(collection.namespace().toString()).isEmpty();
    }

    /** Returns the key of the {@code _id} if the filter consists of equalities that include one on it, and otherwise null. */
    private KeyString id(ReadableCollection collection) {
        if (query.hint().isPresent()
                || query.projection().isPresent()
                || query.skip() > 0
                || collection.indexes().isEmpty()) {
            return null;
        }
        BsonValue id = null;
        for (Filter condition : query.filter() instanceof Filter.And(var all) ? all : List.of(query.filter())) {
            if (!(condition instanceof Filter.Field(var path, ValueTest.Compare(var comparison, var value)))
                    || comparison != ValueTest.Comparison.EQUAL) {
                return null;
            }
            id = path.text().equals("_id") ? value : id;
        }
        if (id == null || !Lookup.isOneValue(id.getBsonType())) {
            return null;
        }
        boolean simple = query.collation().isSimple() && collection.collation().isSimple();
        return simple || !id.isString() ? KeyString.of(id) : null;
    }

    /** What tells whether a document is owned: with defaults only it itself, as index keys do not tell null from missing. */
    private static Optional<List<IndexField>> shardKey(ReadableCollection collection) {
        if (collection.ownership().isEmpty()) {
            return Optional.empty();
        }
        ShardKey key = collection.ownership().get().key();
        if (!key.defaults().isEmpty()) {
            return Optional.of(List.of(IndexField.OF_DOCUMENTS));
        }
        List<IndexField> fields = new ArrayList<>();
        for (String field : key.fields()) {
            // The planner needs only the paths.
            fields.add(new IndexField(FieldPath.of(field), IndexField.Kind.ASCENDING));
        }
        return Optional.of(fields);
    }

    /** Whether an index alone might answer part of the query if there were no shard filter. */
    private boolean mayAvoidFetching() {
        return query.countOnly()
                || query.read().isPresent()
                || query.skip() > 0
                || (query.limit() > 1 && !query.sort().isEmpty())
                || query.projection().isPresent();
    }
}
