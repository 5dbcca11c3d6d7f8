package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The config servers do not act on the replies of a shard's former primary, which lags. */
@NullMarked
@Tag("long")
class FormerPrimaryTest {
    private final EmbeddedCluster cluster =
            EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2).withMembers(3));
    private final MongoClient client = MongoClients.create(cluster.connectionString());
    private final Admin router = new Admin(client);

    @BeforeEach
    void lockTheFormerPrimary() {
        router.run("{balancerStop: 1}");
        int former = Integer.parseInt(cluster.faults().primary("shard1").substring("shard1/".length()));
        cluster.faults().stepDown("shard1");
        try (MongoClient direct = MongoClients.create(cluster.shardConnectionString(1, former))) {
            new Admin(direct).run("{fsync: 1, lock: true}");
        }
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    void aNewCollectionCanBeMoved() {
        router.run("{enableSharding: 'd', primaryShard: 'shard1'}");
        data(client).insertOne(new Document("_id", 1));
        router.run("{moveCollection: 'd.c', toShard: 'shard0'}");
        assertThat(router.owners("d.c")).containsExactly("shard0");
        assertThat(data(client).countDocuments()).isEqualTo(1);
    }
}
