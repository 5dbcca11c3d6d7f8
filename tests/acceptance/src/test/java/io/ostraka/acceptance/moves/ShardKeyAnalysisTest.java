package io.ostraka.acceptance.moves;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.reference.ReferenceServers;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The expected values are MongoDB 8.0's, which the reference suite confirms by running the same checks on it. */
class ShardKeyAnalysisTest {
    private static final String DATABASE = "key_analysis";
    private static final String WORKLOAD = """
            {find: 'c', filter: {u: 5}}
            {find: 'c', filter: {u: {$gte: 5, $lt: 7}}}
            {find: 'c', filter: {u: {$in: [1, 2]}}}
            {find: 'c', filter: {u: 'x'}, collation: {locale: 'en'}}
            {find: 'c'}
            {aggregate: 'c', pipeline: [{$unwind: '$list'}, {$match: {u: 7}}], cursor: {}}
            {count: 'c', query: {u: 900}}
            {distinct: 'c', key: 'a', query: {u: 1}}
            {explain: {find: 'c'}}
            {update: 'c', updates: [{q: {_id: 5}, u: {$inc: {u: 0.5}}}, {q: {u: 6}, u: {$set: {u: 6}}}]}
            {delete: 'c', deletes: [{q: {u: {$lt: 0}}, limit: 0}]}
            {findAndModify: 'c', query: {u: 20}, update: {$set: {z: 1}}}
            """;
    private static final String ERRORS = """
            2 {analyzeShardKey: '@.c', key: {list: 1}}
            2 {analyzeShardKey: '@.c', key: {u: 1}, sampleRate: 2}
            13 {analyzeShardKey: '@.c', key: {u: 1}, $db: '@'}
            20 {analyzeShardKey: '@.c', key: {z: 1}, readWriteDistribution: false}
            20 {analyzeShardKey: 'config.c', key: {u: 1}}
            26 {analyzeShardKey: '@.missing', key: {u: 1}}
            72 {analyzeShardKey: '@.c', key: {u: 1}, sampleRate: 1, sampleSize: 9}
            72 {analyzeShardKey: '@.c', key: {u: 1}, keyCharacteristics: false, readWriteDistribution: false}
            4952606 {analyzeShardKey: '@.c', key: {a: 1}}
            2 {configureQueryAnalyzer: '@.c', mode: 'some'}
            26 {configureQueryAnalyzer: '@.missing', mode: 'full', samplesPerSecond: 1}
            72 {configureQueryAnalyzer: '@.c', mode: 'full'}
            72 {configureQueryAnalyzer: '@.c', mode: 'full', samplesPerSecond: 51}
            73 {aggregate: 1, pipeline: [{$listSampledQueries: {}}], cursor: {}, $db: '@'}
            6876000 {aggregate: 1, pipeline: [{$listSampledQueries: 1}], cursor: {}}
            """;

