package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoWriteException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A tenant that was moved in data format 11 has only its ranges, as 0.8.0 writes them. */
@Timeout(120)
class TenantUpgradeTest {
    @TempDir
    Path directory;

    @Test
    void aTenantsZoneIsDerivedFromItsRangesUntilItCanBeStored() throws IOException {
        Fixtures.unzip("format6-members1.zip", directory);
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(2).withFolder(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            MongoDatabase saas = client.getDatabase("saas");
            admin.run("{balancerStop: 1}");
            admin.run("{addShardToZone: 'shard1', zone: 'EU'}");
            admin.run("{enableSharding: 'saas', primaryShard: 'shard0'}");
            admin.run("{configureTenants: 'saas', field: 'tenant'}");
            admin.run("{shardCollection: 'saas.users', key: {region: 1, tenant: 1}}");
            insert(saas, "users", "west");
            insert(saas, "users", "south");
            insert(saas, "plans", "west");
            admin.run("{moveTenant: 'saas', tenant: 't1', toZone: 'EU', skip: ['plans']}");
            admin.config("tags").deleteOne(new Document("min.region", "south"));

            assertThatThrownBy(() -> insert(saas, "users", "east")).hasMessageContaining("zone 'EU'");
            saas.getCollection("users").updateMany(new Document(), Document.parse("{$set: {n: 1}}"));
            insert(saas, "plans", "east");
            admin.run("{shardCollection: 'saas.later', key: {tenant: 1}}");
            assertThat(admin.config("tags").countDocuments(new Document("ns", "saas.later")))
                    .isOne();
            assertThat(admin.run("{zoneViolations: 1}").getList("violations", Document.class))
                    .filteredOn(each -> each.get("kind").equals("tenant"))
                    .extracting(each -> each.get("ns"))
                    .containsExactly("saas.plans", "saas.users");
            assertThat(admin.config("tenantZones").countDocuments()).isZero();

            admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            Awaiting.await(() -> admin.config("tenantZones").countDocuments() == 1);
            assertThat(admin.config("tenantZones").find().first())
                    .containsEntry("zone", "EU")
                    .containsEntry("skip", List.of("plans"));
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase saas = client.getDatabase("saas");
            assertThatThrownBy(() -> insert(saas, "plain", "west")).isInstanceOf(MongoWriteException.class);
            insert(saas, "plans", "west");
        }
    }

    private static void insert(MongoDatabase database, String collection, String region) {
        database.getCollection(collection).insertOne(new Document("region", region).append("tenant", "t1"));
    }
}
