package io.ostraka.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@OstrakaTest
@Tag("cluster")
class FaultInjectionTest {
    @Test
    void anUnavailableShardAffectsOnlyItsChunks(TestCluster cluster) {
        MongoCollection<Document> orders = cluster.shardCollection("orders", Indexes.ascending("_id"));
        Document low = new Document("_id", 1);
        Document high = new Document("_id", 20);
        orders.insertMany(List.of(low, high));
        cluster.splitAt("orders", high);
        // Splitting at an existing boundary succeeds.
        cluster.splitAt("orders", high);
        cluster.moveChunk("orders", low, "shard0");
        cluster.moveChunk("orders", high, "shard1");

        for (Consumer<String> fault : List.<Consumer<String>>of(cluster::stop, cluster::partition)) {
            fault.accept("shard1");
            assertThat(orders.find(low)).containsExactly(low);
            assertThatThrownBy(() -> orders.find(high)
                            .maxTime(100, TimeUnit.MILLISECONDS)
                            .first())
                    .isInstanceOf(MongoException.class);
            cluster.heal();
            assertThat(orders.find(high)).containsExactly(high);
        }
        cluster.restart("config");
        // The extension must heal this to drop the database.
        cluster.stop("shard0");
    }

    @Test
    void aHashedChunkMovesByItsKeyValue(TestCluster cluster) {
        MongoCollection<Document> orders = cluster.shardCollection("orders", Indexes.hashed("_id"));
        for (String shard : List.of("shard1", "shard2", "shard1")) {
            cluster.moveChunk("orders", Filters.eq(7), shard);
            assertThat(orders.find(Filters.eq(7)).explain().toJson()).contains("\"shardName\": \"" + shard);
        }
    }

    @Nested
    @OstrakaTest(shards = 1, members = 3)
    class Replicated {
        @Test
        void writesSurviveEachKindOfFailover(TestCluster cluster) {
            MongoCollection<Document> orders = cluster.database().getCollection("orders");
            orders.insertOne(new Document());
            for (Consumer<String> fault : List.<Consumer<String>>of(
                    member -> cluster.stepDown("shard0"), cluster::stop, cluster::partition)) {
                String before = cluster.primary("shard0");
                fault.accept(before);
                orders.insertOne(new Document());
                assertThat(cluster.primary("shard0")).isNotEqualTo(before);
                cluster.heal();
            }
            cluster.stop("shard0");
            assertThatIllegalStateException()
                    .isThrownBy(() -> cluster.primary("shard0"))
                    .withMessageContaining("no majority");
            cluster.restart("shard0");
            assertThat(orders.countDocuments()).isEqualTo(4);
        }
    }
}
