package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what queries examine, by the profiler, and that a collection scan gives the same answers. */
class PlannerTest {
    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static MongoDatabase database;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
        try (MongoClient router = MongoClients.create(cluster.connectionString())) {
            String host = router.getDatabase("config")
                    .getCollection("shards")
                    .find()
                    .first()
                    .getString("host");
            client = MongoClients.create(
                    "mongodb://" + host.replaceFirst(".*/", "") + "/?appName=directShardOperations");
        }
        database = client.getDatabase("plans");
        insert(
                "c",
                1_500,
                i -> "a: " + i + ", e: 'e" + i + "', g: " + i % 3 + ", st: '" + (i % 100 == 0 ? "open" : "done")
                        + "', o: {p: " + i + "}, items: [{v: " + i + "}], tags: ['common', 't" + i + "']");
        run("{create: 'series', timeseries: {timeField: 't', metaField: 'm'}}");
        for (String name : List.of("series", "plain")) {
            insert(
                    name,
                    12_500,
                    i -> "t: {$date: " + 1_000L * i + "}, m: {host: " + i % 10 + "}, v: "
                            + (i == 5_000 ? "[-1, 99999]" : Integer.toString(i)) + (i == 9_000 ? "" : ", w: 1"));
        }
        run("{compact: 'series'}");
        run("{profile: 2}");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static void insert(String name, int count, IntFunction<String> fields) {
        database.getCollection(name)
                .insertMany(IntStream.range(0, count)
                        .mapToObj(i -> Document.parse("{_id: " + i + ", " + fields.apply(i) + "}"))
                        .toList());
    }

    private static Document run(String command) {
        return database.runCommand(Document.parse(command));
    }

    private static void index(String name, String spec) {
        run("{createIndexes: '" + name + "', indexes: [{name: 'i" + spec.hashCode() + "', key: " + spec + "}]}");
    }

    private static List<Document> aggregate(String name, String stages, String options) {
        return run("{aggregate: '" + name + "', cursor: {batchSize: 20000}, pipeline: [" + stages + "]" + options + "}")
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
    }

    private static long examined() {
        Document entry = database.getCollection("system.profile")
                .find()
                .sort(new Document("$natural", -1))
                .first();
        return entry.get("keysExamined", Number.class).longValue()
                + entry.get("docsExamined", Number.class).longValue();
    }

