package io.ostraka.acceptance.tenants;

import static io.ostraka.acceptance.tenants.MarkedTenant.MARKER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.acceptance.support.MarkedLog;
import io.ostraka.acceptance.undo.UndoRun;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a fixed workload on EU documents that carry a marker, and searches the other members' files and the log for it.
 * The zone US has shard0, which is also the primary shard, and the zone EU has shard1 and shard2.
 */
@Tag("long")
@Timeout(300)
class ZoneResidencyTest {
    private static final int ILLEGAL_OPERATION = 20;
    private static final int INVALID_OPTIONS = 72;
    private static final String ZONES = """
            [{zone: 'EU', min: {region: 'EU'}, max: {region: 'EV'}}, {zone: 'US', min: {region: 'US'}, max: {region: 'UT'}}]""";

    @TempDir
    Path directory;

    private MongoClient client;
    private MongoDatabase saas;
    private Admin admin;

    @Test
    void markedDocumentsReachNoOtherZoneNoConfigServerAndNoLog() {
        Path data = directory.resolve("data");
        try (MarkedLog log = new MarkedLog(List.of(MARKER));
                EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT
                        .withShards(3)
                        .withFolder(data)
                        .withSlowMillis(0)
                        .withBalancerIdle(Duration.ofMillis(100))
                        .withOrphanDelay(Duration.ZERO));
                MongoClient connected = MongoClients.create(cluster.connectionString())) {
            client = connected;
            saas = client.getDatabase("saas");
            admin = new Admin(client);
            create();
            readAndWrite();
            sampleQueries();
            copyAndRestore(cluster.connectionString());
            moveData();
            log.assertUnmarked();
        }
        assertThat(MarkedFiles.with(data, MARKER))
                .extracting(file -> data.relativize(file).toString())
                .isNotEmpty()
                .allMatch(file -> file.startsWith("shard1") || file.startsWith("shard2"));
    }

    /** Runs a command in which {@code @} stands for the marker. */
    private Document run(String command) {
        Document reply = saas.runCommand(Document.parse(command.replace("@", MARKER)));
        assertThat(reply).doesNotContainKey("writeErrors");
        return reply;
    }

    private static Document user(int number) {
        boolean european = number % 2 == 0;
        return new Document("region", european ? "EU" : "US")
                .append("tenant", "t" + number % 6)
                .append("n", number)
                .append("email", (european ? MARKER : "us") + number);
    }

    private void create() {
        Map.of("shard0", "US", "shard1", "EU", "shard2", "EU")
                .forEach((shard, zone) -> admin.run("{addShardToZone: '" + shard + "', zone: '" + zone + "'}"));
        admin.run("{enableSharding: 'saas', primaryShard: 'shard0'}");
        admin.run("{configureTenants: 'saas', field: 'tenant'}");
        run("{create: 'users', changeStreamPreAndPostImages: {enabled: true}, validator: {n: {$gte: 0}}}");
        for (Document range : Document.parse("{all: " + ZONES + "}").getList("all", Document.class)) {
            Document command = new Document("updateZoneKeyRange", "saas.users");
            command.putAll(range);
            admin.run(command.toJson());
        }
        admin.run("{shardCollection: 'saas.users', key: {region: 1, tenant: 1}}");
        String orders = "{shardCollection: 'saas.orders', key: {region: 1, n: 1}, colocateWith: 'saas.users'";
        assertThat(admin.refusal(orders + ", globalUniqueIndexes: true}")).isEqualTo(INVALID_OPTIONS);
        admin.run(orders + "}");
        run(
                "{createIndexes: 'users', indexes: [{key: {email: 1}, name: 'email', unique: true, global: {zone: 'EU'}}]}");
        for (String name : List.of("users", "orders")) {
            saas.getCollection(name)
                    .insertMany(IntStream.range(0, 120)
                            .mapToObj(ZoneResidencyTest::user)
                            .toList());
        }
        admin.run("{shardCollection: 'saas.indexed', key: {region: 1}}");
        run("{createIndexes: 'indexed', indexes: [{key: {email: 1}, name: 'email', global: true}]}");
        assertThat(admin.refusal("{shardCollection: 'saas.indexed', key: {region: 1}, colocateWith: 'saas.users'}"))
                .isEqualTo(ILLEGAL_OPERATION);
    }

    private void readAndWrite() {
        MongoCollection<Document> users = saas.getCollection("users");
        try (var changes = users.watch().cursor();
                ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                users.insertMany(session, List.of(user(201), user(202)));
                return saas.getCollection("orders").insertOne(session, user(202));
            });
            assertThat(changes.next().getFullDocument()).containsKey("email");
        }
        assertThatThrownBy(() -> users.insertOne(user(2))).hasMessageContaining("E11000");
        assertThatThrownBy(() -> users.insertOne(user(-2))).hasMessageContaining("validation");
        users.findOneAndUpdate(new Document("email", MARKER + 4), Document.parse("{$set: {seen: true}}"));
        users.updateOne(new Document("n", 6), new Document("$set", new Document("note", MARKER)));
        users.updateOne(user(8), Document.parse("{$set: {tenant: 't4'}}"));
        users.deleteOne(new Document("email", MARKER + 10));
        List.of(
                        "{update: 'orders', updates: [{q: {email: /^@/}, u: {$set: {note: '@'}}, multi: true}]}",
                        "{update: 'orders', updates: [{q: {region: 'EU', n: 300}, u: {$set: {email: '@'}}, upsert: true}]}",
                        "{distinct: 'orders', key: 'email'}",
                        "{count: 'orders', query: {email: '@2'}}",
                        "{explain: {find: 'orders', filter: {email: '@2'}}}",
                        "{aggregate: 'orders', pipeline: [{$group: {_id: '$email'}}, {$sort: {_id: 1}}], cursor: {}}",
                        "{aggregate: 'orders', pipeline: [{$unionWith: 'users'}, {$sortByCount: '$email'}], cursor: {}}",
                        "{createIndexes: 'orders', indexes: [{key: {email: 1}, name: 'email'}]}",
                        "{validate: 'users'}")
                .forEach(this::run);
        admin.run("{tenantStats: 1}");
    }

    private void sampleQueries() {
        for (String name : List.of("users", "orders")) {
            admin.run("{configureQueryAnalyzer: 'saas." + name + "', mode: 'full', samplesPerSecond: 50}");
        }
        List<String> commands = List.of(
                "{find: 'users', filter: {email: '@2'}}",
                "{update: 'orders', updates: [{q: {email: '@2'}, u: {$set: {note: '@'}}, multi: true}]}",
                "{findAndModify: 'users', query: {email: '@2'}, update: {$set: {note: '@'}}}",
                "{delete: 'orders', deletes: [{q: {email: '@'}, limit: 0}]}",
                """
                {aggregate: 'orders', cursor: {}, pipeline: [{$match: {email: '@2'}}, {$lookup: {from: 'users',
                  localField: 'email', foreignField: 'email', pipeline: [{$match: {note: '@'}}], as: 'user'}}]}""");
        Awaiting.await(() -> {
            commands.forEach(this::run);
            return admin.config("sampledQueries").countDocuments(Document.parse("{'cmd.join': {$exists: true}}")) > 0
                    && admin.config("sampledQueries").countDocuments() > 30;
        });

        assertThat(admin.config("sampledQueries").find()).allMatch(sample -> sample.getBoolean("redacted"));
        assertThat(admin.refusal("{analyzeShardKey: 'saas.users', key: {email: 1}}"))
                .isEqualTo(ILLEGAL_OPERATION);
        assertThat(admin.run("{analyzeShardKey: 'saas.orders', key: {email: 1}, readWriteDistribution: false}"))
                .containsKey("keyCharacteristics");
        assertThat(admin.run("{shardKeyReport: 'saas.users'}").toJson())
                .contains("find {email: ?}", "$lookup in orders", "are redacted");
    }

    private void copyAndRestore(String uri) {
        BsonTimestamp time = admin.run("{ping: 1}").get("operationTime", BsonTimestamp.class);
        new UndoRun(
                        uri,
                        "--ns",
                        "saas.users",
                        "--time",
                        time,
                        "--into",
                        "saas.oldUsers",
                        "--dir",
                        directory.resolve("a"))
                .succeeds();
        new UndoRun(uri, "--ns", "saas.orders", "--time", time, "--into", "old", "--dir", directory.resolve("b"))
                .succeeds();
        Map.of("saas.users", "saas.oldUsers", "saas.orders", "old.orders").forEach((original, copy) -> {
            assertThat(admin.row(copy)).containsEntry("key", admin.row(original).get("key"));
            assertThat(admin.config("tags").countDocuments(new Document("ns", copy)))
                    .isEqualTo(2);
        });
        assertThat(saas.getCollection("oldUsers").countDocuments())
                .isEqualTo(saas.getCollection("users").countDocuments());

        admin.run("{moveTenant: 'saas', tenant: 't1', toZone: 'EU', skip: ['indexed', 'orders', 'users']}");
        Document ofCopy = new Document("ns", "saas.oldUsers");
        long withTenant = admin.config("tags").countDocuments(ofCopy);
        time = admin.run("{ping: 1}").get("operationTime", BsonTimestamp.class);
        saas.getCollection("oldUsers").drop();
        new UndoRun(uri, "--ns", "saas.oldUsers", "--time", time, "--apply", "--dir", directory.resolve("c"))
                .succeeds();
        assertThat(admin.config("tags").countDocuments(ofCopy))
                .isEqualTo(withTenant)
                .isGreaterThan(2);
        admin.run("{releaseTenant: 'saas', tenant: 't1'}");
        assertThat(admin.config("tags").countDocuments(ofCopy)).isEqualTo(2);
    }

    private void moveData() {
        for (String shard : List.of("shard2", "shard1")) {
            admin.run("{moveChunk: 'old.orders', find: {region: 'EU', n: 0}, to: '" + shard + "'}");
        }
        String reshard = "{reshardCollection: 'old.orders', key: {region: 1, tenant: 1}, zones: " + ZONES;
        assertThat(admin.refusal(reshard
                        + ", shardDistribution: [{shard: 'shard0', min: {region: MinKey}, max: {region: MaxKey}}]}"))
                .isEqualTo(INVALID_OPTIONS);
        admin.run(reshard + ", dryRun: true}");
        CompletableFuture<Document> resharding = CompletableFuture.supplyAsync(() -> admin.run(reshard + "}"));
        for (int number = 1_000; !resharding.isDone(); number++) {
            client.getDatabase("old").getCollection("orders").insertOne(user(number));
        }
        assertThat(resharding.join()).containsKey("ok");
        admin.run("{checkMetadataConsistency: 1}");
    }
}
