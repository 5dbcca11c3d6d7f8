package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.bson.Document;
import org.bson.types.MaxKey;
import org.bson.types.MinKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What clients are shown of which collections there are and where. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CatalogShownTest {
    private static List<Document> catalog(MongoClient client, String database, String spec) {
        return client.getDatabase(database)
                .aggregate(List.of(
                        Document.parse("{$listClusterCatalog: %s}".formatted(spec)),
                        Document.parse("{$match: {db: 'listed'}}"),
                        Document.parse("{$sort: {ns: 1}}")))
                .into(new ArrayList<>());
    }

    @Test
    void collectionsAreListedWhereverTheyAre(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run("{enableSharding: 'listed', primaryShard: 'shard0'}");
        MongoDatabase listed = client.getDatabase("listed");
        listed.getCollection("plain").insertOne(new Document());
        listed.getCollection("moved").insertOne(new Document());
        listed.createView("view", "plain", List.of());
        admin.run("{shardCollection: 'listed.sharded', key: {k: 1}}");
        listed.getCollection("sharded").insertOne(new Document("k", 1));
        admin.run("{moveCollection: 'listed.moved', toShard: 'shard1'}");
        admin.run("{moveChunk: 'listed.sharded', find: {k: 1}, to: 'shard2'}");
        listed.runCommand(Document.parse("{collMod: 'sharded', validator: {k: {$exists: true}}}"));
        assertThat(listed.listCollectionNames()).containsExactlyInAnyOrder("plain", "moved", "view", "sharded");
        assertThat(listed.listCollections()
                        .filter(Filters.eq("name", "sharded"))
                        .first())
                .extracting(row -> ((Document) row.get("options")).get("validator"))
                .isEqualTo(Document.parse("{k: {$exists: true}}"));

        assertThat(catalog(client, "listed", "{shards: true, tracked: true}"))
                .extracting(
                        row -> row.get("ns"),
                        row -> row.get("type"),
                        row -> row.get("sharded"),
                        row -> row.get("tracked"),
                        row -> row.get("shards"))
                .containsExactly(
                        Assertions.tuple("listed.moved", "collection", false, true, List.of("shard1")),
                        Assertions.tuple("listed.plain", "collection", false, false, List.of("shard0")),
                        Assertions.tuple("listed.sharded", "collection", true, true, List.of("shard2")),
                        Assertions.tuple("listed.view", "view", false, false, List.of("shard0")));
        admin.run("{configureCollectionBalancing: 'listed.sharded', chunkSize: 3}");
        admin.run("{setAllowMigrations: 'listed.sharded', allowMigrations: false}");
        Document balancing =
                catalog(client, "admin", "{balancingConfiguration: true}").get(2);
        assertThat(balancing)
                .containsEntry("balancingEnabled", false)
                .containsEntry(
                        "balancingEnabledReason", Document.parse("{enableBalancing: true, allowMigrations: false}"))
                .containsEntry("chunkSize", 3.0)
                .containsEntry("shardKey", new Document("k", 1))
                .doesNotContainKey("shards");

        admin.run("{movePrimary: 'listed', to: 'shard1'}");
        assertThat(listed.listCollectionNames()).containsExactlyInAnyOrder("plain", "moved", "view", "sharded");
    }

    @Test
    void versionsAreShownByRoutersAndShards(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run("{enableSharding: 'versions', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'versions.things', key: {k: 1}}");
        admin.run("{split: 'versions.things', middle: {k: 5}}");
        admin.run("{split: 'versions.things', middle: {k: 9.5}}");
        admin.run("{moveChunk: 'versions.things', find: {k: 7}, to: 'shard1'}");
        client.getDatabase("versions").getCollection("plain").insertOne(new Document());
        Document whole = admin.run("{getShardVersion: 'versions.things', fullMetadata: true}");
        assertThat(whole.getList("chunks", List.class))
                .containsExactly(
                        List.of(new Document("k", new MinKey()), new Document("k", 5)),
                        List.of(new Document("k", 5), new Document("k", 9.5)),
                        List.of(new Document("k", 9.5), new Document("k", new MaxKey())));
        try (MongoClient shard = MongoClients.create(shared.cluster().shardConnectionString(1))) {
            Admin onShard = new Admin(shard);
            Document mine = onShard.run("{getShardVersion: 'versions.things', fullMetadata: true}");
            assertThat(mine.getString("configServer")).startsWith("config/");
            Document metadata = mine.get("metadata", Document.class);
            assertThat(metadata)
                    .containsEntry("shardVersion", mine.get("global"))
                    .containsEntry("collVersion", whole.get("version"))
                    .containsEntry("collVersionEpoch", whole.get("versionEpoch"))
                    .containsEntry("collVersionTimestamp", whole.get("versionTimestamp"))
                    .containsEntry("keyPattern", new Document("k", 1))
                    .containsEntry("chunks", List.of(List.of(new Document("k", 5), new Document("k", 9.5))));
            assertThat(onShard.run("{getShardVersion: 'versions.none', fullMetadata: true}"))
                    .containsEntry("global", "UNKNOWN")
                    .containsEntry("metadata", new Document());
            assertThat(onShard.run("{checkShardingIndex: 'versions.things', keyPattern: {k: 1}}")
                            .get("ok"))
                    .isEqualTo(1.0);
            assertThat(onShard.refusal("{checkShardingIndex: 'versions.things', keyPattern: {z: 1}}"))
                    .isEqualTo(27);
            assertThat(onShard.run("{getDatabaseVersion: 'versions'}").get("dbVersion"))
                    .isEqualTo("UNKNOWN");
        }
        try (MongoClient primary = MongoClients.create(shared.cluster().shardConnectionString(0))) {
            assertThat(new Admin(primary)
                            .run("{getDatabaseVersion: 'versions'}")
                            .get("dbVersion"))
                    .isEqualTo(admin.run("{getShardVersion: 'versions'}").get("version"));
        }
        admin.run("{split: 'versions.things', middle: {k: 2}}");
        assertThat(admin.run("{getShardVersion: 'versions.things'}").get("version"))
                .as("the router has no need of it")
                .isNotEqualTo(whole.get("version"));
        assertThat(admin.run("{netstat: 1}")).containsEntry("isdbgrid", 1);
    }
}
