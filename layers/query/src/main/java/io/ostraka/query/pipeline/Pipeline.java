package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.METADATA_MISSING;
import static io.ostraka.core.error.ErrorCode.STAGE_MUST_BE_FIRST;
import static io.ostraka.core.error.ErrorCode.STAGE_MUST_BE_LAST;
import static io.ostraka.core.error.ErrorCode.STAGE_NOT_SINGLE_FIELD;
import static io.ostraka.core.error.ErrorCode.TEXT_NOT_FIRST;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.UNRECOGNIZED_STAGE;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.stage.SubPipeline;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/** An aggregation pipeline. Immutable and valid. Runs on any stream of documents, whole or in two halves. */
public record Pipeline(List<Stage> stages) implements SubPipeline {
    private static final int STAGES_MAX = 1000;

    private static final Set<String> IN_UPDATES =
            Set.of("$addFields", "$project", "$replaceRoot", "$replaceWith", "$set", "$unset");

    private static final Set<String> OWN_DOCUMENTS = Set.of(
            "$changeStream",
            "$collStats",
            "$currentOp",
            "$documents",
            "$indexStats",
            "$listClusterCatalog",
            "$listLocalSessions",
            "$listSampledQueries",
            "$listSearchIndexes",
            "$listSessions",
            "$planCacheStats",
            "$querySettings",
            "$shardedDataDistribution");

    /** Stages that MongoDB has, and why they are not here. */
    private static final Map<String, String> ELSEWHERE =
            Map.of("$queryStats", "query statistics are not collected; use the profiler");

    public Pipeline {
        stages = List.copyOf(stages);
    }

    /** Reads a pipeline without variables. */
    public static Pipeline parse(List<RawDocument> documents) {
        return parse(documents, Variables.NONE);
    }

    /** Reads a pipeline. Unknown stages are refused (40324). */
    public static Pipeline parse(List<RawDocument> documents, Variables variables) {
        if (documents.size() > STAGES_MAX) {
            throw io.ostraka.core.error.ErrorCode.PIPELINE_TOO_LONG.because(
                    "Pipeline length must be no longer than %d stages.", STAGES_MAX);
        }
        List<Stage> stages = new ArrayList<>();
        List<BsonDocument> decoded = documents.stream().map(RawDocument::toBson).toList();
        variables.reserveUses(new BsonArray(decoded));
        Variables declared = SearchMetaVariable.declare(documents, variables);
        for (BsonDocument document : decoded) {
            stages.addAll(stage(document, declared));
        }
        for (int i = 1; i < stages.size(); i++) {
            if (stages.get(i) instanceof Stage.Match match && TextFilters.isIn(match.filter())) {
                throw TEXT_NOT_FIRST.because("$match with $text is only allowed as the first pipeline stage");
            }
            if (stages.get(i) instanceof Stage.Search search) {
                throw STAGE_MUST_BE_FIRST.because(
                        "%s is only valid as the first stage in a pipeline, so it cannot follow the stages of a view.",
                        search.query().stageName());
            }
            if (stages.get(i).comesFirst()) {
                throw ErrorCode.location(
                        stages.get(i) instanceof Stage.GeoNear ? 40603 : STAGE_MUST_BE_FIRST.number(),
                        "%s is only valid as the first stage in a pipeline.",
                        stages.get(i).toBson().getFirstKey());
            }
        }
        SearchPipelines.complete(stages);
        tellOfStages(stages);
        UnionMetadata.request(stages);
        for (int i = 0; i < stages.size() - 1; i++) {
            if (stages.get(i).writes()) {
                throw STAGE_MUST_BE_LAST.because(
                        "%s can only be the final stage in the pipeline",
                        stages.get(i).toBson().getFirstKey());
            }
        }
        return new Pipeline(stages);
    }

    /** Parses a pipeline and reorders it for execution. */
    public static Pipeline optimized(List<RawDocument> documents, Variables variables) {
        Pipeline parsed = parse(documents, variables);
        if (parsed.stages.isEmpty()
                || parsed.hasOwnDocuments()
                || !parsed.metadata().isEmpty()) {
            return parsed;
        }
        List<Stage> stages = Optimizer.optimize(parsed.stages, variables);
        // A shard must still accept it, and each limited sort is sent as two stages.
        return stages.size() <= STAGES_MAX / 2 ? new Pipeline(stages) : parsed;
    }

