package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.AggregateIterable;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;

class ColocatedJoinTest {

    @Test
    void thePrimaryShardJoinsOnlyWhatItHolds() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withRouters(2));
                MongoClient stale = MongoClients.create(cluster.connectionString(0));
                MongoClient other = MongoClients.create(cluster.connectionString(1))) {
            Admin admin = new Admin(other);
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            MongoDatabase database = stale.getDatabase("d");
            List<Document> documents = IntStream.range(0, 20)
                    .mapToObj(id -> new Document("_id", id))
                    .toList();
            for (String name : List.of("left", "split", "moved")) {
                database.getCollection(name).insertMany(documents);
                assertThat(join(database, name).explain().get("splitPipeline")).isNull();
                assertJoined(database, name, 1);
            }
            database.createView("view", "split", List.of());

            admin.run("{shardCollection: 'd.split', key: {_id: 1}}");
            admin.run("{split: 'd.split', middle: {_id: 10}}");
            admin.run("{moveChunk: 'd.split', find: {_id: 10}, to: 'shard1'}");
            admin.run("{moveCollection: 'd.moved', toShard: 'shard1'}");
            other.getDatabase("d").getCollection("split").insertOne(new Document("_id", 20));
            other.getDatabase("d").getCollection("moved").insertOne(new Document("_id", 20));
            database.getCollection("left").insertOne(new Document("_id", 20));

            for (String name : List.of("split", "moved", "view")) {
                assertJoined(database, name, 1);
                assertThat(join(database, name).explain().get("splitPipeline")).isNotNull();
            }
            assertJoined(database, "absent", 0);
        }
    }

    private static AggregateIterable<Document> join(MongoDatabase database, String from) {
        return database.getCollection("left")
                .aggregate(List.of(Aggregates.lookup(from, "_id", "_id", "joined")))
                .batchSize(7);
    }

    private static void assertJoined(MongoDatabase database, String from, int matches) {
        assertThat(join(database, from))
                .hasSize((int) database.getCollection("left").countDocuments())
                .allSatisfy(each ->
                        assertThat(each.getList("joined", Document.class)).hasSize(matches));
    }
}
