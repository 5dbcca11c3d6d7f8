package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The config servers hold documents as a shard, and cease to. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConfigShardTest {
    @Test
    void theConfigServersBecomeAShardAndDedicatedAgain() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withBalancerIdle(Duration.ofMillis(200)));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            assertThat(admin.refusal("{transitionToDedicatedConfigServer: 1}")).isEqualTo(70);
            for (int round = 0; round < 2; round++) {
                admin.run("{transitionFromDedicatedConfigServer: 1}");
                admin.run("{transitionFromDedicatedConfigServer: 1}");
                assertThat(admin.run("{listShards: 1}").getList("shards", Document.class))
                        .extracting(shard -> shard.get("_id"))
                        .containsExactlyInAnyOrder("config", "shard0", "shard1");
                String name = "embedded" + round;
                admin.run("{enableSharding: '%s', primaryShard: 'config'}".formatted(name));
                MongoDatabase database = client.getDatabase(name);
                admin.run("{shardCollection: '%s.spread', key: {_id: 'hashed'}}".formatted(name));
                assertThat(admin.owners(name + ".spread")).contains("config");
                List<Document> documents = new ArrayList<>();
                for (int i = 0; i < 300; i++) {
                    documents.add(new Document("_id", i));
                }
                try (MongoChangeStreamCursor<ChangeStreamDocument<Document>> stream =
                        database.watch().cursor()) {
                    database.getCollection("spread").insertMany(documents);
                    database.getCollection("plain").insertMany(documents);
                    for (int i = 0; i < 600; i++) {
                        assertThat(stream.next().getOperationTypeString()).isIn("insert", "create");
                    }
                }
                // Neither keeps anything where it must not stay.
                admin.config("collections")
                        .updateOne(Filters.eq("_id", name + ".spread"), Updates.set("noBalance", true));
                client.getDatabase("other").getCollection("moved").insertOne(new Document());
                admin.run("{moveCollection: 'other.moved', toShard: 'config'}");
                assertThat(client.listDatabaseNames()).contains(name, "config", "admin");
                assertThat(database.listCollectionNames()).containsExactlyInAnyOrder("spread", "plain");
                assertThat(admin.run("{transitionToDedicatedConfigServer: 1}").get("state"))
                        .isEqualTo("started");
                Awaiting.await(() -> admin.run("{transitionToDedicatedConfigServer: 1}")
                        .get("state")
                        .equals("completed"));
                assertThat(admin.owners(name + ".spread")).doesNotContain("config");
                assertThat(admin.owners("other.moved")).doesNotContain("config");
                assertThat(client.getDatabase("other").getCollection("moved").countDocuments())
                        .isEqualTo(round + 1);
                assertThat(database.getCollection("spread").countDocuments()).isEqualTo(300);
                assertThat(database.getCollection("plain").countDocuments()).isEqualTo(300);
                assertThat(admin.config("shards").countDocuments()).isEqualTo(2);
            }
            try (MongoClient config = MongoClients.create(cluster.configConnectionString())) {
                assertThat(new Admin(config).run("{serverStatus: 1}").get("shardingStatistics", Document.class))
                        .containsEntry("countTransitionFromDedicatedConfigServerCompleted", 2L)
                        .containsEntry("countTransitionToDedicatedConfigServerStarted", 2L)
                        .containsEntry("countTransitionToDedicatedConfigServerCompleted", 2L)
                        .containsEntry("configServerInShardCache", false);
            }
            assertThat(admin.run("{checkMetadataConsistency: 1}")
                            .get("cursor", Document.class)
                            .getList("firstBatch", Document.class))
                    .isEmpty();
        }
    }
}