    /** Lets sorts and samples tell what later stages want to know of them. */
    private static void tellOfStages(List<Stage> stages) {
        boolean sorted = false;
        boolean keys = false;
        boolean lots = false;
        for (Stage stage : stages) {
            Set<Metadata> asked = stage.metadata();
            if (asked.contains(Metadata.SORT_KEY) && !sorted && !(stage instanceof Stage.Facet)) {
                throw METADATA_MISSING.because("query requires sort key metadata, but it is not available");
            }
            sorted |= stage instanceof Stage.Sort;
            keys |= asked.contains(Metadata.SORT_KEY);
            lots |= asked.contains(Metadata.RAND_VAL);
        }
        for (int i = stages.size() - 1; i >= 0 && (keys || lots); i--) {
            if (lots && stages.get(i) instanceof Stage.Sample sample) {
                stages.set(i, sample.telling());
            }
            if (keys && stages.get(i) instanceof Stage.Sort(var by, var unused)) {
                int behind = i + 1; // a limit belongs to its sort
                while (behind < stages.size() && isCut(stages.get(behind))) {
                    behind++;
                }
                stages.add(behind, new Stage.SortKeys(by));
            }
        }
    }

    private static boolean isCut(Stage stage) {
        return stage instanceof Stage.Limit || stage instanceof Stage.Skip;
    }

    /** The last stage, if it writes what the others make. */
    public Optional<Stage> writer() {
        return stages.isEmpty() || !stages.getLast().writes() ? Optional.empty() : Optional.of(stages.getLast());
    }

    /** Returns the search that supplies the pipeline's input in place of a query. */
    public Optional<SearchQuery> search() {
        return !stages.isEmpty() && stages.getFirst() instanceof Stage.Search search
                ? Optional.of(search.query())
                : Optional.empty();
    }

    /** All but the stage that writes. */
    public Pipeline withoutWriter() {
        return writer().isEmpty() ? this : new Pipeline(stages.subList(0, stages.size() - 1));
    }

    /** Every stage there is, sorted. */
    public static List<String> names() {
        List<String> names = new ArrayList<>(StageParser.TABLE.keySet());
        names.add(EventPipeline.SPLIT);
        return Values.sorted(names);
    }

    /** Every operator of windows that is no accumulator, sorted. */
    public static List<String> windowOperators() {
        return WindowParser.OPERATORS;
    }

    static List<Stage> stage(BsonDocument document, Variables variables) {
        if (document.size() != 1) {
            throw STAGE_NOT_SINGLE_FIELD.because(
                    "A pipeline stage specification object must contain exactly one field.");
        }
        String name = document.getFirstKey();
        if (name.equals(Stage.Tell.NAME)) {
            return List.of(new Stage.Tell(Metadata.named(document), false));
        }
        if (name.equals(Stage.SortKeys.NAME)) {
            return List.of(); // whoever reads this puts it there anew
        }
        if (name.equals(FusionStep.NAME)) {
            return List.of(new Stage.Fusion(document.get(name), Optional.empty()));
        }
        if (name.equals(Stage.Untold.NAME)) {
            return List.of(new Stage.Untold());
        }
        StageParser.Reader reader = StageParser.TABLE.get(name);
        if (reader == null) {
            String reason = ELSEWHERE.get(name);
            throw UNRECOGNIZED_STAGE.because(
                    "Unrecognized pipeline stage name: '%s'%s", name, reason == null ? "" : ": " + reason);
        }
        return reader.read(name, document.get(name), variables);
    }

    /** Reads the stages of an update, given as a raw array. Only those that make one document of one are allowed. */
    public static List<Stage> parseUpdate(RawDocument array, Variables variables) {
        List<Stage> stages = new ArrayList<>();
        if (!variables.values().isEmpty()) {
            variables.reserveUpdateUses(array.toBson());
        }
        RawCursor cursor = array.cursor();
        while (cursor.next()) {
            if (!cursor.isDocument()) {
                throw TYPE_MISMATCH.because("Each element of the 'pipeline' array must be an object");
            }
            String name = cursor.document().firstName();
            if (name != null && StageParser.TABLE.containsKey(name) && !IN_UPDATES.contains(name)) {
                throw INVALID_OPTIONS.because("%s is not allowed to be used within an update", name);
            }
            stages.addAll(stage(cursor.document().toBson(), variables));
        }
        return stages;
    }

