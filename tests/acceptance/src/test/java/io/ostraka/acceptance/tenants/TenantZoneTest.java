package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.UpdateOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** A moved tenant stays in its zone. Each test has its own database on shard0; shard1 is in the zone EU, and shard2 in US. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class TenantZoneTest {
    private static final String MOVE = "{moveTenant: 'DB', tenant: 't1', toZone: 'EU'}";

    private EmbeddedCluster cluster;
    private MongoClient client;
    private Admin admin;
    private String database = "";
    private int databases;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(3));
        client = MongoClients.create(cluster.connectionString());
        admin = new Admin(client);
        admin.run("{balancerStop: 1}");
        admin.run("{addShardToZone: 'shard1', zone: 'EU'}");
        admin.run("{addShardToZone: 'shard2', zone: 'US'}");
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @BeforeEach
    void createDatabase() {
        database = "saas" + databases++;
        run("{enableSharding: 'DB', primaryShard: 'shard0'}");
        run("{configureTenants: 'DB', field: 'tenant'}");
    }

    private Document run(String command) {
        return admin.run(command.replace("DB", database));
    }

    private MongoCollection<Document> collection(String name) {
        return client.getDatabase(database).getCollection(name);
    }

    private void insert(String name, String document) {
        collection(name).insertOne(Document.parse(document));
    }

    private List<String> zones(String name) {
        return admin.config("tags")
                .find(new Document("ns", database + "." + name))
                .map(row -> row.getString("tag"))
                .into(new ArrayList<>());
    }

    private String shardOf(String name, String filter) {
        return collection(name)
                .find(Document.parse(filter))
                .explain()
                .getEmbedded(List.of("queryPlanner", "winningPlan"), Document.class)
                .getList("shards", Document.class)
                .getFirst()
                .getString("shardName");
    }

    @Test
    void aLaterCollectionStartsWithTheTenantInItsZone() {
        run("{shardCollection: 'DB.first', key: {tenant: 1}}");
        run(MOVE);
        insert("first", "{tenant: 't1', note: 'its chunk has not moved yet'}");
        collection("first").drop();

        run("{shardCollection: 'DB.ranged', key: {tenant: 1, _id: 1}}");
        run("{shardCollection: 'DB.hashed', key: {tenant: 'hashed'}}");
        run("{shardCollection: 'DB.series', key: {tenant: 1}, timeseries: {timeField: 't', metaField: 'tenant'}}");

        for (String name : List.of("ranged", "hashed", "series")) {
            insert(name, "{tenant: 't1', t: {$date: 0}}");
            assertThat(zones(name)).containsExactly("EU");
        }
        assertThat(shardOf("ranged", "{tenant: 't1'}")).isEqualTo("shard1");
        assertThat(shardOf("hashed", "{tenant: 't1'}")).isEqualTo("shard1");

        client.getDatabase(database).drop();
        run("{shardCollection: 'DB.ranged', key: {tenant: 1, _id: 1}}");
        assertThat(zones("ranged")).isEmpty();
    }

    @Test
    void aFailedShardCollectionLeavesNoRange() {
        run(MOVE);
        insert("filled", "{tenant: 't2'}");

        assertThatThrownBy(() -> run("{shardCollection: 'DB.filled', key: {tenant: 1}}"))
                .hasMessageContaining("index");
        assertThatThrownBy(() -> run("{shardCollection: 'DB.other', key: {tenant: 1}, globalUniqueIndexes: true}"))
                .hasMessageContaining("has zones");

        assertThat(zones("filled")).isEmpty();
        assertThat(zones("other")).isEmpty();
    }

    @Test
    void aNewPrefixIsRejectedOnEveryWritePathUntilItHasARange() {
        run("{shardCollection: 'DB.users', key: {region: 1, tenant: 1, _id: 1}}");
        insert("users", "{_id: 1, region: 'west', tenant: 't1'}");
        run(MOVE);
        MongoCollection<Document> users = collection("users");
        Document east = Document.parse("{_id: 2, region: 'east', tenant: 't1'}");

        try (ClientSession session = client.startSession()) {
            List<Runnable> writes = List.of(
                    () -> users.insertOne(east),
                    () -> session.withTransaction(() -> users.insertOne(session, east)),
                    () -> users.updateOne(east, Document.parse("{$set: {n: 1}}"), new UpdateOptions().upsert(true)),
                    () -> users.updateOne(
                            Document.parse("{_id: 1, region: 'west', tenant: 't1'}"),
                            Document.parse("{$set: {region: 'east'}}"),
                            new UpdateOptions().bypassDocumentValidation(true)));
            for (Runnable write : writes) {
                assertThatThrownBy(write::run).hasMessageContainingAll("zone 'EU'", "prefixes: [{region: VALUE}]");
            }
        }
        insert("users", "{region: 'east', tenant: 't2'}");
        assertThatThrownBy(() -> run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', prefixes: [{country: 'x'}]}"))
                .hasMessageContaining("country");

        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', prefixes: [{region: 'east'}]}");
        run(MOVE);
        users.insertOne(east);
        run("{shardCollection: 'DB.later', key: {region: 1, tenant: 1}}");
        assertThat(zones("later")).containsExactly("EU", "EU");

        run("{releaseTenant: 'DB', tenant: 't1'}");
        insert("users", "{region: 'north', tenant: 't1'}");
    }

    @Test
    void aCollectionThatCannotKeepTheTenantRejectsItUntilItIsSkipped() {
        run(MOVE);
        run("{shardCollection: 'DB.sessions', key: {_id: 'hashed'}}");

        for (String name : List.of("plain", "sessions")) {
            insert(name, "{tenant: 't2'}");
            assertThatThrownBy(() -> insert(name, "{tenant: 't1'}")).hasMessageContaining("in skip");
            assertThatThrownBy(
                            () -> collection(name).updateMany(new Document(), Document.parse("{$set: {tenant: 't1'}}")))
                    .hasMessageContaining("in skip");
        }
        run("{moveCollection: 'DB.plain', toShard: 'shard1'}");
        insert("plain", "{tenant: 't1'}");

        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', skip: ['plain', 'sessions']}");
        insert("sessions", "{tenant: 't1'}");
    }

    @Test
    void aSkippedCollectionKeepsItsRange() {
        run("{shardCollection: 'DB.users', key: {tenant: 1}}");
        run("{shardCollection: 'DB.orders', key: {tenant: 1}}");
        run(MOVE);

        run("{moveTenant: 'DB', tenant: 't1', toZone: 'US', skip: ['orders']}");

        assertThat(zones("users")).containsExactly("US");
        assertThat(zones("orders")).containsExactly("EU");
        insert("orders", "{tenant: 't1'}");
        run("{releaseTenant: 'DB', tenant: 't1'}");
        assertThat(zones("orders")).isEmpty();
    }

    @Test
    void aReshardingKeepsTheTenantInItsZone() {
        run("{shardCollection: 'DB.users', key: {tenant: 1}}");
        insert("users", "{region: 'west', tenant: 't1'}");
        run(MOVE);

        assertThatThrownBy(() -> run("{reshardCollection: 'DB.users', key: {_id: 'hashed'}, zones: []}"))
                .hasMessageContaining("releaseTenant");
        run("{reshardCollection: 'DB.users', key: {region: 1, tenant: 1}}");

        assertThat(zones("users")).containsExactly("EU");
        assertThat(shardOf("users", "{region: 'west', tenant: 't1'}")).isEqualTo("shard1");
        insert("users", "{region: 'west', tenant: 't1'}");
    }

    @Test
    void aReshardingRemovesTheRangeOfASkippedCollectionOnlyOnRequest() {
        run("{shardCollection: 'DB.users', key: {tenant: 1}}");
        insert("users", "{tenant: 't1'}");
        run(MOVE);
        run("{moveTenant: 'DB', tenant: 't1', toZone: 'US', skip: ['users']}");

        assertThatThrownBy(() -> run("{reshardCollection: 'DB.users', key: {_id: 'hashed'}}"))
                .hasMessageContaining("has zones");
        assertThat(zones("users")).containsExactly("EU");

        run("{reshardCollection: 'DB.users', key: {_id: 'hashed'}, zones: []}");
        assertThat(zones("users")).isEmpty();
    }

    @Test
    void theTenantFieldStaysWhileATenantIsMoved() {
        run(MOVE);

        run("{configureTenants: 'DB', field: 'tenant'}");
        for (String change : List.of("field: 'org'", "enabled: false")) {
            assertThatThrownBy(() -> run("{configureTenants: 'DB', " + change + "}"))
                    .hasMessageContaining("releaseTenant");
        }

        run("{releaseTenant: 'DB', tenant: 't1'}");
        run("{configureTenants: 'DB', field: 'org'}");
    }

    @Test
    void aSkippedCollectionWithARangeAcceptsANewPrefix() {
        run("{shardCollection: 'DB.users', key: {region: 1, tenant: 1}}");
        insert("users", "{region: 'west', tenant: 't1'}");
        run(MOVE);
        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', skip: ['users']}");

        insert("users", "{region: 'east', tenant: 't1'}");

        assertThat(run("{zoneViolations: 1}").getList("violations", Document.class))
                .anySatisfy(violation ->
                        assertThat(violation).containsEntry("kind", "tenant").containsEntry("ns", database + ".users"));
    }

    @Test
    void manyPrefixesOfOtherTenantsDoNotBlockAMovedOne() {
        run("{shardCollection: 'DB.users', key: {region: 1, tenant: 1}}");
        insert("users", "{region: 'west', tenant: 't1'}");
        run(MOVE);
        for (int region = 0; region < 70; region++) {
            insert("users", "{region: " + region + ", tenant: 't2'}");
        }

        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', prefixes: [{region: 'east'}]}");
        insert("users", "{region: 'east', tenant: 't1'}");
        run(
                "{reshardCollection: 'DB.users', key: {region: 1, tenant: 1}, forceRedistribution: true, numInitialChunks: 1}");

        assertThat(zones("users")).containsExactly("EU", "EU");
    }

    @Test
    void aHashedPrefixWithoutDocumentsKeepsItsRange() {
        run("{shardCollection: 'DB.users', key: {region: 'hashed', tenant: 1}}");
        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', prefixes: [{region: 'west'}]}");
        run("{moveTenant: 'DB', tenant: 't1', toZone: 'US', prefixes: [{region: 'east'}]}");

        insert("users", "{region: 'west', tenant: 't1'}");
        run(MOVE);

        assertThat(zones("users")).containsExactly("EU", "EU");
    }

    @Test
    void aSkippedCollectionStaysSkippedAfterARename() {
        insert("plain", "{tenant: 't1'}");
        run("{shardCollection: 'DB.sessions', key: {_id: 'hashed'}}");
        run("{moveTenant: 'DB', tenant: 't1', toZone: 'EU', skip: ['plain', 'sessions']}");
        insert("later", "{tenant: 't2'}");

        for (String name : List.of("plain", "sessions")) {
            assertThatThrownBy(() -> run("{renameCollection: 'DB." + name + "', to: 'DB.later'}"))
                    .hasMessageContaining("exists");
            run("{renameCollection: 'DB." + name + "', to: 'DB." + name + "2'}");
            insert(name + "2", "{tenant: 't1'}");
        }
        assertThatThrownBy(() -> insert("later", "{tenant: 't1'}")).hasMessageContaining("in skip");
    }
}
