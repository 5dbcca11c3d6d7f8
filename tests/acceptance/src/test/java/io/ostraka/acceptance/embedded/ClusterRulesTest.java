package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What is set for the requests of a whole cluster, through a router. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterRulesTest {
    private static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }

    @Test
    void clientsWritesAreBlockedUntilTheyAreNot(SharedCluster shared) {
        MongoClient client = shared.client();
        MongoCollection<Document> things = client.getDatabase("cluster_rules").getCollection("things");
        things.insertOne(new Document("_id", 1));
        admin(client, "{setUserWriteBlockMode: 1, global: true}");
        try {
            assertThatThrownBy(() -> things.insertOne(new Document("_id", 2)))
                    .isInstanceOfSatisfying(
                            MongoCommandException.class,
                            refused -> assertThat(refused.getErrorCode()).isEqualTo(371));
            for (String write : List.of(
                    "{aggregate: 1, pipeline: [{$documents: [{}]}, {$merge: {into: {db: 'cluster_rules', coll: 'things'}}}], cursor: {}}",
                    "{shardCollection: 'cluster_rules.others', key: {a: 1}}",
                    "{reshardCollection: 'cluster_rules.things', key: {a: 1}}")) {
                assertThatThrownBy(() -> admin(client, write), "%s", write).hasMessageContaining("UserWritesBlocked");
            }
            assertThat(things.find()).hasSize(1);
        } finally {
            admin(client, "{setUserWriteBlockMode: 1, global: false}");
        }
        things.insertOne(new Document("_id", 2));
        things.drop();
    }

    @Test
    void parametersHoldForAllRouters(SharedCluster shared) {
        MongoClient client = shared.client();
        admin(client, "{setClusterParameter: {defaultMaxTimeMS: {readOperations: 600000}}}");
        assertThat(admin(client, "{getClusterParameter: ['defaultMaxTimeMS']}")
                        .getList("clusterParameters", Document.class))
                .containsExactly(new Document("_id", "defaultMaxTimeMS").append("readOperations", 600_000));
        admin(client, "{setClusterParameter: {defaultMaxTimeMS: {readOperations: 0}}}");
    }

    @Test
    void connectionsThatWereDroppedAreMadeAnew(SharedCluster shared) {
        MongoClient client = shared.client();
        List<String> hosts = new ArrayList<>(
                admin(client, "{connPoolStats: 1}").get("hosts", Document.class).keySet());
        assertThat(hosts).isNotEmpty();
        client.getDatabase("admin").runCommand(new Document("dropConnections", 1).append("hostAndPort", hosts));
        assertThat(client.getDatabase("config").getCollection("shards").find()).isNotEmpty();
    }
}