    /** Runs the stages of an update on one document. */
    public static RawDocument applyToOne(List<Stage> stages, RawDocument document, RunContext context) {
        if (FieldPositions.areNeeded(stages)) {
            FieldPositions positions = new FieldPositions(document, context);
            RawDocument result = document;
            for (Stage stage : stages) {
                result = positions.after(stage, applyToOne(List.of(stage), result, context));
            }
            return result;
        }
        return new Pipeline(stages)
                .open(DocumentStream.of(List.of(document)), context)
                .toList()
                .getFirst();
    }

    /**
     * Runs the pipeline.
     *
     * @param input the collection's documents; for a pipeline that begins with a stage of its own documents, those
     * @return a stream that closes the input when it is closed
     */
    @Override
    public DocumentStream open(DocumentStream input, RunContext context) {
        // The input may be a pipeline that already has rows, to which no slots can be added.
        DocumentStream stream = input instanceof RowStream && !stages.isEmpty() ? RowStream.decoding(input) : input;
        for (Step step : Step.of(stages)) {
            stream = step.open(stream, context);
        }
        return stream;
    }

    /**
     * What of a pipeline a query on the collection can do, with indexes.
     *
     * @param filter of all leading matches
     * @param sort of the sort behind them, or natural
     * @param limit of the limit behind those; 0 for none
     * @param rest what is left to run
     * @param told what it needs to know of the documents beside what is in them
     */
    public record Pushdown(Filter filter, SortPattern sort, long limit, Pipeline rest, Set<Metadata> told) {
        /** The only fields the rest looks at, if they are known and null counts as missing there. */
        public Optional<Set<FieldPath>> read() {
            return FieldsRead.of(rest.stages);
        }
    }

    /** What stages ask of documents beside what is in them. */
    public Set<Metadata> metadata() {
        Set<Metadata> all = EnumSet.noneOf(Metadata.class);
        stages.forEach(stage -> all.addAll(stage.metadata()));
        return all;
    }

    /** What stages ask of who finds the documents. */
    private Set<Metadata> metadataOfSource() {
        Set<Metadata> all = metadata();
        all.removeIf(Metadata::isOfStages);
        if (search().orElse(null) instanceof SearchQuery.ByText text
                && text.page().isEmpty()) {
            all.remove(Metadata.SEARCH_SEQUENCE_TOKEN); // Asking a shard for tokens would make it sort the search.
        }
        return all;
    }

    /** The same on a collection with these indexes: a {@code $geoNear} that names no field means that of one of them. */
    public Pushdown pushdown(List<IndexDefinition> indexes) {
        if (stages.isEmpty() || !(stages.getFirst() instanceof Stage.GeoNear near)) {
            return pushdown();
        }
        List<Stage> resolved = new ArrayList<>(stages);
        resolved.set(0, GeoNearParser.resolved(near, indexes));
        return new Pipeline(resolved).pushdown();
    }

    /** Like {@link #pushdown(List)} for a time series, on which {@code $geoNear} needs a {@code key} but no index. */
    public Pushdown pushdownOnTimeSeries(List<IndexDefinition> indexes) {
        if (stages.isEmpty()
                || !(stages.getFirst() instanceof Stage.GeoNear near)
                || GeoNearParser.hasIndex(near, indexes)) {
            return pushdown(indexes);
        }
        FieldPath key = near.key()
                .orElseThrow(() -> ErrorCode.location(
                        5892921, "Must specify 'key' option for $geoNear on a time-series collection"));
        Filter inRange = new Filter.Field(key, new ValueTest.IsNear(near.near(), near.source()));
        Stage.Sort nearest =
                new Stage.Sort(new SortPattern(List.of(new SortPattern.Part(near.distanceField(), false))), 0);
        List<Stage> later = stages.subList(1, stages.size());
        List<Stage> rest = new ArrayList<>(
                List.of(new Stage.Match(inRange, FilterPrinter.print(inRange)), near, withLimit(nearest, later)));
        rest.addAll(later);
        return new Pushdown(near.query(), SortPattern.NATURAL, 0, new Pipeline(rest), metadataOfSource());
    }

    private Pushdown pushdown(Stage.GeoNear near) {
        Filter filter = near.key()
                .<Filter>map(path -> new Filter.And(List.of(
                        new Filter.Field(path, new ValueTest.IsNear(near.near(), near.source())), near.query())))
                .orElse(near.query());
        long limit = stages.size() > 1 && stages.get(1) instanceof Stage.Limit(var count) ? count : 0;
        return new Pushdown(filter, SortPattern.NATURAL, limit, this, metadataOfSource());
    }