    private static void check(String name, String stages, int limit) {
        List<Document> found = aggregate(name, stages, "");
        assertThat(examined()).isLessThanOrEqualTo(limit);
        assertThat(found)
                .containsExactlyInAnyOrderElementsOf(
                        aggregate(name, "{$replaceWith: {$mergeObjects: ['$$ROOT']}}, " + stages, ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {e: 1}, partialFilterExpression: {e: {$exists: true}} | {$match: {e: 'e7'}} | 2
            {a: 1}, partialFilterExpression: {a: {$gt: 100}} | {$match: {a: 700}} | 2
            {y: 1}, sparse: true | {$match: {y: {$exists: true}}} | 0
            {g: 1, a: 1} | {$match: {g: {$gte: 0}, a: 7}} | 20
            {g: -1, a: -1} | {$match: {a: {$in: [7, 900]}}} | 20
            {g: 1, a: 1} | {$match: {a: {$gt: 6, $lt: 12}}}, {$sort: {g: -1, a: -1}} | 30
            {g: 1, st: 1, a: 1} | {$match: {g: 1, a: 7}} | 20
            {g: 1, e: 1} | {$match: {g: 1, e: /777$/}} | 502
            {'items.v': 1} | {$match: {items: {$elemMatch: {v: {$gt: 700, $lt: 705}}}}} | 8
            {tags: 1, a: 1} | {$match: {tags: {$all: ['common', 't9']}}} | 2
            {g: 1, a: 1}; {g: 1, e: 1} | {$match: {g: 1, $or: [{a: 7}, {e: 'e4'}]}} | 4
            {a: 1}; {e: 1} | {$match: {$or: [{a: 7}, {$or: [{e: 'e1'}, {a: 9}]}]}} | 6
            {st: 1} | {$match: {st: {$nin: ['done', null]}}} | 30
            {'o.p': 1} | {$match: {o: {p: 7}}} | 2
            {g: 1, a: 1} | {$group: {_id: '$g'}} | 12
            {a: 1} | {$redact: '$$KEEP'}, {$match: {a: 7}} | 2
            {a: 1} | {$redact: {$cond: [{$eq: ['$g', 1]}, '$$PRUNE', '$$DESCEND']}}, {$match: {a: {$in: [7, 8]}, y: null}} | 6
            {a: 1} | {$sort: {e: 1}}, {$sort: {a: 1}}, {$limit: 3} | 6
            {a: 1} | {$skip: 0}, {$match: {a: 7}} | 2
            {a: 1} | {$group: {_id: {x: '$a'}, n: {$sum: 1}}}, {$match: {'_id.x': 7}} | 2
            {g: 1, a: 1} | {$group: {_id: {k: '$g'}}} | 12
            {g: 1, a: 1} | {$sort: {g: 1, a: 1}}, {$group: {_id: {k: '$g'}, t: {$last: '$e'}}} | 12
            {g: 1, a: 1} | {$group: {_id: '$g', t: {$top: {sortBy: {g: 1, a: 1}, output: '$e'}}}} | 12
            {g: 1, a: 1} | {$group: {_id: '$g', t: {$bottom: {sortBy: {g: 1, a: 1}, output: '$e'}}}} | 12
            {g: 1, a: -1} | {$match: {g: {$gte: 1}}}, {$group: {_id: '$g', t: {$top: {sortBy: {a: 1}, output: '$e'}}}} | 12
            {g: 1, a: 1} | {$sort: {e: 1}}, {$group: {_id: '$g', t: {$top: {sortBy: {a: -1}, output: '$e'}}}} | 12
            {g: 1, tags: 1} | {$group: {_id: '$g', t: {$top: {sortBy: {tags: -1}, output: '$e'}}}} | 1500
            {'o.p': 1} | {$set: {'o.y': 1}}, {$match: {'o.p': 7}} | 2
            {a: 1} | {$unionWith: 'c'}, {$match: {a: 7}} | 4
            {a: 1} | {$setWindowFields: {sortBy: {a: 1}, output: {r: {$rank: {}}}}}, {$limit: 3} | 6
            {g: 1, a: -1} | {$match: {g: {$in: [0, 1, 2]}}}, {$sort: {a: -1}}, {$limit: 2} | 7
            {a: 1, e: 1} | {$match: {a: {$lt: 300}}}, {$sort: {e: -1}}, {$limit: 5} | 306
            {'$**': 1} | {$match: {y: {$ne: null}}} | 0
            {'$**': 1} | {$match: {'o.y': {$ne: null}}} | 0
            {'o.$**': 1} | {$match: {'o.y': {$nin: [null, 1]}}} | 0
            {tags: 1, a: 1} | {$match: {tags: {$gte: 'c'}}}, {$group: {_id: null, n: {$sum: '$a'}}} | 3000
            {tags: 1, a: -1} | {$match: {tags: {$in: ['common', 't1499']}}}, {$sort: {a: -1}}, {$limit: 2} | 7
            {tags: 1, a: -1} | {$sort: {tags: 1, a: -1}}, {$limit: 2} | 4
            {g: 1, tags: 1} | {$sort: {g: -1, tags: -1}}, {$limit: 2} | 4
            {a: 1} | {$unwind: '$tags'}, {$sort: {a: -1}}, {$limit: 4} | 8
            {a: 1} | {$unwind: '$tags'}, {$set: {z: 1}}, {$unwind: '$items'}, {$sort: {a: -1}}, {$limit: 4} | 8
            {a: 1} | {$lookup: {from: 'c', localField: 'g', foreignField: 'a', as: 'j'}}, {$unwind: '$tags'}, {$unwind: '$j'}, {$sort: {a: -1}}, {$limit: 4} | 40
            {g: 1, a: -1}; {st: 1, a: -1} | {$match: {$or: [{g: {$in: [0, 1]}}, {st: 'open'}]}}, {$sort: {a: -1}}, {$limit: 3} | 20
            {a: 1} | {$limit: 20}, {$lookup: {from: 'c', let: {v: '$a'}, pipeline: [{$count: 'n'}, {$set: {v: '$$v'}}], as: 'j'}} | 1520
            {a: 1} | {$lookup: {from: 'c', localField: 'g', foreignField: 'a', as: 'j'}}, {$sort: {a: -1}}, {$limit: 3} | 12
            """)
    void examinesLittleMoreThanItReturns(String indexes, String stages, int limit) {
        database.getCollection("c").dropIndexes();
        Stream.of(indexes.split(";", -1)).forEach(spec -> index("c", spec));
        check("c", stages, limit);
    }

    @Test
    void aReaderOfAViewCannotCountRedactedValues() {
        index("c", "{'o.p': 1, a: 1}");
        run(
                "{create: 'redacted', viewOn: 'c', pipeline: [{$redact: {$cond: [{$eq: ['$p', 7]}, '$$PRUNE', '$$DESCEND']}}]}");
        assertThat(aggregate("redacted", "{$match: {'o.p': 7}}", "")).isEmpty();
        assertThat(examined()).isEqualTo(1_500);
    }

    @Test
    void distinctSkipsWithinALaterField() {
        index("c", "{g: 1, st: 1, e: 1}");
        assertThat(run("{distinct: 'c', key: 'st', query: {g: 1}}").getList("values", String.class))
                .containsExactly("done", "open");
        assertThat(examined()).isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "query: {st: {$gt: '', $regex: '^(do|op)'}}",
                "query: {st: /^[do]/}",
                "collation: {locale: 'en', strength: 2}"
            })
    void distinctSkipsUnderAPatternOrACollation(String options) {
        database.getCollection("c").dropIndexes();
        index("c", "{st: 1}" + (options.startsWith("collation") ? ", " + options : ""));
        assertThat(run("{distinct: 'c', key: 'st', " + options + "}").getList("values", String.class))
                .containsExactly("done", "open");
        assertThat(examined()).isLessThan(10);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {"g: 1, 2", "st: 'DONE', 1500"})
    void aCollatedQueryUsesAPartialIndexThatComparesNoStrings(String condition, int work) {
        database.getCollection("c").dropIndexes();
        index("c", "{a: 1}, partialFilterExpression: {" + condition + "}");
        assertThat(aggregate("c", "{$match: {a: 7, " + condition + "}}", ", collation: {locale: 'en', strength: 2}"))
                .hasSize(1);
        assertThat(examined()).isEqualTo(work);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'$**': 1}", "{g: 1, '$**': -1}, wildcardProjection: {st: 1, tags: 1}"})
    void distinctSkipsInAWildcardIndex(String spec) {
        database.getCollection("c").dropIndexes();
        index("c", spec);
        String prefix = spec.startsWith("{g") ? "g: 1, " : "";
        assertThat(run("{distinct: 'c', key: 'st', query: {" + prefix + "st: {$gt: ''}}}")
                        .getList("values", String.class))
                .containsExactly("done", "open");
        assertThat(examined()).isLessThan(10);
        assertThat(run("{distinct: 'c', key: 'tags', query: {" + prefix + "tags: 't7'}}")
                        .getList("values", String.class))
                .containsExactly("common", "t7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$**", "a.$**", "a.b.$**"})
    void aPathBelowAnEmptyArrayIsNotNull(String key) {
        database.getCollection("empty").drop();
        index("empty", "{'" + key + "': 1}");
        run("{insert: 'empty', documents: [{a: []}, {a: {b: 1}}, {a: {b: null}}, {}]}");
        assertThat(aggregate("empty", "{$match: {'a.b': {$ne: null}}}", "")).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"a | {a: 7} | 1", "tags | {tags: ['common', 't7']} | 2"})
    void aMultikeyIndexCoversItsOtherFields(String field, String expected, int work) {
        database.getCollection("c").dropIndexes();
        index("c", "{tags: 1, a: 1}");
        assertThat(database.getCollection("c")
                        .find(new Document("tags", "t7"))
                        .projection(new Document("_id", 0).append(field, 1)))
                .containsExactly(Document.parse(expected));
        assertThat(examined()).isEqualTo(work);
    }

    @Test
    void aCountStopsAtItsLimit() {
        database.getCollection("c").dropIndexes();
        index("c", "{g: 1}");
        assertThat(run("{count: 'c', query: {g: 1}, skip: 2, limit: 3}").getInteger("n"))
                .isEqualTo(3);
        assertThat(examined()).isLessThan(10);
    }

    @Test
    void aCachedPlanYieldsToOneThatSuitsTheValues() {
        // The rare value -1 matches two documents early in the wrong index, and two at its end.
        insert("skewed", 4_000, i -> {
            int rare = i < 4 || i >= 3_996 ? -1 : i;
            return i % 2 == 0 ? "a: 0, b: " + rare : "b: 0, a: " + rare;
        });
        List.of("{a: 1}", "{b: 1}").forEach(spec -> index("skewed", spec));
        for (String rest : List.of("", "", ", {$limit: 3}", ", {$count: 'n'}")) {
            check("skewed", "{$match: {a: 0, b: -1}}" + rest, 100);
            check("skewed", "{$match: {a: -1, b: 0}}" + rest, 100);
        }
    }

    @Test
    void conditionsCanMatchDifferentElements() {
        index("arrays", "{'a.b': 1, 'a.c': 1}");
        run("{insert: 'arrays', documents: [{a: [{b: 1, c: 1}, {b: 2, c: 2}]}]}");
        assertThat(aggregate("arrays", "{$match: {'a.b': 1, 'a.c': 2}}", "")).hasSize(1);
        run("{insert: 'arrays', documents: [{a: [{b: [0, 9]}]}]}");
        assertThat(aggregate("arrays", "{$match: {a: {$elemMatch: {b: {$gt: 4, $lt: 6}}}}}", ""))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {$match: {t: {$gte: {$date: 60000}, $lt: {$date: 70000}}}}, {$sort: {t: 1}} | 10
            {$match: {'m.host': 3}}, {$sort: {t: -1}}, {$limit: 5} | 5
            {$match: {'m.host': 3}}, {$sort: {t: 1}}, {$skip: 2}, {$limit: 5} | 7
            {$match: {'m.host': 3.5}} | 0
            {$match: {w: null}} | 1024
            {$match: {v: {$gt: 50000, $lt: 50001}}} | 1024
            {$sort: {v: -1}}, {$limit: 2} | 12500
            """)
    void timeSeriesSkipBlocks(String stages, int limit) {
        List<Document> expected = aggregate("plain", stages, "");
        assertThat(aggregate("series", stages, "")).isEqualTo(expected);
        assertThat(examined()).isLessThanOrEqualTo(limit);
    }

    @Test
    void aSummaryDoesNotHideALaterWrite() {
        assertThat(aggregate("series", "{$match: {late: true}}", "")).isEmpty();
        run("{update: 'series', updates: [{q: {_id: 3000}, u: {$set: {late: true}}, multi: true}]}");
        assertThat(aggregate("series", "{$match: {late: true}}", "")).hasSize(1);
    }

    @Test
    void aRandomSubpipelineRunsForEachDocument() {
        run("{create: 'drawn', viewOn: 'c', pipeline: [{$sample: {size: 1}}]}");
        for (String from : List.of("'c', pipeline: [{$sample: {size: 1}}]", "'drawn', pipeline: []")) {
            for (String unwind : List.of("", "{$unwind: '$j'}, ")) {
                assertThat(aggregate(
                                "c",
                                "{$limit: 20}, {$lookup: {as: 'j', from: " + from + "}}, " + unwind
                                        + "{$group: {_id: '$j._id'}}",
                                ""))
                        .hasSizeGreaterThan(5);
            }
        }
    }

    @Test
    void aUnionKeepsTheTextScoresOfBothSides() {
        run("{insert: 'texts', documents: [{_id: 1, t: 'cat dog'}]}");
        index("texts", "{t: 'text'}");
        String search = "{$match: {$text: {$search: 'cat'}}}";
        Document scored = Document.parse("{_id: 1, t: 'cat dog', score: 0.75}");
        assertThat(aggregate(
                        "texts",
                        search + ", {$unionWith: {coll: 'texts', pipeline: [" + search
                                + "]}}, {$set: {score: {$meta: 'textScore'}}}",
                        ""))
                .containsExactly(scored, scored);
    }

    @Test
    void aLiteralIsNotParsedAsAPath() {
        String text = "$5" + " Sentence.".repeat(300);
        assertThat(aggregate("c", "{$unwind: '$tags'}, {$group: {_id: {$literal: '" + text + "'}}}", ""))
                .containsExactly(new Document("_id", text));
    }

    @Test
    void anIndexReplacesACachedSortThatMayNotSpill() {
        insert("wide", 1_020, i -> "k: " + i / 1_000 + ", p: '" + "x".repeat((i / 1_000) << 20) + "'");
        String limit = "internalQueryMaxBlockingSortMemoryUsageBytes";
        MongoDatabase admin = client.getDatabase("admin");
        Object before = admin.runCommand(new Document("setParameter", 1).append(limit, 16 << 20))
                .get("was");
        try {
            String rest = "}}, {$sort: {_id: 1}}, {$unset: 'p'}";
            assertThat(aggregate("wide", "{$match: {k: 7" + rest, "")).isEmpty();
            assertThat(aggregate("wide", "{$match: {k: 1" + rest, ", allowDiskUse: false"))
                    .hasSize(20);
        } finally {
            admin.runCommand(new Document("setParameter", 1).append(limit, before));
        }
    }

    @Test
    void plainConditionsGuardAnExpression() {
        run("{insert: 'mixed', documents: [{k: 'n', s: '5'}, {k: 't', s: 'x'}]}");
        assertThat(aggregate("mixed", "{$match: {$expr: {$gt: [{$toInt: '$s'}, 1]}, k: 'n'}}", ""))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"200, false", "300, true"})
    void explainReportsTooManyScansToMerge(int values, boolean reached) {
        index("merged", "{a: 1, b: 1}");
        assertThat(run("{explain: {find: 'merged', sort: {b: 1}, filter: {a: {$in: "
                                + IntStream.range(0, values).boxed().toList() + "}}}}")
                        .get("queryPlanner", Document.class))
                .containsEntry("maxScansToExplodeReached", reached);
    }
}