    @Test
    void analyzesThroughRouters() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withRouters(2));
                MongoClient first = MongoClients.create(cluster.connectionString(0));
                MongoClient second = MongoClients.create(cluster.connectionString(1))) {
            checkCharacteristics(first);
            run(first, "{shardCollection: '@.c', key: {_id: 1}}");
            run(first, "{split: '@.c', middle: {_id: 500}}");
            run(first, "{moveChunk: '@.c', find: {_id: 0}, to: 'shard0'}");
            run(first, "{moveChunk: '@.c', find: {_id: 500}, to: 'shard1'}");
            assertThat(characteristics(second, "{a: 1}"))
                    .containsEntry("numDocsSampled", 1000L)
                    .containsEntry("numOrphanDocs", 500L)
                    .containsEntry("numDistinctValues", 10L);
            checkSampling(first, second);
        }
    }

    @Test
    void analyzesOnAMemberAndStopsSamplingADroppedCollection(@TempDir Path directory) {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            checkCharacteristics(client);
            checkSampling(client, client);

            run(client, "{drop: 'c', $db: '@'}");
            checkCharacteristics(client);
            assertThat(run(client, "{analyzeShardKey: '@.c', key: {u: 1}}")
                            .getEmbedded(List.of("readDistribution", "sampleSize", "total"), Long.class))
                    .isZero();
            await(() -> {
                run(client, "{count: 'c', $db: '@'}");
                return status(client, "activeCollections") == 1;
            });
        }
    }

    @Tag("reference")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mongodbGivesTheSameResults(boolean sharded, @TempDir Path directory) {
        try (ReferenceServers servers = new ReferenceServers(directory);
                MongoClient client = MongoClients.create(servers.mongodb(sharded))) {
            client.getDatabase(DATABASE).drop();
            checkCharacteristics(client);
            checkSampling(client, client, () -> hasStoredAProbe(client));
        }
    }

    /** A MongoDB shard discards its router's samples until it has refreshed the configuration itself. */
    private static boolean hasStoredAProbe(MongoClient client) {
        Document sampling = new Document("ns", DATABASE + ".probe").append("sampledReadsCount", new Document("$gt", 0));
        return client.getDatabase("admin")
                        .aggregate(List.of(Document.parse("{$currentOp: {}}"), new Document("$match", sampling)))
                        .first()
                != null;
    }

    private static void checkCharacteristics(MongoClient client) {
        MongoCollection<Document> collection = client.getDatabase(DATABASE).getCollection("c");
        collection.insertMany(IntStream.range(0, 1000)
                .mapToObj(i -> new Document("_id", i)
                        .append("a", (i % 7) * (i % 3))
                        .append("u", i * 37 % 1000)
                        .append("list", List.of(i)))
                .toList());
        collection.createIndex(new Document("a", 1));
        collection.createIndex(new Document("u", "hashed"));

        Document skewed = characteristics(client, "{a: 1}");
        assertThat(skewed)
                .containsEntry("numDocsTotal", 1000L)
                .containsEntry("avgDocSizeBytes", 46L)
                .containsEntry("isUnique", false)
                .containsEntry("numDistinctValues", 10L);
        assertThat(skewed.getList("mostCommonValues", Document.class))
                .extracting(value -> value.get("frequency"))
                .containsExactly(429L, 96L, 95L, 94L, 48L);
        assertThat(skewed.get("monotonicity", Document.class).getDouble("recordIdCorrelationCoefficient"))
                .isCloseTo(0.2265127546, within(1e-9));
        assertThat(characteristics(client, "{_id: 1}"))
                .containsEntry("isUnique", true)
                .containsEntry(
                        "monotonicity", Document.parse("{recordIdCorrelationCoefficient: 1.0, type: 'monotonic'}"));
        assertThat(characteristics(client, "{u: 1}")).containsEntry("monotonicity", new Document("type", "unknown"));
        ERRORS.lines()
                .map(line -> line.split(" ", 2))
                .forEach(row -> assertThatThrownBy(() -> run(client, row[1]))
                        .isInstanceOfSatisfying(
                                MongoCommandException.class,
                                e -> assertThat(e.getCode()).as(row[1]).isEqualTo(Integer.parseInt(row[0]))));
    }

    private static void checkSampling(MongoClient admin, MongoClient application) {
        checkSampling(admin, application, () -> true);
    }

    private static void checkSampling(MongoClient admin, MongoClient application, BooleanSupplier shardIsReady) {
        run(admin, "{configureQueryAnalyzer: '@.c', mode: 'full', samplesPerSecond: 1}");
        assertThat(run(admin, "{configureQueryAnalyzer: '@.c', mode: 'full', samplesPerSecond: 50}"))
                .containsEntry("oldConfiguration", Document.parse("{mode: 'full', samplesPerSecond: 1.0}"));
        // MongoDB starts sampling later. A collection configured afterwards shows when it has.
        run(admin, "{create: 'probe', $db: '@'}");
        run(admin, "{configureQueryAnalyzer: '@.probe', mode: 'full', samplesPerSecond: 50}");
        long before = status(application, "totalSampledReadsCount");
        await(() -> {
            IntStream.range(0, 5).forEach(_ -> run(application, "{count: 'probe', $db: '@'}"));
            return status(application, "totalSampledReadsCount") > before + 20 && shardIsReady.getAsBoolean();
        });
        WORKLOAD.lines().forEach(command -> application.getDatabase(DATABASE).runCommand(Document.parse(command)));
        await(
                Duration.ofMinutes(3),
                () -> admin.getDatabase("admin")
                                .aggregate(List.of(new Document(
                                        "$listSampledQueries", new Document("namespace", DATABASE + ".c"))))
                                .into(new ArrayList<>())
                                .size()
                        == 12);

        Document reply = run(admin, "{analyzeShardKey: '@.c', key: {u: 1}}");
        assertThat(reply.get("readDistribution", Document.class))
                .containsEntry("percentageOfSingleShardReads", 50.0)
                .containsEntry("percentageOfMultiShardReads", 25.0)
                .containsEntry("percentageOfScatterGatherReads", 25.0);
        assertThat(reply.get("readDistribution", Document.class).getList("numReadsByRange", Long.class))
                .hasSize(100)
                .startsWith(7L, 2L);
        assertThat(reply.get("writeDistribution", Document.class))
                .containsEntry("percentageOfSingleShardWrites", 50.0)
                .containsEntry("percentageOfShardKeyUpdates", 25.0)
                .containsEntry("percentageOfSingleWritesWithoutShardKey", 25.0)
                .containsEntry("percentageOfMultiWritesWithoutShardKey", 25.0);
    }

    private static long status(MongoClient client, String counter) {
        return run(client, "{serverStatus: 1}")
                .getEmbedded(List.of("queryAnalyzers", counter), Number.class)
                .longValue();
    }

    private static Document characteristics(MongoClient client, String key) {
        return run(client, "{analyzeShardKey: '@.c', key: " + key + ", readWriteDistribution: false}")
                .get("keyCharacteristics", Document.class);
    }

    private static Document run(MongoClient client, String json) {
        Document command = Document.parse(json.replace("@", DATABASE));
        return client.getDatabase(Objects.toString(command.remove("$db"), "admin"))
                .runCommand(command);
    }
}