    /** Takes the leading matches, a sort behind them and a limit behind that out of the pipeline. */
    public Pushdown pushdown() {
        if (search().isPresent()) {
            Filter routing = SearchPipelines.routingFilter(search().get(), stages.subList(1, stages.size()));
            return new Pushdown(routing, SortPattern.NATURAL, 0, this, metadataOfSource());
        }
        if (!stages.isEmpty() && stages.getFirst() instanceof Stage.GeoNear near) {
            return pushdown(near);
        }
        List<Filter> filters = new ArrayList<>();
        int at = 0;
        while (at < stages.size() && stages.get(at) instanceof Stage.Match match) {
            filters.add(match.filter());
            at++;
        }
        SortPattern sort = SortPattern.NATURAL;
        long limit = 0;
        if (at < stages.size() && stages.get(at) instanceof Stage.Sort(var by, var first)) {
            sort = by;
            limit = first;
            at++;
        }
        if (at < stages.size() && stages.get(at) instanceof Stage.Limit(var count)) {
            limit = limit == 0 ? count : Math.min(limit, count);
            at++;
        }
        Filter filter = filters.size() == 1 ? filters.getFirst() : new Filter.And(filters);
        Pipeline rest = new Pipeline(stages.subList(at, stages.size()));
        return new Pushdown(filter, sort, limit, rest, metadataOfSource());
    }

    /**
     * A pipeline in two halves: each shard runs the first, and the second runs on all their documents together, in
     * any order.
     *
     * @param mergeOrder the order each shard's documents come in, where the second half begins with a sort by it: who
     *     merges by it may leave that sort out
     */
    public record Split(Pipeline shards, Pipeline router, Optional<SortPattern> mergeOrder) {
        /** The second half for who has merged the shards' documents by {@link #mergeOrder}. */
        public Pipeline routerAfterMerge() {
            if (mergeOrder.isEmpty()) {
                return router;
            }
            List<Stage> stages = new ArrayList<>(router.stages);
            Stage.Sort sort = (Stage.Sort) stages.removeFirst();
            if (sort.limit() > 0) {
                stages.addFirst(new Stage.Limit(sort.limit()));
            }
            return new Pipeline(stages);
        }
    }

    /** Cuts the pipeline at the first stage that must see the documents of all shards together. */
    public Split split() {
        Split split = cut();
        Set<Metadata> sent = metadataOfSource();
        if (sent.isEmpty()) {
            return split;
        }
        List<Stage> head = new ArrayList<>(split.shards.stages);
        head.add(new Stage.Tell(sent, false));
        List<Stage> tail = new ArrayList<>(split.router.stages);
        boolean merges = split.mergeOrder.isPresent() || (!tail.isEmpty() && tail.getFirst() instanceof Stage.Sample);
        tail.add(merges ? 1 : 0, new Stage.Tell(sent, true));
        return new Split(new Pipeline(head), new Pipeline(tail), split.mergeOrder);
    }

