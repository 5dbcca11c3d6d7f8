package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Until a new collection has joined its group, it has no zones, so the balancer moves its chunk off a dedicated shard. */
@Timeout(120)
class ColocatedTenantTest {
    @Test
    void noMigrationTakesATenantOffItsShardAfterTheCollectionHasJoined() {
        try (EmbeddedCluster cluster = start();
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'saas', primaryShard: 'shard0'}");
            admin.run("{configureTenants: 'saas', field: 'tenant'}");
            admin.run("{shardCollection: 'saas.orders', key: {tenant: 1, _id: 1}}");
            admin.run("{moveTenant: 'saas', tenant: 't1', toShard: 'shard1'}");
            Awaiting.await(() -> shardOfTenant(admin, "saas.orders").equals("shard1"));

            for (int i = 0; i < 4; i++) {
                String follower = "saas.follower" + i;
                admin.run("{shardCollection: '" + follower + "', key: {tenant: 1}, colocateWith: 'saas.orders'}");

                assertThat(admin.config("movePlans").find(new Document("ns", follower).append("to", "shard0")))
                        .isEmpty();
                assertThat(shardOfTenant(admin, follower)).isEqualTo("shard1");
            }
        }
    }

    @Test
    void aCollectionJoinsWhileItsLeaderMovesIntoAZone() {
        try (EmbeddedCluster cluster = start();
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{addShardToZone: 'shard1', zone: 'US'}");
            for (int i = 0; i < 4; i++) {
                String database = "saas" + i;
                admin.run("{enableSharding: 'DB', primaryShard: 'shard0'}".replace("DB", database));
                admin.run("{configureTenants: 'DB', field: 'tenant'}".replace("DB", database));
                admin.run("{shardCollection: 'DB.orders', key: {tenant: 1}}".replace("DB", database));
                admin.run("{moveTenant: 'DB', tenant: 't1', toZone: 'US'}".replace("DB", database));
                admin.run("{shardCollection: 'DB.lines', key: {tenant: 1}, colocateWith: 'DB.orders'}"
                        .replace("DB", database));

                Awaiting.await(() -> shardOfTenant(admin, database + ".lines").equals("shard1"));
            }
        }
    }

    @Test
    void aCollectionJoinsWhileItsLeaderSplits() {
        try (EmbeddedCluster cluster = start();
                MongoClient client = MongoClients.create(cluster.connectionString());
                ClientSession session = client.startSession()) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{addShardToZone: 'shard1', zone: 'US'}");
            admin.run("{enableSharding: 'saas', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'saas.orders', key: {tenant: 1}}");
            admin.run("{shardCollection: 'saas.lines', key: {tenant: 1}}");
            admin.run("{moveChunk: 'saas.lines', find: {tenant: 't1'}, to: 'shard1'}");
            admin.run("{updateZoneKeyRange: 'saas.orders', min: {tenant: 't1'}, max: {tenant: 't2'}, zone: 'US'}");

            // The open transaction delays the migration's commit.
            session.startTransaction();
            client.getDatabase("saas").getCollection("lines").insertOne(session, new Document("tenant", "t1"));
            CompletableFuture<Document> joining = CompletableFuture.supplyAsync(
                    () -> admin.run("{shardCollection: 'saas.lines', key: {tenant: 1}, colocateWith: 'saas.orders'}"),
                    Thread::startVirtualThread);
            Awaiting.await(() -> joining.isDone() || admin.config("movePlans").countDocuments() > 0);
            admin.run("{split: 'saas.orders', middle: {tenant: 't1'}}");
            session.commitTransaction();

            assertThat(joining.join()).containsEntry("ok", 1.0);
            assertThat(shardOfTenant(admin, "saas.lines")).isEqualTo("shard0");
        }
    }

    private static EmbeddedCluster start() {
        return EmbeddedCluster.start(ClusterSettings.DEFAULT
                .withShards(2)
                .withBalancerIdle(Duration.ofMillis(1))
                .withOrphanDelay(Duration.ZERO));
    }

    private static String shardOfTenant(Admin admin, String namespace) {
        Document chunk = admin.config("chunks")
                .find(new Document("uuid", admin.row(namespace).get("uuid")).append("min.tenant", "t1"))
                .first();
        return chunk == null ? "" : chunk.getString("shard");
    }
}
