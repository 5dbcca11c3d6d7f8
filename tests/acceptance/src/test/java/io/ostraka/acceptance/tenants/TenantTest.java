package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ConnectionString;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Sees, rejects and moves single tenants. The zone EU has shard0 and shard1, and the zone US has shard2. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class TenantTest {
    private static final int ILLEGAL_OPERATION = 20;

    private EmbeddedCluster cluster;
    private MongoClient client;
    private Admin admin;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT
                .withShards(3)
                .withRouters(2)
                .withBalancerIdle(Duration.ofMillis(50))
                .withOrphanDelay(Duration.ZERO)
                .withAuthentication("secret"));
        client = MongoClients.create(cluster.connectionString(0));
        admin = new Admin(client);
        Map.of("shard0", "EU", "shard1", "EU", "shard2", "US")
                .forEach((shard, zone) -> run("{addShardToZone: '%s', zone: '%s'}", shard, zone));
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private Document run(String command, Object... values) {
        return admin.run(String.format(Locale.ROOT, command, values));
    }

    private MongoDatabase database(String name) {
        run("{enableSharding: '%s', primaryShard: 'shard0'}", name);
        run("{configureTenants: '%s', field: 'tenant'}", name);
        return client.getDatabase(name);
    }

    private void shardByRegion(String namespace, String options) {
        Stream.of("EU", "US")
                .forEach(zone -> run(
                        "{updateZoneKeyRange: '%s', min: {region: '%s'}, max: {region: '%<s~'}, zone: '%<s'}",
                        namespace, zone));
        run("{shardCollection: '%s', key: {region: 1, tenant: 1, _id: 1}%s}", namespace, options);
    }

    private static void fill(MongoCollection<Document> collection) {
        collection.insertMany(IntStream.range(0, 40)
                .mapToObj(i -> new Document("region", i % 4 < 3 ? "EU" : "US")
                        .append("tenant", "t" + i % 4)
                        .append("email", "e" + i))
                .toList());
    }

    private List<Document> violations(String database, String kind) {
        return admin.run("{zoneViolations: 1}").getList("violations", Document.class).stream()
                .filter(each -> each.getString("ns").startsWith(database + ".")
                        && each.get("kind").equals(kind))
                .toList();
    }

    private List<String> zones(String namespace) {
        return admin.config("tags")
                .find(new Document("ns", namespace))
                .sort(new Document("min", 1))
                .map(row ->
                        (row.get("tag") + " " + row.get("min") + " " + row.get("max")).replaceAll(", \\w+=MinKey", ""))
                .into(new ArrayList<>());
    }

    private static Set<String> shardsOf(MongoCollection<Document> collection, Document filter) {
        return collection
                .find(filter)
                .explain()
                .getEmbedded(List.of("queryPlanner", "winningPlan"), Document.class)
                .getList("shards", Document.class)
                .stream()
                .map(shard -> shard.getString("shardName"))
                .collect(Collectors.toSet());
    }

    @Test
    void statisticsAddUpRoutersAndCollectionsOfReadableDatabases() {
        MongoDatabase seen = database("seen");
        fill(database("unseen").getCollection("users"));
        shardByRegion("seen.users", "");
        fill(seen.getCollection("users"));
        seen.getCollection("files").insertOne(new Document("tenant", "t3").append("data", "x".repeat(10_000)));
        try (MongoClient second = MongoClients.create(cluster.connectionString(1))) {
            MongoCollection<Document> users = second.getDatabase("seen").getCollection("users");
            assertThat(users.find(new Document("tenant", "t1")).batchSize(4)).hasSize(10);
        }
        seen.getCollection("users").updateMany(new Document("tenant", "t1"), Document.parse("{$set: {n: 1}}"));
        admin.run("{createUser: 'reader', pwd: 'secret', roles: [{role: 'read', db: 'seen'}]}");

        try (MongoClient reader = MongoClients.create("mongodb://reader:secret@"
                + new ConnectionString(cluster.connectionString(0)).getHosts().getFirst())) {
            Map<Object, Document> rows = new Admin(reader)
                    .run("{tenantStats: 1}").getList("tenants", Document.class).stream()
                            .collect(Collectors.toMap(row -> row.get("db") + "." + row.get("tenant"), row -> row));
            assertThat(rows).containsOnlyKeys("seen.t0", "seen.t1", "seen.t2", "seen.t3");
            assertThat(rows.get("seen.t1")).containsEntry("operations", 4L).containsEntry("estimated", List.of());
            assertThat(rows.get("seen.t1").getLong("micros")).isPositive();
            assertThat(rows.get("seen.t3").getLong("bytes")
                            - rows.get("seen.t2").getLong("bytes"))
                    .isBetween(10_000L, 10_100L);
            assertThat(new Admin(reader).refusal("{tenantStats: 'unseen'}")).isEqualTo(13);
            assertThat(new Admin(reader).refusal("{configureTenants: 'seen', enabled: false}"))
                    .isEqualTo(13);
        }
        run("{configureTenants: 'seen', enabled: false}");
        assertThat(admin.refusal("{tenantStats: 'seen'}")).isEqualTo(ILLEGAL_OPERATION);
    }

    @Test
    void aRejectionSparesOtherTenants() {
        MongoCollection<Document> users = database("limited").getCollection("users");
        users.insertMany(List.of(new Document("tenant", 1), new Document("tenant", 2)));
        String setting =
                "{setQuerySettings: {find: 'users', filter: {tenant: 0}, $db: 'limited'}, settings: {%s: {user: 'root@admin', tenant: %s}}}";

        run(setting, "rejectFrom", "1");

        assertThatThrownBy(() -> users.find(new Document("tenant", 1L)).iterator())
                .hasMessageContaining("QueryRejectedBySettings");
        assertThat(users.find(new Document("tenant", 2))).hasSize(1);
        run(setting, "acceptFrom", "1.0");
        assertThat(users.find(new Document("tenant", 1))).hasSize(1);
    }

    @Test
    void aDedicatedShardHoldsOnlyItsTenantUntilItIsReleased() {
        MongoDatabase saas = database("dedicated");
        shardByRegion("dedicated.users", "");
        shardByRegion("dedicated.empty", "");
        run("{shardCollection: 'dedicated.events', key: {tenant: 'hashed'}}");
        run(
                "{shardCollection: 'dedicated.readings', key: {tenant: 1}, timeseries: {timeField: 't', metaField: 'tenant'}}");
        run("{shardCollection: 'dedicated.orders', key: {tenant: 1, _id: 1}}");
        run("{shardCollection: 'dedicated.lines', key: {tenant: 1, email: 1}, colocateWith: 'dedicated.orders'}");
        run("{shardCollection: 'dedicated.sessions', key: {_id: 'hashed', tenant: 1}}");
        List<String> moved = List.of("users", "events", "orders", "lines");
        Stream.concat(moved.stream(), Stream.of("sessions", "plans"))
                .map(saas::getCollection)
                .forEach(TenantTest::fill);
        saas.runCommand(Document.parse(
                "{createIndexes: 'events', indexes: [{key: {email: 1}, name: 'email', unique: true, global: true}]}"));
        List<String> before = zones("dedicated.users");
        String move = "{moveTenant: 'dedicated', tenant: '%s', toShard: '%s', skip: ['plans', 'sessions']}";

        assertThatThrownBy(() -> run("{moveTenant: 'dedicated', tenant: 't1', toShard: 'shard1'}"))
                .hasMessageContainingAll("plans (it is not sharded)", "sessions (")
                .hasMessageNotContaining("users (");
        assertThatThrownBy(() -> run(move, "t3", "shard1")).hasMessageContaining("belongs to zone 'US'");
        assertThatThrownBy(() -> run(move, "t3", "shard2")).hasMessageContaining("only shard of zone 'US'");
        assertThatThrownBy(() -> run(move, "t1", "shard0")).hasMessageContaining("movePrimary");
        assertThat(zones("dedicated.users")).isEqualTo(before);

        run(move, "t1", "shard1");
        assertThat(run(move, "t1", "shard1").getList("ranges", Document.class)).hasSize(5);
        Awaiting.await(
                Duration.ofSeconds(90), () -> violations("dedicated", "chunks").isEmpty());

        for (String name : moved) {
            for (int tenant = 0; tenant < 3; tenant++) {
                Document filter = new Document("region", "EU").append("tenant", "t" + tenant);
                assertThat(shardsOf(saas.getCollection(name), filter).contains("shard1"))
                        .as("%s %s", name, filter)
                        .isEqualTo(tenant == 1);
                assertThat(saas.getCollection(name).countDocuments(filter)).isEqualTo(10);
            }
        }
        run("{shardCollection: 'dedicated.later', key: {k: 'hashed'}}");
        assertThat(admin.config("chunks")
                        .find(new Document("shard", "shard1"))
                        .map(chunk -> admin.config("collections")
                                .find(new Document("uuid", chunk.get("uuid")))
                                .first()
                                .getString("_id")))
                .filteredOn(name -> name.startsWith("dedicated."))
                .containsExactlyInAnyOrder(
                        "dedicated.users",
                        "dedicated.empty",
                        "dedicated.events",
                        "dedicated.readings",
                        "dedicated.orders",
                        "dedicated.lines");
        run(
                "{updateZoneKeyRange: 'dedicated.planned', min: {tenant: 't1'}, max: {tenant: 't1!'}, zone: 'tenant-shard1'}");
        run("{shardCollection: 'dedicated.planned', key: {tenant: 1}}");
        run("{shardCollection: 'dedicated.follower', key: {tenant: 1}, colocateWith: 'dedicated.orders'}");
        for (String name : List.of("planned", "follower")) {
            fill(saas.getCollection(name));
            assertThat(shardsOf(saas.getCollection(name), new Document("tenant", "t1")))
                    .containsExactly("shard1");
            assertThat(saas.getCollection(name).countDocuments()).isEqualTo(40);
            saas.getCollection(name).drop();
        }
        for (String refused : List.of(
                "{moveChunk: 'dedicated.later', find: {k: 1}, to: 'shard1'}",
                "{movePrimary: 'dedicated', to: 'shard1'}",
                "{moveCollection: 'dedicated.plans', toShard: 'shard1'}",
                "{removeShardFromZone: 'shard1', zone: 'tenant-shard1'}",
                String.format(Locale.ROOT, move, "t2", "shard1"))) {
            assertThat(admin.refusal(refused)).as(refused).isEqualTo(ILLEGAL_OPERATION);
        }

        String byHand = "{updateZoneKeyRange: 'dedicated.future', min: {k: 1}, max: {k: 2}, zone: %s}";
        run(byHand, "'tenant-shard1'");
        assertThatThrownBy(() -> run("{releaseTenant: 'dedicated', tenant: 't1'}"))
                .hasMessageContainingAll("ZoneStillInUse", "dedicated.future");
        run(byHand, "null");
        run("{releaseTenant: 'dedicated', tenant: 't1'}");

        assertThat(zones("dedicated.users")).isEqualTo(before);
        assertThat(zones("dedicated.events")).isEmpty();
        assertThat(admin.config("shards").find(new Document("_id", "shard1")).first())
                .containsEntry("tags", List.of("EU"))
                .doesNotContainKey("dedicatedTo");
    }

    @Test
    void aMovedTenantIsReportedInSkippedCollections() {
        MongoDatabase saas = database("grown");
        run("{shardCollection: 'grown.first', key: {tenant: 1}}");
        fill(saas.getCollection("plain"));
        run("{moveTenant: 'grown', tenant: 't1', toZone: 'US', skip: ['plain']}");
        run("{shardCollection: 'grown.follower', key: {tenant: 1}, colocateWith: 'grown.first'}");
        run("{shardCollection: 'grown.later', key: {tenant: 1}}");
        Stream.of("follower", "later", "plain").map(saas::getCollection).forEach(TenantTest::fill);
        saas.getCollection("plans").insertOne(new Document("tenant", "t2"));

        assertThat(violations("grown", "tenant"))
                .extracting(each -> List.of(each.get("ns"), each.get("tenant"), each.get("zone"), each.get("shard")))
                .containsExactly(List.of("grown.plain", "t1", "US", "shard0"));

        saas.getCollection("plain").drop();
        assertThat(violations("grown", "tenant")).isEmpty();
        saas.drop();
    }

    @Test
    void zonedDataStaysInItsZone() {
        MongoDatabase saas = database("zoned");
        MongoCollection<Document> users = saas.getCollection("users");
        shardByRegion("zoned.users", "");
        fill(users);
        String index = "{createIndexes: '%s', indexes: [{key: {email: 1}, name: 'email', global: %s}]}";

        assertThat(admin.refusal(
                        "{moveChunk: 'zoned.users', find: {region: 'EU', tenant: 't0', _id: 0}, to: 'shard2'}"))
                .isEqualTo(ILLEGAL_OPERATION);
        assertThat(admin.refusal("{unshardCollection: 'zoned.users', toShard: 'shard2'}"))
                .isEqualTo(ILLEGAL_OPERATION);
        assertThatThrownBy(() -> saas.runCommand(Document.parse(String.format(Locale.ROOT, index, "users", "true"))))
                .hasMessageContaining("has zones");
        assertThat(violations("zoned", "chunks")).isEmpty();

        run("{shardCollection: 'zoned.late', key: {tenant: 1}}");
        fill(saas.getCollection("late"));
        saas.runCommand(Document.parse(String.format(Locale.ROOT, index, "late", "true")));
        run("{configureQueryAnalyzer: 'zoned.late', mode: 'full', samplesPerSecond: 50}");
        Awaiting.await(() ->
                saas.getCollection("late").find(new Document("tenant", "t0")).first() != null
                        && admin.config("sampledQueries").countDocuments() > 0);
        assertThatThrownBy(() -> run("{moveTenant: 'zoned', tenant: 't0', toZone: 'US'}"))
                .hasMessageContaining("global index email");
        assertThat(admin.refusal(
                        "{updateZoneKeyRange: 'zoned.late', min: {tenant: 'a'}, max: {tenant: 'b'}, zone: 'EU'}"))
                .isEqualTo(ILLEGAL_OPERATION);
        saas.runCommand(Document.parse(String.format(Locale.ROOT, index, "late", "{zone: 'US'}")));

        run("{moveTenant: 'zoned', tenant: 't0', toZone: 'US'}");

        Awaiting.await(
                Duration.ofSeconds(90),
                () -> violations("zoned", "chunks").isEmpty()
                        && violations("zoned", "orphans").isEmpty());
        assertThat(shardsOf(users, Document.parse("{region: 'EU', tenant: 't0'}")))
                .containsExactly("shard2");
        assertThat(saas.getCollection("late").find(new Document("email", "e4"))).hasSize(1);
        assertThat(violations("zoned", "samples")).hasSize(1);
        assertThat(violations("zoned", "history"))
                .extracting(each -> each.get("ns") + " " + each.get("zone"))
                .contains("zoned.users US", "zoned.late US");
    }
}