    private Split cut() {
        for (int cut = 0; cut < stages.size(); cut++) {
            List<Stage> head = new ArrayList<>(stages.subList(0, cut));
            List<Stage> tail = new ArrayList<>(stages.subList(cut + 1, stages.size()));
            switch (stages.get(cut)) {
                case Stage.Match _,
                        Stage.Project _,
                        Stage.Unwind _,
                        Stage.Redact _,
                        Stage.ReplaceRoot _,
                        Stage.SortKeys _,
                        Stage.Untold _,
                        Stage.FromOutside _,
                        Stage.Documents _ -> {} // each shard can do this alone; look further
                case Stage.Sort sort -> {
                    Stage.Sort all = sort.limit() == 0 ? withLimit(sort, tail) : sort;
                    head.add(all);
                    tail.addFirst(all); // sorted streams are merged
                    return new Split(new Pipeline(head), new Pipeline(tail), Optional.of(sort.by()));
                }
                case Stage.GeoNear near -> {
                    head.add(near);
                    Stage.Sort nearest = new Stage.Sort(
                            new SortPattern(List.of(new SortPattern.Part(near.distanceField(), false))), 0);
                    tail.addFirst(nearest);
                    return new Split(withLimit(head, tail), new Pipeline(tail), Optional.of(nearest.by()));
                }
                case Stage.Search search -> {
                    return SearchPipelines.split(search, tail);
                }
                case Stage.Limit limit -> {
                    head.add(limit); // n of each are enough for n of all
                    tail.addFirst(limit);
                    return split(head, tail);
                }
                case Stage.Skip skip -> {
                    if (!tail.isEmpty() && tail.getFirst() instanceof Stage.Limit(var count)) {
                        head.add(new Stage.Limit(skip.count() + count < 0 ? Long.MAX_VALUE : skip.count() + count));
                    }
                    tail.addFirst(skip);
                    return split(head, tail);
                }
                case Stage.Group group -> {
                    head.add(group.as(Stage.Group.Part.PARTIAL));
                    tail.addFirst(group.as(Stage.Group.Part.COMBINE));
                    return split(head, tail);
                }
                case Stage.BucketAuto _,
                        Stage.WindowFields _,
                        Stage.Densify _,
                        Stage.Facet _,
                        Stage.Fill _,
                        Stage.Fusion _,
                        Stage.GraphLookup _,
                        Stage.Merge _,
                        Stage.Out _,
                        Stage.Lookup _,
                        Stage.Tell _,
                        Stage.UnionWith _ -> {
                    return split(stages.subList(0, cut), stages.subList(cut, stages.size()));
                }
                case Stage.Sample sample -> {
                    head.add(sample.as(Stage.Group.Part.PARTIAL));
                    tail.addFirst(sample.as(Stage.Group.Part.COMBINE));
                    return split(head, tail);
                }
            }
        }
        return split(stages, List.of());
    }

    private static Split split(List<Stage> head, List<Stage> tail) {
        return new Split(new Pipeline(head), new Pipeline(tail), Optional.empty());
    }

    /** The nearest of each shard are enough for the nearest of all. */
    private static Pipeline withLimit(List<Stage> head, List<Stage> tail) {
        if (tail.size() > 1 && tail.get(1) instanceof Stage.Limit limit) {
            head.add(limit);
        }
        return new Pipeline(head);
    }

    /** A sort needs no more documents than a limit right behind it, or behind a skip, lets through. */
    static Stage.Sort withLimit(Stage.Sort sort, List<Stage> tail) {
        long skipped = 0;
        for (Stage stage : tail) {
            if (stage instanceof Stage.Skip(var count)) {
                skipped += count;
            } else if (stage instanceof Stage.Limit(var count) && skipped + count > 0) {
                return new Stage.Sort(sort.by(), skipped + count);
            } else {
                return sort;
            }
        }
        return sort;
    }

    /** Whether a stage reads another collection. */
    @Override
    public boolean readsOthers() {
        return stages.stream().anyMatch(Stage::readsOthers);
    }

    /** The other collections that stages name, those within their own pipelines too. */
    public static Set<String> collectionsNamed(List<RawDocument> stages) {
        Set<String> names = new TreeSet<>();
        stages.forEach(stage -> ForeignNames.collect(stage.toBson(), names));
        return names;
    }

    /** The same of a pipeline that is not read yet, and may be none. */
    public static boolean bringsDocuments(List<RawDocument> stages) {
        return !stages.isEmpty()
                && OWN_DOCUMENTS.contains(String.valueOf(stages.getFirst().firstName()));
    }

    /** Whether unparsed stages mention, at any depth, a stage that reports on a server, such as {@code $collStats}. */
    public static boolean nestsServerState(List<RawDocument> stages) {
        for (RawDocument document : stages) {
            for (RawCursor field = document.cursor(); field.next(); ) {
                if ((OWN_DOCUMENTS.contains(field.name()) && !field.nameEquals("$documents"))
                        || ((field.isDocument() || field.isArray()) && nestsServerState(List.of(field.document())))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether a pipeline that is not read yet ends with a stage that writes. */
    public static boolean endsByWriting(List<RawDocument> stages) {
        String last = stages.isEmpty() ? "" : String.valueOf(stages.getLast().firstName());
        return last.equals("$out") || last.equals("$merge");
    }

    /** Whether the first stage brings documents of its own, so that no collection is read. */
    public boolean hasOwnDocuments() {
        return !stages.isEmpty()
                && (stages.getFirst() instanceof Stage.Documents || stages.getFirst() instanceof Stage.FromOutside);
    }
}
