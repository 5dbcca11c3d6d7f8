package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("cluster")
class ClusterTest {
    @Test
    @Tag("long")
    void readsALiveCollectionWithoutWritingAndItsCommandsWork() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoCollection<Document> orders = client.getDatabase("shop").getCollection("orders");
            orders.insertMany(IntStream.range(0, 500)
                    .mapToObj(i -> new Document("a", i % 20).append("b", i))
                    .toList());
            MongoDatabase admin = client.getDatabase("admin");
            for (List<String> step : List.of(
                    List.of("{b: 1}", "{shardCollection"),
                    List.of("{a: 1}", "{reshardCollection"),
                    List.of("{a: 1, b: 1}", "{refineCollectionShardKey"))) {
                admin.runCommand(Document.parse("{setUserWriteBlockMode: 1, global: true}"));
                Document best = LabRun.of(
                                "--uri",
                                cluster.connectionString(),
                                "--collection",
                                "shop.orders",
                                "--shards",
                                2,
                                "--key",
                                step.getFirst(),
                                "--json")
                        .candidate(step.getFirst());
                admin.runCommand(Document.parse("{setUserWriteBlockMode: 1, global: false}"));
                List<String> commands = best.getList("commands", String.class);
                assertThat(commands.get(1)).contains(step.getLast());
                orders.createIndex(argument(commands.getFirst()));
                commands.stream()
                        .filter(command -> command.startsWith("db.adminCommand"))
                        .forEach(command -> admin.runCommand(argument(command)));
                assertThat(client.getDatabase("config")
                                .getCollection("collections")
                                .find(new Document("_id", "shop.orders"))
                                .first())
                        .containsEntry("key", best.get("key"));
            }
            assertThat(admin.runCommand(new Document("clusterTraffic", 1)).getList("shapes", Document.class))
                    .extracting(shape -> shape.getString("command"))
                    .containsOnly("insert");
        }
    }

    @Test
    @Tag("long")
    void aRisingKeyStaysHotWhenTheObservedInsertsAreMuchOfTheCollection() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            client.getDatabase("shop")
                    .getCollection("c")
                    .insertMany(IntStream.range(0, 2_000)
                            .mapToObj(i -> new Document("_id", i))
                            .toList());
            LabRun run = LabRun.of("--uri", cluster.connectionString(), "--collection=shop.c", "--shards=8", "--json");
            assertThat(run.candidate("{_id: 1}").getDouble("latestInsertShare")).isEqualTo(1);
        }
    }

    @Tag("long")
    @Test
    void respectsAnExistingColocationGroupAndItsZones() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase admin = client.getDatabase("admin");
            admin.runCommand(Document.parse("{shardCollection: 'shop.a', key: {k: 1}}"));
            admin.runCommand(Document.parse("{shardCollection: 'shop.b', key: {k: 1}, colocateWith: 'shop.a'}"));
            for (String name : List.of("a", "b")) {
                client.getDatabase("shop")
                        .getCollection(name)
                        .insertMany(IntStream.range(0, 500)
                                .mapToObj(i -> new Document("k", i))
                                .toList());
            }
            assertThat(admin.runCommand(new Document("shardKeyReport", "shop.b"))
                            .getList("commands", String.class))
                    .allMatch(line -> line.startsWith("// "))
                    .asString()
                    .contains("ends the colocation with \"shop.a\"", "colocateWith: false");
            String plan = LabRun.of("--uri", cluster.connectionString(), "--database=shop")
                    .out();
            // The steps for an unsharded copy of a collection do not run on this cluster.
            assertThat(plan.replaceAll("(?ms)^( +)if \\(!isSharded\\(.*?^\\1}", ""))
                    .contains("colocateWith: \"shop.a\"")
                    .doesNotContain("reshardCollection");

            admin.runCommand(Document.parse("{addShardToZone: 'shard0', zone: 'EU'}"));
            admin.runCommand(Document.parse("{updateZoneKeyRange: 'shop.a', min: {k: 0}, max: {k: 9}, zone: 'EU'}"));
            assertThat(LabRun.of("--uri", cluster.connectionString(), "--database=shop")
                            .out())
                    .contains("b: it has zones")
                    .doesNotContain("adminCommand");
        }
    }

    @Tag("long")
    @Test
    @Timeout(120)
    void prefersSampledQueriesToTheProfileOfAShard() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase admin = client.getDatabase("admin");
            admin.runCommand(Document.parse("{shardCollection: 'shop.c', key: {_id: 'hashed'}}"));
            MongoCollection<Document> collection = client.getDatabase("shop").getCollection("c");
            collection.insertMany(IntStream.range(0, 100)
                    .mapToObj(i -> new Document("_id", i))
                    .toList());
            for (Document shard :
                    admin.runCommand(new Document("listShards", 1)).getList("shards", Document.class)) {
                try (MongoClient direct = MongoClients.create(
                        "mongodb://" + shard.getString("host").replaceFirst(".*/", ""))) {
                    direct.getDatabase("shop").runCommand(new Document("profile", 2));
                }
            }
            MongoCollection<Document> profile = client.getDatabase("shop").getCollection("system.profile");
            while (profile.countDocuments(Document.parse("{'command.find': 'c', millis: {$lt: 20}}")) < 100) {
                collection.find(new Document("profiled", 1)).first();
            }
            Object[] arguments = {"--uri", cluster.connectionString(), "--collection=shop.c", "--json"};
            assertThat(LabRun.of(arguments).out()).contains("find {profiled: ?}", "profile of a shard");

            admin.runCommand(Document.parse("{configureQueryAnalyzer: 'shop.c', mode: 'full', samplesPerSecond: 50}"));
            while (admin.aggregate(List.of(Document.parse("{$listSampledQueries: {}}")))
                            .first()
                    == null) {
                collection.find(new Document("sampled", 1)).first();
            }
            // A profile with joins and fast operations would otherwise come first.
            collection
                    .aggregate(List.of(Document.parse(
                            "{$lookup: {from: 'c', localField: '_id', foreignField: '_id', as: 'same'}}")))
                    .first();
            assertThat(profile.countDocuments(new Document("command.pipeline.$lookup.from", "c")))
                    .isPositive();
            assertThat(LabRun.of(arguments).out())
                    .contains("find {sampled: ?}")
                    .doesNotContain("find {profiled: ?}", "profile of a shard");
        }
    }

    @Tag("long")
    @Test
    void ignoresInsertsFromBeforeADrop() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoCollection<Document> collection = client.getDatabase("shop").getCollection("c");
            SplittableRandom random = new SplittableRandom(1);
            collection.insertMany(IntStream.range(0, 1_000)
                    .mapToObj(i -> new Document("_id", i))
                    .toList());
            collection.drop();
            collection.insertMany(IntStream.range(0, 1_000)
                    .mapToObj(i -> new Document("_id", random.nextLong()).append("serial", i))
                    .toList());
            LabRun run = LabRun.of("--uri", cluster.connectionString(), "--collection=shop.c", "--json");
            assertThat(run.problems("{_id: 1}")).isEmpty();
            assertThat(run.problems("{serial: 1}")).contains("hot shard");
        }
    }

    @Tag("long")
    @Test
    void batchedInsertsDoNotMakeTheCurrentKeyLookHot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            client.getDatabase("admin").runCommand(Document.parse("{shardCollection: 'shop.c', key: {_id: 'hashed'}}"));
            client.getDatabase("shop")
                    .getCollection("c")
                    .insertMany(IntStream.range(0, 4_000)
                            .mapToObj(i -> new Document("_id", i))
                            .toList());
            LabRun run = LabRun.of("--uri", cluster.connectionString(), "--collection=shop.c", "--json");
            assertThat(run.problems("{_id: 'hashed'}")).isEmpty();
            assertThat(run.problems("{_id: 1}")).contains("hot shard");
        }
    }

    @Tag("long")
    @Test
    void aLargeBatchDoesNotMakeRangedRandomUuidsLookHot() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Stream.of(
                            "{enableSharding: 'shop', primaryShard: 'shard0'}",
                            "{shardCollection: 'shop.c', key: {u: 1}}",
                            "{split: 'shop.c', middle: {u: '8'}}",
                            "{moveChunk: 'shop.c', find: {u: '9'}, to: 'shard1'}")
                    .forEach(command -> client.getDatabase("admin").runCommand(Document.parse(command)));
            client.getDatabase("shop")
                    .getCollection("c")
                    .insertMany(new SplittableRandom(1)
                            .longs(10_000)
                            .mapToObj(bits ->
                                    new Document("u", new UUID((bits & ~0xf000L) | 0x4000, Long.MIN_VALUE).toString()))
                            .toList());
            assertThat(LabRun.of("--uri", cluster.connectionString(), "--collection=shop.c", "--json")
                            .problems("{u: 1}"))
                    .isEmpty();
        }
    }

    private static Document argument(String call) {
        return Document.parse(call.substring(call.indexOf('{'), call.lastIndexOf(')')));
    }

    @Test
    @Tag("long")
    void predictionsMatchARealCluster() {
        assertVerified(LabRun.of(
                        "--recipe",
                        "orders",
                        "--key",
                        "{customerId: 1, orderId: 1}",
                        "--sample",
                        1_000,
                        "--shards",
                        2,
                        "--size",
                        "2GB",
                        "--verify",
                        "--json")
                .best());
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({
        "orders, customerId",
        "sensors, deviceId",
        "logs, server",
        "photos, _id",
        "tenants, projectId",
        "hotspots, region",
        "gridfs, files_id"
    })
    void eachRecipeHasAVerifiedWinner(String recipe, String leadingField) {
        LabRun run = LabRun.of("--recipe", recipe, "--verify", 1, "--json");
        assertThat(run.bestKey()).startsWith("{" + leadingField + ":");
        assertThat(run.problems(run.bestKey())).isEmpty();
        assertVerified(run.best());
    }

    private static void assertVerified(Document candidate) {
        Document verification = candidate.get("verification", Document.class);
        assertThat(verification).containsEntry("replayedQueries", 1_000);
        assertThat(verification.getList("comparisons", Document.class))
                .hasSizeGreaterThan(4)
                .allSatisfy(row -> assertThat(row.getDouble("measured"))
                        .as(row.getString("measure"))
                        .isCloseTo(row.getDouble("predicted"), within(0.05)));
    }

    @Test
    @Tag("long")
    void learnsTheOrderFromRealInsertsAndTheSizeFromTheCluster() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            SplittableRandom random = new SplittableRandom(1);
            client.getDatabase("shop")
                    .getCollection("c")
                    .insertMany(IntStream.range(0, 1_000)
                            .mapToObj(i -> new Document("_id", random.nextLong()).append("serial", i))
                            .toList());
            LabRun run = LabRun.of("--uri", cluster.connectionString(), "--collection", "shop.c", "--json");
            assertThat(run.json()).containsEntry("shards", 2);
            assertThat(run.problems("{serial: 1}")).contains("hot shard");
            assertThat(run.problems("{_id: 1}")).isEmpty();

            Stream.of(
                            "{shardCollection: 'shop.c', key: {_id: 1}}",
                            "{addShardToZone: 'shard0', zone: 'EU'}",
                            "{updateZoneKeyRange: 'shop.c', min: {_id: 0}, max: {_id: 9}, zone: 'EU'}")
                    .forEach(command -> client.getDatabase("admin").runCommand(Document.parse(command)));
            assertThat(LabRun.of("--uri", cluster.connectionString(), "--database", "shop")
                            .out())
                    .contains("c: it has zones")
                    .doesNotContain("adminCommand");
            assertThat(LabRun.of("--uri", cluster.connectionString(), "--collection", "shop.c", "--json")
                            .candidate("{serial: 1}")
                            .getList("commands", String.class))
                    .allMatch(line -> line.startsWith("// "))
                    .anyMatch(line -> line.contains("zones: [...]"));

            MongoCollection<Document> collection = client.getDatabase("shop").getCollection("c");
            collection.createIndex(Document.parse("{serial: 1}"));
            collection.insertOne(Document.parse("{_id: 0, serial: [1, 2]}"));
            collection.deleteOne(Document.parse("{_id: 0}"));
            assertThat(LabRun.of(
                                    "--uri",
                                    cluster.connectionString(),
                                    "--collection=shop.c",
                                    "--key={serial: 1}",
                                    "--key={_id: 1}",
                                    "--json")
                            .out())
                    .contains("multikey index serial_1");
            assertThat(client.getDatabase("admin")
                            .runCommand(new Document("shardKeyReport", "shop.c"))
                            .getList("rejected", Document.class))
                    .asString()
                    .contains("multikey index serial_1");
        }
    }
}
