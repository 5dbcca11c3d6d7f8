package io.ostraka.query.plan;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.AnyQuery;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.DistinctValues;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.MemorySource;
import io.ostraka.query.execute.Row;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlanTest {
    private static final List<String> KEYS = List.of(
            "{a: 1}",
            "{a: -1, b: 1}",
            "{'a.b': 1}",
            "{b: 1, a: -1, c: 1}",
            "{c: 'hashed'}",
            "{b: -1}",
            "{a: 1, 'a.b': 1}",
            "{'a.0': 1, b: 1}",
            "{c: -1, 'a.b.c': 1, 'a.c': 1}",
            "{b: 1, c: 'hashed', a: 1}",
            "{'a.b': 1, 'a.c': -1}",
            "{a: 1, 'b.a': 1}",
            "{'$**': 1}",
            "{'a.$**': -1}",
            "{b: -1, 'a.$**': 1, c: 1}");
    private static final List<String> OPTIONS = List.of(
            "{}",
            "{}",
            "{sparse: true}",
            "{partialFilterExpression: {b: {$gt: 1}}}",
            "{hidden: true}",
            "{partialFilterExpression: {a: {$exists: true}}}",
            "{partialFilterExpression: {$or: [{'a.b': {$lte: 3}}, {c: {$in: [null, 1, 2, 'a']}}]}}");

    private static IndexDefinition index(String key) {
        return IndexDefinition.parse(RawDocument.of(
                new BsonDocument("key", BsonDocument.parse(key)).append("name", new org.bson.BsonString(key))));
    }

    private static IndexDefinition anyIndex(AnyQuery any) {
        BsonDocument spec = index(any.one(KEYS)).toDocument().toBson();
        spec.putAll(BsonDocument.parse(any.one(OPTIONS)));
        if (spec.getDocument("key").containsKey("$**")) {
            spec.putAll(BsonDocument.parse(any.one(List.of(
                    "{}", "{wildcardProjection: {'a.b': 1, _id: 1}}", "{wildcardProjection: {'a.b': 0, c: 0}}"))));
        }
        if (spec.getDocument("key").keySet().stream().anyMatch(name -> name.endsWith("$**"))) {
            spec.remove("sparse");
        }
        return IndexDefinition.parse(RawDocument.of(spec));
    }

    private static List<RawDocument> run(PlanNode plan, MemorySource source) {
        return run(plan, source, CONTEXT);
    }

    private static List<RawDocument> run(PlanNode plan, MemorySource source, RunContext context) {
        List<RawDocument> documents = new ArrayList<>();
        try (Execution execution = Execution.open(plan, source, context)) {
            for (Row row = execution.next(); row != null; row = execution.next()) {
                documents.add(row.document());
            }
        }
        return documents;
    }

    /** A document whose arrays an index of the pattern cannot hold is left out. */
    private static boolean indexable(RawDocument document, IndexDefinition index) {
        try {
            return io.ostraka.query.index.IndexKeys.of(index, CONTEXT)
                            .of(document)
                            .keys()
                    != null;
        } catch (io.ostraka.core.error.CommandException e) {
            return false;
        }
    }

    @Property(tries = 20_000)
    void indexesAnswerAsAScanDoes(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<IndexDefinition> indexes = new ArrayList<>(List.of(IndexDefinition.ID));
        for (int i = any.random().nextInt(3); i >= 0; i--) {
            indexes.add(anyIndex(any));
        }
        List<RawDocument> documents = new ArrayList<>(any.documents(12));
        documents.removeIf(document -> indexes.stream().anyMatch(index -> !indexable(document, index)));
        BsonDocument text = any.filterWithExpression(2);
        if (any.random().nextInt(4) == 0) {
            text.put("b", BsonDocument.parse("{$gt: 1}"));
        }
        Filter filter = FilterParser.parse(text);
        SortPattern sort = SortPattern.parse(RawDocument.of(any.sort()));
        MemorySource source = new MemorySource(documents, indexes);
        FindQuery query = FindQuery.of(filter).sorted(sort);

        DocumentTest test = FilterCompiler.compile(filter, CONTEXT);
        List<RawDocument> expected = documents.stream().filter(test::test).toList();
        for (PlanNode plan : Planner.candidates(query, source.indexes(), Optional.empty(), QueryLimits.DEFAULT)) {
            List<RawDocument> found = run(plan, source);
            assertThat(found)
                    .as(() -> text + "\n" + PlanPrinter.tree(plan))
                    .containsExactlyInAnyOrderElementsOf(expected);
            assertThat(found.stream().map(sort::keyOf).toList())
                    .as(() -> sort + "\n" + PlanPrinter.tree(plan))
                    .isSorted();
        }

        PlanNode count =
                Planner.plan(FindQuery.of(filter).counting(), source.indexes(), Optional.empty(), QueryLimits.DEFAULT);
        try (Execution execution = Execution.open(count, source, CONTEXT)) {
            assertThat(execution.count()).as(PlanPrinter.tree(count)).isEqualTo(expected.size());
        }
    }

    /** With few documents, some fields of an index have arrays and others have none. */
    @Property(tries = 10_000)
    void keysStandForDocumentsOnlyWhereTheyHaveNoArrays(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        IndexDefinition index = anyIndex(any);
        List<RawDocument> documents = new ArrayList<>(any.documents(4));
        documents.removeIf(document -> !indexable(document, index));
        MemorySource source = new MemorySource(documents, List.of(index));
        FieldPath path = FieldPath.of(any.path());
        Filter filter = FilterParser.parse(any.one(List.of(
                any.filter(0),
                new BsonDocument(any.path(), BsonDocument.parse("{$ne: null}")),
                new BsonDocument(path.text(), new BsonDocument("$gte", any.scalar())))));
        List<RawDocument> expected = documents.stream()
                .filter(FilterCompiler.compile(filter, CONTEXT)::test)
                .toList();
        SortPattern sort = SortPattern.parse(RawDocument.of(any.sort()));
        FindQuery query = FindQuery.of(filter);
        for (PlanNode plan : Planner.candidates(
                query.sorted(sort).reading(Optional.of(Set.of(path))),
                source.indexes(),
                Optional.empty(),
                QueryLimits.DEFAULT)) {
            SortPattern value = new SortPattern(List.of(new SortPattern.Part(path, false)));
            assertThat(run(plan, source).stream().map(value::keyOf))
                    .as(() -> documents + "\n" + PlanPrinter.tree(plan))
                    .containsExactlyInAnyOrderElementsOf(
                            expected.stream().map(value::keyOf).toList());
        }
        for (PlanNode plan : Planner.candidates(
                query.sorted(sort).limited(2), source.indexes(), Optional.empty(), QueryLimits.DEFAULT)) {
            assertThat(run(plan, source).stream().map(sort::keyOf))
                    .as(() -> documents + "\n" + PlanPrinter.tree(plan))
                    .isEqualTo(
                            expected.stream().map(sort::keyOf).sorted().limit(2).toList());
        }
        Planner.distinct(query, path, source.indexes(), Optional.empty(), QueryLimits.DEFAULT)
                .ifPresent(plan -> assertThat(distinct(run(plan, source), path))
                        .as(() -> documents + "\n" + PlanPrinter.tree(plan))
                        .isEqualTo(distinct(expected, path)));
    }

    private static KeyString distinct(List<RawDocument> documents, FieldPath path) {
        try (DistinctValues values = new DistinctValues(path, CONTEXT)) {
            documents.forEach(values::add);
            return KeyString.of(values.reply().toBson());
        }
    }

    private static final List<Collation> COLLATIONS = List.of(
            Collation.SIMPLE,
            Collation.parse(BsonDocument.parse("{locale: 'en', strength: 1}")),
            Collation.parse(BsonDocument.parse("{locale: 'en', strength: 2, caseFirst: 'upper'}")),
            Collation.parse(BsonDocument.parse("{locale: 'de', caseLevel: true, strength: 1}")));

    @Test
    void aComparisonWithADocumentBoundsTheScan() {
        for (String key : List.of("{a: 1}", "{a: -1, b: 1}")) {
            Filter filter = FilterParser.parse(BsonDocument.parse("{a: {$gt: {day: 15, n: 1500}, $lte: {day: 16}}}"));
            assertThat(IndexBounds.of(index(key), filter, 0, 1)
                            .fields()
                            .getFirst()
                            .list())
                    .containsExactly(new Interval(
                            BsonDocument.parse("{day: 15, n: 1500}"), false, BsonDocument.parse("{day: 16}"), true));
        }
    }

    @Property(tries = 2_000)
    void comparisonsWithDocumentsAnswerAsAScanDoes(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        IndexDefinition index = index(any.one(List.of("{a: 1}", "{a: -1, b: 1}", "{a: 'hashed'}")))
                .withCollation(any.one(COLLATIONS));
        List<RawDocument> documents = new ArrayList<>();
        boolean arrays = any.random().nextBoolean();
        for (int i = 0; i < 20; i++) {
            BsonValue value = arrays && i % 4 == 0 ? any.value(2) : any.fields(i % 2);
            documents.add(RawDocument.of(new BsonDocument("_id", new BsonInt32(i)).append("a", value)));
        }
        documents.removeIf(document -> !indexable(document, index));
        BsonDocument range = new BsonDocument();
        for (int i = any.random().nextInt(2); i >= 0; i--) {
            BsonValue stored = any.one(documents).get("a");
            range.put(
                    any.one(List.of("$gt", "$gte", "$lt", "$lte")),
                    stored.isDocument() && any.random().nextBoolean() ? stored : any.fields(1));
        }
        Filter filter = FilterParser.parse(
                new BsonDocument("a", any.one(List.of(range, range, new BsonDocument("$not", range)))));
        Collation collation = any.one(COLLATIONS);
        RunContext context = CONTEXT.with(collation);
        MemorySource source = new MemorySource(documents, List.of(IndexDefinition.ID, index));
        FindQuery query = FindQuery.of(filter).collated(collation).hinted(index.keyPattern());

        PlanNode plan = Planner.plan(query, source.indexes(), Optional.empty(), QueryLimits.DEFAULT);
        assertThat(run(plan, source, context))
                .as(() -> filter + "\n" + PlanPrinter.tree(plan))
                .containsExactlyInAnyOrderElementsOf(documents.stream()
                        .filter(FilterCompiler.compile(filter, context)::test)
                        .toList());
    }

    @Property(tries = 10_000)
    void indexesOfAnyCollationAnswerAsAScanDoes(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<IndexDefinition> indexes = new ArrayList<>(List.of(IndexDefinition.ID.withCollation(any.one(COLLATIONS))));
        for (int i = any.random().nextInt(3); i >= 0; i--) {
            indexes.add(anyIndex(any).withCollation(any.one(COLLATIONS)));
        }
        List<RawDocument> documents = new ArrayList<>(any.documents(12));
        documents.removeIf(document -> indexes.stream().anyMatch(index -> !indexable(document, index)));
        Collation collation = any.one(COLLATIONS);
        RunContext context = CONTEXT.with(collation);
        Filter filter = FilterParser.parse(any.filterWithExpression(2));
        SortPattern sort = SortPattern.parse(RawDocument.of(any.sort()));
        MemorySource source = new MemorySource(documents, indexes);
        FindQuery query = FindQuery.of(filter).sorted(sort).collated(collation);
        List<RawDocument> expected = documents.stream()
                .filter(FilterCompiler.compile(filter, context)::test)
                .toList();
        for (Optional<RawDocument> hint : List.of(
                Optional.<RawDocument>empty(),
                Optional.of(RawDocument.of(new BsonDocument(
                        "", new org.bson.BsonString(any.one(indexes).name())))))) {
            FindQuery hinted = hint.map(query::hinted).orElse(query);
            PlanNode plan;
            try {
                plan = Planner.plan(hinted, source.indexes(), Optional.empty(), QueryLimits.DEFAULT);
            } catch (io.ostraka.core.error.CommandException hidden) {
                continue;
            }
            for (PlanNode other : Planner.candidates(query, source.indexes(), Optional.empty(), QueryLimits.DEFAULT)) {
                assertThat(run(other, source, context))
                        .as(() -> filter + "\n" + PlanPrinter.tree(other))
                        .containsExactlyInAnyOrderElementsOf(expected);
            }
            List<RawDocument> found = run(plan, source, context);
            boolean complete = hint.isEmpty()
                    || indexes.stream()
                            .filter(index ->
                                    index.name().equals(hint.get().find("").string()))
                            .allMatch(IndexDefinition::isComplete);
            if (complete) {
                assertThat(found).as(PlanPrinter.tree(plan)).containsExactlyInAnyOrderElementsOf(expected);
            }
            List<KeyString> keys = found.stream()
                    .map(document -> sort.keyOf(document, collation))
                    .toList();
            assertThat(keys).as(PlanPrinter.tree(plan)).isSorted();
        }
    }

    @Property(tries = 2_000)
    void leavesOutWhatIsNotOwned(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<IndexDefinition> indexes = List.of(IndexDefinition.ID, index("{b: 1, c: 1}"));
        List<RawDocument> documents = new ArrayList<>(any.documents(12));
        documents.removeIf(document -> !indexable(document, indexes.getLast()));
        Filter filter = FilterParser.parse(any.filter(1));
        List<IndexField> shardKey = IndexDefinition.fields(doc("{b: 1}"));
        java.util.function.Predicate<RawDocument> owned =
                document -> SortPattern.parse(doc("{b: 1}")).keyOf(document).hashCode() % 2 == 0;
        MemorySource source = new MemorySource(documents, indexes, owned);
        DocumentTest test = FilterCompiler.compile(filter, CONTEXT);
        long expected = documents.stream().filter(test::test).filter(owned).count();
        boolean arrays = source.indexes().getLast().multikey() != 0;
        PlanNode plan = Planner.plan(
                FindQuery.of(filter).counting(), source.indexes(), Optional.of(shardKey), QueryLimits.DEFAULT);
        try (Execution execution = Execution.open(plan, source, CONTEXT)) {
            // A shard key never has arrays.
            assertThat(arrays || execution.count() == expected)
                    .as(PlanPrinter.tree(plan))
                    .isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{_id: 5}|{}|EXPRESS_IXSCAN _id_ _id: [[5, 5]]",
                "{_id: {$gt: 5}}|{}|FETCH;  IXSCAN _id_ _id: [(5, inf.0]]",
                "{a: 1, b: {$lt: 2}}|{}|FETCH;  IXSCAN a_b a: [[1, 1]] b: [[-inf.0, 2)]",
                "{a: 1}|{b: -1}|FETCH;  IXSCAN backward a_b a: [[1, 1]] b: [[MinKey, MaxKey]]",
                "{a: {$in: [1, 2]}, b: 3}|{}|FETCH;  IXSCAN a_b a: [[1, 1], [2, 2]] b: [[3, 3]]",
                "{}|{a: 1}|FETCH;  IXSCAN a_b a: [[MinKey, MaxKey]] b: [[MinKey, MaxKey]]",
                "{}|{b: 1}|SORT {\"b\": 1};  COLLSCAN",
                "{z: 1}|{}|COLLSCAN {\"z\": {\"$eq\": 1}}",
                "{$or: [{a: 1}, {c: 2}]}|{}|FETCH;  OR;    IXSCAN a_b a: [[1, 1]] b: [[MinKey, MaxKey]];    IXSCAN c c: [[2, 2]]",
                "{a: 1, z: 2}|{}|FETCH {\"z\": {\"$eq\": 2}};  IXSCAN a_b a: [[1, 1]] b: [[MinKey, MaxKey]]",
                "{$expr: {$eq: ['$c', 5]}}|{}|FETCH {\"$expr\": {\"$eq\": [\"$c\", 5]}};  IXSCAN c c: [[5, 5]]",
                "{$expr: {$gt: [{$add: [1, 2]}, '$c']}}|{}|FETCH {\"$expr\": {\"$gt\": [{\"$add\": [1, 2]}, \"$c\"]}};  IXSCAN c c: [[MinKey, 3)]",
                "{a: /^ab/}|{}|FETCH;  IXSCAN a_b a: [[\"ab\", \"ac\"), [{\"$regularExpression\": {\"pattern\": \"^ab\", \"options\": \"\"}}, {\"$regularExpression\": {\"pattern\": \"^ab\", \"options\": \"\"}}]] b: [[MinKey, MaxKey]] {\"a\": {\"$regex\": \"^ab\"}}"
            })
    void choosesAsWritten(String filter, String sort, String tree) {
        List<PlannedIndex> indexes = List.of(
                new PlannedIndex(IndexDefinition.ID, 0),
                new PlannedIndex(named("a_b", "{a: 1, b: 1}"), 0),
                new PlannedIndex(named("c", "{c: 1}"), 0));
        PlanNode plan = Planner.plan(
                FindQuery.of(FilterParser.parse(doc(filter))).sorted(SortPattern.parse(doc(sort))),
                indexes,
                Optional.empty(),
                QueryLimits.DEFAULT);
        assertThat(PlanPrinter.tree(plan)).isEqualTo(tree.replace(";", "\n") + "\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{s: 1, $or: [{y: 1}, {c: 2}]}|false",
                "{s: {$gt: 1}, $or: [{s: {$gt: 0}, y: 1}, {c: 2}]}|false",
                "{s: {$gt: 1}, $or: [{s: 5, y: 1}, {c: 2}]}|true",
                "{y: 1, $or: [{s: {$exists: true}}, {c: 2}]}|true"
            })
    void noBranchOfAUnionRepeatsAScanOfTheOuterConditions(String filter, boolean hasUnion) {
        List<PlannedIndex> indexes = List.of(
                new PlannedIndex(named("s", "{s: 1}, sparse: true"), 0), new PlannedIndex(named("c", "{c: 1}"), 0));
        List<PlanNode> plans = Planner.candidates(
                FindQuery.of(FilterParser.parse(doc(filter))), indexes, Optional.empty(), QueryLimits.DEFAULT);
        assertThat(plans.stream()
                        .flatMap(plan -> PlanPrinter.tree(plan).lines())
                        .anyMatch(line -> line.strip().equals("OR")))
                .isEqualTo(hasUnion);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{a: 1}|{}|FETCH;  IXSCAN all $_path: [[\"a\", \"a\"]] a: [[1, 1]]",
                "{a: {$gt: 1}}|{a: -1}|FETCH;  IXSCAN backward all $_path: [[\"a\", \"a\"]] a: [(1, inf.0]]",
                "{'a.b': {$exists: true}}|{}|FETCH {\"a.b\": {\"$exists\": true}};  IXSCAN all $_path: [[\"a.b\", \"a.b\"], [\"a.b.\", \"a.b/\")] a.b: [[MinKey, MaxKey]]",
                "{x: 1, 'd.e': 2}|{}|FETCH;  IXSCAN x_d x: [[1, 1]] $_path: [[\"d.e\", \"d.e\"]] d.e: [[2, 2]]",
                "{x: 1}|{}|FETCH;  IXSCAN x_d x: [[1, 1]] $_path: [[MinKey, MaxKey]] d.$**: [[MinKey, MaxKey]]",
                "{a: null}|{}|COLLSCAN {\"a\": {\"$eq\": null}}",
                "{a: {b: 1}}|{}|COLLSCAN {\"a\": {\"$eq\": {\"b\": 1}}}",
                "{a: {$ne: 1}}|{}|COLLSCAN {\"a\": {\"$not\": {\"$eq\": 1}}}"
            })
    void choosesWildcardsAsWritten(String filter, String sort, String tree) {
        List<PlannedIndex> indexes = List.of(
                new PlannedIndex(IndexDefinition.ID, 0),
                new PlannedIndex(named("all", "{'$**': 1}, wildcardProjection: {x: 0}"), 0),
                new PlannedIndex(named("x_d", "{x: 1, 'd.$**': 1}"), 0));
        PlanNode plan = Planner.plan(
                FindQuery.of(FilterParser.parse(doc(filter))).sorted(SortPattern.parse(doc(sort))),
                indexes,
                Optional.empty(),
                QueryLimits.DEFAULT);
        assertThat(PlanPrinter.tree(plan)).isEqualTo(tree.replace(";", "\n") + "\n");
    }

    /** An array at one path says nothing of the others: both ends of a range bound their scans. */
    @Test
    void wildcardsKnowWhichPathsHaveArrays() {
        MemorySource source = new MemorySource(
                io.ostraka.query.TestRun.docs("[{_id: 1, a: [1, 9], b: {c: 5}}, {_id: 2, a: 3, b: {c: 6}}]"),
                List.of(IndexDefinition.ID, named("all", "{'$**': 1}")));
        for (String[] each : new String[][] {{"b.c", "(4, 7)"}, {"a", "(4, inf.0]"}}) {
            PlanNode plan = Planner.plan(
                    FindQuery.of(FilterParser.parse(doc("{'" + each[0] + "': {$gt: 4, $lt: 7}}"))),
                    source.indexes(),
                    Optional.empty(),
                    QueryLimits.DEFAULT);
            assertThat(PlanPrinter.tree(plan)).contains(each[0] + ": [" + each[1] + "]");
        }
    }

    @Property(tries = 5_000)
    void distinctByAnIndexAnswersAsAScanDoes(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<IndexDefinition> indexes =
                List.of(IndexDefinition.ID, index(any.one(List.of("{a: 1}", "{a: -1, b: 1}", "{a: 1, c: 1}"))));
        List<RawDocument> documents = new ArrayList<>(any.documents(12));
        documents.removeIf(
                document -> document.find("a") != null && document.find("a").isArray());
        documents.removeIf(document -> indexes.stream().anyMatch(index -> !indexable(document, index)));
        BsonDocument text = new BsonDocument();
        if (any.random().nextBoolean()) {
            text.put("a", new BsonDocument(any.one(List.of("$gt", "$lte", "$eq")), any.scalar()));
        }
        Filter filter = FilterParser.parse(text);
        MemorySource source = new MemorySource(documents, indexes);
        Optional<PlanNode> plan = Planner.distinct(
                FindQuery.of(filter), FieldPath.of("a"), source.indexes(), Optional.empty(), QueryLimits.DEFAULT);
        if (plan.isEmpty()) {
            return;
        }
        DistinctValues found = new DistinctValues(FieldPath.of("a"), CONTEXT);
        run(plan.get(), source).forEach(found::add);
        DistinctValues expected = new DistinctValues(FieldPath.of("a"), CONTEXT);
        DocumentTest test = FilterCompiler.compile(filter, CONTEXT);
        documents.stream().filter(test::test).forEach(expected::add);
        assertThat(found.reply().get("values").asArray().stream()
                        .map(KeyString::of)
                        .toList())
                .as(PlanPrinter.tree(plan.get()))
                .isEqualTo(expected.reply().get("values").asArray().stream()
                        .map(KeyString::of)
                        .toList());
    }

    private static IndexDefinition named(String name, String key) {
        return IndexDefinition.parse(doc("{key: " + key + ", name: '" + name + "'}"));
    }

    @Test
    void readsNoDocumentWhereTheIndexHoldsAll() {
        IndexDefinition index = named("a_b", "{a: 1, b: 1}");
        MemorySource source = new MemorySource(
                io.ostraka.query.TestRun.docs("[{_id: 1, a: 1, b: 2.5}, {_id: 2, a: 1, b: 'x'}, {_id: 3, a: 2}]"),
                List.of(index));
        PlanNode plan = Planner.plan(
                FindQuery.of(FilterParser.parse(doc("{a: 1}"))).projected(Projection.parseFind(doc("{_id: 0, b: 1}"))),
                source.indexes(),
                Optional.empty(),
                QueryLimits.DEFAULT);
        try (Execution execution = Execution.open(plan, source, CONTEXT)) {
            assertThat(execution.documents().toList()).containsExactly(doc("{b: 2.5}"), doc("{b: 'x'}"));
            BsonDocument stats = execution.counters().executionStats(0);
            assertThat(stats.getInt32("totalDocsExamined").getValue()).isZero();
            assertThat(stats.getInt32("totalKeysExamined").getValue()).isEqualTo(2);
            assertThat(stats.getDocument("executionStages").getString("stage").getValue())
                    .isEqualTo("PROJECTION_COVERED");
        }
    }

    @Test
    void aGroupOfWhatTheIndexHoldsReadsNoDocument() {
        String sum = "{$group: {_id: '$b', s: {$sum: '$a'}}}";
        assertThat(stages(sum)).containsExactly("IXSCAN");
        assertThat(stages("{$group: {_id: 1, n: {$sum: 1}}}")).containsExactly("IXSCAN");
        assertThat(stages("{$group: {_id: '$c'}}")).containsExactly("FETCH", "IXSCAN");
        assertThat(stages("{$group: {_id: '$b.c'}}")).containsExactly("FETCH", "IXSCAN");
        assertThat(stages("{$group: {_id: {b: '$b'}}}")).containsExactly("FETCH", "IXSCAN");
        assertThat(stages("{$group: {_id: null, all: {$push: '$b'}}}")).containsExactly("FETCH", "IXSCAN");
        assertThat(stages("{$set: {c: 1}}, " + sum)).containsExactly("FETCH", "IXSCAN");
    }

    /** Of the plan for {@code {a: 1}} with an index on a and b, where this is done with what is found. */
    private static List<String> stages(String pipeline) {
        MemorySource source = new MemorySource(List.of(), List.of(named("a_b", "{a: 1, b: 1}")));
        Pipeline.Pushdown pushdown = Pipeline.parse(
                        io.ostraka.query.TestRun.docs("[{$match: {a: 1}}, " + pipeline + "]"), Variables.NONE)
                .pushdown();
        PlanNode plan = Planner.plan(
                FindQuery.of(pushdown.filter()).reading(pushdown.read()),
                source.indexes(),
                Optional.empty(),
                QueryLimits.DEFAULT);
        List<String> stages = new ArrayList<>();
        for (PlanNode node = plan;
                node != null;
                node = node.children().stream().findFirst().orElse(null)) {
            stages.add(PlanPrinter.explain(node).getString("stage").getValue());
        }
        return stages;
    }
}
