package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static io.ostraka.acceptance.console.ConsoleCluster.list;
import static io.ostraka.acceptance.support.Awaiting.await;
import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.core.operation.Operation;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MonitorCommandsTest {
    private static ConsoleCluster console;

    @BeforeAll
    static void start() throws IOException {
        console = new ConsoleCluster(
                ClusterSettings.DEFAULT.withShards(2).withRouters(2).withChunkMegabytes(1));
        console.admin.run("{balancerStop: 1}");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static Document heat(String collection, String kind) {
        return console.admin
                .run(format("{keyHeatMap: 'd.%s', seconds: 120}", collection))
                .get(kind, Document.class);
    }

    @Test
    void overviewOmitsTheEntriesOfGlobalIndexes() {
        var indexed = console.shard("indexed", "k.a");
        indexed.createIndex(
                new Document("e", 1), new IndexOptions().storageEngine(Document.parse("{ostraka: {global: true}}")));
        assertThat(list(console.admin.run("{clusterOverview: 1}"), "collections"))
                .map(each -> each.getString("ns"))
                .contains("d.indexed")
                .noneMatch(name -> name.contains("globalIndex"));
        indexed.drop();
    }

    @Test
    @Tag("long")
    void heatMapCountsClientOperationsWhileSamplingIsOn() {
        var collection = console.shard("heat", "k.a");
        try (MongoClient shard = MongoClients.create(console.cluster.shardConnectionString(0))) {
            new Admin(shard).run("{setParameter: 1, keySampling: false}");
            collection.insertMany(documents(50, i -> new Document("a", i)));
            assertThat(console.admin.run("{keyHeatMap: 'd.heat'}").getList("unsampledMembers", String.class))
                    .hasSize(1);
            new Admin(shard).run("{setParameter: 1, keySampling: true}");
        }
        console.admin.run(
                "{moveRange: 'd.heat', min: {'k.a': 20}, max: {'k.a': 100}, toShard: 'shard1', waitForDelete: true}");
        List<Document> inserted = documents(20, i -> new Document("a", 100 + i));
        collection.insertMany(inserted);
        collection.updateMany(Document.parse("{'k.a': {$gte: 110}}"), Document.parse("{$inc: {n: 1}}"));
        collection.deleteMany(Document.parse("{'k.a': {$lt: 10}}"));
        var read = console.shard("read", "k.a");
        read.insertMany(inserted);
        // The reads of an analysis must not count.
        console.admin.run("{shardKeyReport: 'd.read'}");
        console.admin.run("{analyzeShardKey: 'd.read', key: {_id: 1}, readWriteDistribution: false}");

        assertThat(read.find().into(new ArrayList<>())).hasSize(20);
        assertThat(read.find(Document.parse("{'k.a': {$gte: 115}}"))
                        .projection(new Document("n", 1))
                        .into(new ArrayList<>()))
                .hasSize(5);
        assertThat(read.find(new Document("_id", inserted.getFirst().get("_id")))
                        .first())
                .isNotNull();

        // Every window that holds these operations is then wholly inside the reported period.
        long settled = System.currentTimeMillis() + 2_500;
        await(() -> console.admin
                                .run("{keyHeatMap: 'd.heat'}")
                                .getDate("end")
                                .toInstant()
                                .toEpochMilli()
                        > settled
                && heat("heat", "writes").getLong("documents") >= 40
                && heat("read", "reads").getLong("documents") >= 26);
        assertThat(heat("read", "reads")).containsEntry("documents", 26L);
        Document writes = heat("heat", "writes");
        assertThat(writes).containsEntry("documents", 40L);
        assertThat(list(writes, "hottest"))
                .map(chunk -> format(
                        "%s %s %s %.2f", chunk.get("from"), chunk.get("to"), chunk.get("shard"), chunk.get("share")))
                .containsExactly("100 MaxKey shard1 0.75", "MinKey 20 shard0 0.25");

        Document zoomed =
                console.admin.run("{keyHeatMap: 'd.heat', seconds: 86400, min: {'k.a': 110}, max: {'k.a': 115}}");
        assertThat(zoomed.get("writes", Document.class)).containsEntry("documents", 10L);
        assertThat(zoomed.get("writes", Document.class).get("perSecond"))
                .asString()
                .containsPattern("[1-9]");
        assertThat(list(zoomed, "ranges").getFirst()).containsEntry("from", "110");
        assertThat(list(zoomed, "ranges").getLast()).containsEntry("to", "115");
        assertThat(console.admin
                        .run(format("{keyHeatMap: 'd.heat', end: {$date: %d}}", settled - 3_600_000))
                        .get("writes", Document.class))
                .containsEntry("documents", 0L);
        assertThat(console.admin.refusal("{keyHeatMap: 'd.heat', min: {other: 1}}"))
                .isEqualTo(2);
    }

    @Test
    void chunkMapGroupsChunksAndMeasuresThem() {
        console.admin.run("{shardCollection: 'd.many', key: {k: 'hashed'}, numInitialChunks: 400}");
        console.client.getDatabase("d").getCollection("many").insertMany(documents(1_000, i -> i));
        Document map = console.admin.run("{chunkMap: 'd.many'}");
        List<Document> ranges = list(map, "ranges");
        assertThat(ranges).hasSize(200).allMatch(range -> range.getInteger("chunks") == 2);
        assertThat(ranges.get(7).get("min"))
                .isEqualTo(console.admin.chunks("d.many").get(14).get("min"));
        for (String field : List.of("ranges", "shards")) {
            assertThat(list(map, field).stream()
                            .mapToLong(part -> part.getLong("bytes"))
                            .sum())
                    .isEqualTo(36_000);
        }
        assertThat(list(console.admin.run("{chunkMap: 'd.many', sizes: false}"), "ranges"))
                .noneMatch(range -> range.containsKey("bytes"));
    }

    @Test
    void chunkMapMeasuresRangesWithoutAShardKeyIndex() {
        console.admin.run("{shardCollection: 'd.unindexed', key: {k: 'hashed'}, numInitialChunks: 4}");
        var collection = console.client.getDatabase("d").getCollection("unindexed");
        collection.insertMany(documents(100, i -> i));
        List<Document> indexed = list(console.admin.run("{chunkMap: 'd.unindexed'}"), "ranges");
        collection.dropIndex("k_hashed");
        assertThat(list(console.admin.run("{chunkMap: 'd.unindexed'}"), "ranges"))
                .isEqualTo(indexed)
                .allMatch(range -> range.getLong("bytes") > 0);
    }

    @Test
    void labelsEscapeOnlyInvisibleCharacters() {
        console.shard("labels", "k");
        String key = "\"हिन्दी コーヒー 😀 \\u202e \\\\u0301\"";
        console.admin.run("{split: 'd.labels', middle: {k: " + key + "}}");
        assertThat(list(console.admin.run("{chunkMap: 'd.labels'}"), "ranges").getLast())
                .containsEntry("from", key);
    }

    @Test
    void broadcastsAreMergedAcrossRoutersUntilTheKeyChanges() {
        var collection = console.shard("wide", "k");
        collection.insertMany(documents(200, i -> i));
        try (MongoClient other = MongoClients.create(console.cluster.connectionString(1))) {
            other.getDatabase("d")
                    .getCollection("wide")
                    .find(new Document("n", 1))
                    .first();
        }
        collection.find(new Document("n", 2)).first();
        collection.find(new Document("k", 2)).first();
        collection.deleteMany(Document.parse("{n: {$in: [1, 2, 3]}}"));
        console.admin.run("{shardKeyReport: 'd.wide'}");
        console.admin.run("{analyzeShardKey: 'd.wide', key: {_id: 1}, readWriteDistribution: false}");
        Supplier<List<Document>> shapes = () -> list(console.admin.run("{broadcastQueries: 1}"), "shapes").stream()
                .filter(shape -> shape.get("ns").equals("d.wide"))
                .toList();
        await(() -> console.overview("routers").size() == 2);
        assertThat(shapes.get())
                .allMatch(shape -> shape.getLong("totalMicros") > 0
                        && shape.getString("cause").contains("no condition on 'k'"))
                .map(shape -> shape.get("count") + " " + shape.get("command") + " " + shape.get("filter"))
                .containsExactlyInAnyOrder("2 find {n: ?}", "1 delete {n: {$in: ?}}");
        assertThat(list(console.admin.run("{clusterTraffic: 1}"), "shapes"))
                .filteredOn(shape -> shape.get("ns").equals("d.wide"))
                .map(shape -> shape.get("count") + " " + shape.get("command") + " " + shape.get("filter"))
                .containsExactlyInAnyOrder("1 insert ", "2 find {n: ?}", "1 find {k: ?}", "1 delete {n: {$in: ?}}");
        console.admin.run("{reshardCollection: 'd.wide', key: {n: 'hashed'}}");
        assertThat(shapes.get()).isEmpty();
    }

    @Test
    void reportRanksAMonotonicKeyBelowOthers() {
        console.shard("report", "k").insertMany(documents(500, i -> i));
        Document report = console.admin.run("{shardKeyReport: 'd.report'}");
        List<Document> candidates = list(report, "candidates");
        assertThat(list(console.admin.run("{shardKeyReport: 'd.report'}"), "candidates"))
                .isEqualTo(candidates);
        assertThat(report.toJson()).doesNotContainPattern("(?<!ostraka lab |ostraka lab with )--[a-z]");
        assertThat(candidates.getFirst()).containsEntry("current", false);
        assertThat(candidates)
                .filteredOn(candidate -> candidate.getBoolean("current"))
                .singleElement()
                .matches(current -> current.getDouble("hottestInsertShare") > 0.9);
    }

    @Test
    void eachBroadcastHasTheShapeOfItsCosts() {
        var collection = console.shard("linked", "k");
        for (int n : List.of(1, 2)) {
            collection
                    .aggregate(List.of(
                            Document.parse("{$match: {n: {$in: [" + n + "]}}}"),
                            Document.parse("{$set: {m: " + n + "}}")))
                    .first();
            collection.updateMany(new Document("n", n), Document.parse("{$set: {m: 1}}"));
            collection.findOneAndDelete(new Document("m", n));
            collection.distinct("m", new Document("n", n), Integer.class).first();
        }
        Function<String, List<String>> rows = command -> list(console.admin.run(command), "shapes").stream()
                .filter(shape -> shape.get("ns").equals("d.linked"))
                .map(shape -> Stream.of("count", "command", "filter", "queryShapeHash")
                        .map(shape::get)
                        .toList()
                        .toString())
                .toList();

        assertThat(rows.apply("{broadcastQueries: 1}"))
                .hasSize(4)
                .anyMatch(row -> row.startsWith("[2, aggregate, [{$match: {n: {$in: ?}}}, {$set: {m: ?}}]"))
                .containsExactlyInAnyOrderElementsOf(rows.apply("{clusterTraffic: 1}"));
    }

    @Test
    void aQueryThatIsTooDeepForIndexAdviceSucceeds() {
        var collection = console.client.getDatabase("d").getCollection("deep");
        collection.insertMany(documents(1_500, i -> i));
        Document filter = new Document("n", 1);
        for (int i = 0; i < 50; i++) {
            filter = new Document("n", 1).append("$or", List.of(filter, new Document("z", 1)));
        }

        assertThat(collection.find(filter)).hasSize(1);
        assertThat(collection
                        .updateMany(filter, Document.parse("{$inc: {m: 1}}"))
                        .getModifiedCount())
                .isOne();
    }

    @Test
    void aProfilerFilterThatFailsDoesNotFailAWrite() {
        var database = console.client.getDatabase("profiled");
        database.runCommand(Document.parse("{profile: 0, filter: {$expr: {$toInt: '$ns'}}}"));

        assertThat(database.getCollection("c").insertOne(new Document()).wasAcknowledged())
                .isTrue();
        database.runCommand(Document.parse("{profile: 0, filter: 'unset'}"));
    }

    @Test
    void aSessionIsKilledByTheIdThatCurrentOpShows() {
        var collection = console.shard("session", "k");
        try (var session = console.client.startSession()) {
            session.startTransaction();
            collection.insertOne(session, new Document("k", 1));
            Document idle = console.client
                    .getDatabase("admin")
                    .aggregate(List.of(
                            Document.parse("{$currentOp: {}}"),
                            new Document(
                                    "$match",
                                    new Document("type", "idleSession")
                                            .append(
                                                    "lsid.id",
                                                    session.getServerSession()
                                                            .getIdentifier()
                                                            .get("id")))))
                    .first();

            console.admin.run(new Document(
                    "killSessions",
                    List.of(idle.toBsonDocument(BsonDocument.class, console.client.getCodecRegistry())
                            .get("lsid"))));

            assertThatThrownBy(session::commitTransaction).hasMessageContaining("NoSuchTransaction");
        }
    }

    @Test
    void analysesDrawTheSameSampleEachTime() {
        var collection = console.shard("repeated", "k");
        collection.insertMany(documents(2_000, i -> i % 200));
        for (int size : List.of(20, 500)) {
            Function<String, List<Document>> sample = comment -> collection
                    .aggregate(List.of(new Document("$sample", new Document("size", size))))
                    .comment(comment)
                    .into(new ArrayList<>());

            assertThat(sample.apply(Operation.ANALYSIS_COMMENT))
                    .hasSize(size)
                    .isEqualTo(sample.apply(Operation.ANALYSIS_COMMENT));
            assertThat(sample.apply("application")).isNotEqualTo(sample.apply("application"));
        }
    }

    @Test
    void aBulkWriteHasItsCollectionAndFilterInItsShape() {
        console.admin.run("{bulkWrite: 1, ops: [{delete: 0, filter: {n: 1}}], nsInfo: [{ns: 'd.bulk'}]}");
        assertThat(list(console.admin.run("{clusterTraffic: 1, local: true}"), "shapes"))
                .map(shape -> shape.get("ns") + " " + shape.get("filter"))
                .contains("d.bulk {n: ?}");
    }

    @Tag("long")
    @Test
    void reportCountsTheJoinsThatReadACollection() {
        console.admin.run("{shardCollection: 'd.lines', key: {k: 'hashed'}}");
        var lines = console.client.getDatabase("d").getCollection("lines");
        lines.insertMany(documents(2_000, i -> i / 2));
        var orders = console.shard("orders", "k");
        orders.insertOne(new Document("k", 1));
        console.admin.run("{configureQueryAnalyzer: 'd.lines', mode: 'full', samplesPerSecond: 50}");
        String join = "{$lookup: {from: 'lines', localField: 'k', foreignField: 'k', as: 'lines'}}";
        List<Document> samples = new ArrayList<>();
        await(() -> {
            Stream.of(join, "{$facet: {a: [" + join + "]}}", "{$unionWith: {coll: 'orders', pipeline: [" + join + "]}}")
                    .forEach(stage ->
                            orders.aggregate(List.of(Document.parse(stage))).first());
            lines.find(new Document("n", samples.size())).first();
            samples.clear();
            return console.client
                            .getDatabase("admin")
                            .aggregate(List.of(Document.parse("{$listSampledQueries: {namespace: 'd.lines'}}")))
                            .into(samples)
                            .size()
                    >= 150;
        });
        Document best = list(console.admin.run("{shardKeyReport: 'd.lines'}"), "candidates")
                .getFirst();
        assertThat(best).containsEntry("current", true);
        assertThat(list(best.get("targeting", Document.class), "shapes").getFirst())
                .containsEntry("shape", "$lookup in orders {k: ?}");
        assertThat(console.admin
                        .run("{analyzeShardKey: 'd.lines', key: {n: 1}, keyCharacteristics: false}")
                        .getEmbedded(List.of("readDistribution", "percentageOfSingleShardReads"), Double.class))
                .isEqualTo(100);
    }

    @Tag("long")
    @Test
    void aProblemNamesTheRisingFieldAfterAConstantOne() {
        console.admin.run("{shardCollection: 'd.tenant', key: {tenant: 1, k: 1}}");
        var collection = console.client.getDatabase("d").getCollection("tenant");
        AtomicLong next = new AtomicLong();
        Document problem = console.awaitProblem(
                "monotonicKey", "d.tenant", () -> collection.insertMany(documents(20, _ -> next.incrementAndGet())));
        assertThat(problem.getString("detail")).startsWith("The values of 'k' are monotonic");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{chunkMap: 1}|14",
                "{chunkMap: 'd.none'}|26",
                "{keyHeatMap: 'none.none'}|26",
                "{keyHeatMap: 'd.c', seconds: 9}|2",
                "{keyHeatMap: 'd.c', seconds: 86401}|2",
                "{clusterOverview: 1, x: 1}|40415",
                "{shardKeyReport: 'd.none'}|26",
                "{shardKeyReport: 'd'}|73"
            })
    void badArgumentsAreRejected(String command, int code) {
        assertThat(console.admin.refusal(command)).isEqualTo(code);
    }

    @Test
    void metricsEqualServerStatus() {
        console.shard("counted", "k").insertMany(documents(7, i -> i));
        Document status = console.admin
                .run("{getDiagnosticData: 1}")
                .getEmbedded(List.of("data", "serverStatus"), Document.class);
        assertThat(status).containsKeys("asserts", "globalLock", "connections");
        String metrics = console.http.get("metrics").body();
        Function<String, Long> value = pattern -> metrics.lines()
                .filter(line -> line.contains(status.getString("host") + '"') && line.matches(pattern + ".*"))
                .map(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findFirst()
                .orElseThrow();
        assertThat(value.apply("ostraka_operations_total.*insert"))
                .isGreaterThanOrEqualTo(7)
                .isEqualTo(status.getEmbedded(List.of("opcounters", "insert"), Long.class));
        assertThat(value.apply("ostraka_request_duration_seconds_bucket.*writes.*Inf"))
                .isEqualTo(status.getEmbedded(List.of("opLatencies", "writes", "ops"), Long.class));
        assertThat(metrics.lines()).allMatch(line -> line.startsWith("#") || line.startsWith("ostraka_"));
    }

    @Test
    void everyDeclaredMetricAndEveryMetricInAnAlertExists() throws IOException {
        console.admin.run("{backupProgress: {$timestamp: {t: 1, i: 1}}, shard: 'config'}");
        Stream<String> declared = Files.readAllLines(
                        Path.of("../../layers/console/src/main/resources/io/ostraka/console/metrics.tsv"))
                .stream()
                .skip(1)
                .filter(line -> !line.startsWith("raft_")) // These replica sets have one member. See AutomationTest.
                .filter(line -> !line.startsWith("locality_")) // Only hosts have localities. See HostPlacementTest.
                .map(line -> "ostraka_" + line.split("\t", -1)[0]);
        Stream<String> alerted = Pattern.compile("ostraka_\\w+")
                .matcher(Files.readString(Path.of("../../packaging/prometheus/alerts.yml")))
                .results()
                .map(match -> match.group())
                .filter(name -> !name.startsWith("ostraka_raft_"));
        assertThat(console.http
                        .get("metrics")
                        .body()
                        .lines()
                        .map(line -> line.split("[ {]", -1)[0])
                        .distinct())
                // HttpsTest sees these two, which a healthy process without TLS lacks.
                .containsAll(Stream.concat(declared, alerted)
                        .filter(name -> !name.matches("ostraka_(problem|certificate_.*)"))
                        .toList())
                .contains("ostraka_jvm_memory_used_bytes");
    }

    @Test
    void explainReportsABroadcastJoin() {
        var local = console.shard("local", "k");
        console.admin.run("{shardCollection: 'd.foreign', key: {e: 'hashed'}}");
        Function<String, Document> explain = field -> local.aggregate(List.of(
                        Document.parse("{$match: {k: 1}}"),
                        Document.parse("{$lookup: {from: 'foreign', localField: 'n', as: 'j', foreignField: '" + field
                                + "'}}")))
                .explain();
        assertThat(explain.apply("x").getString("whyBroadcast"))
                .startsWith("in the $lookup from 'foreign'")
                .endsWith("add an equality or $in on it");
        assertThat(explain.apply("e")).doesNotContainKey("whyBroadcast");
    }
}
