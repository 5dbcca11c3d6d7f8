package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Resharding runs a stream for each pair of shards, whose polls must leave time for the work itself. */
@Tag("long")
class ManyShardsTest {
    @Test
    @Timeout(600)
    void reshardsAcrossFiftyShards() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(50));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            var admin = client.getDatabase("admin");
            var things = client.getDatabase("d").getCollection("things");
            List<Document> documents = IntStream.range(0, 1_000)
                    .mapToObj(i -> new Document("_id", i).append("k", -i))
                    .toList();
            admin.runCommand(Document.parse("{shardCollection: 'd.things', key: {_id: 'hashed'}}"));
            things.insertMany(documents);
            admin.runCommand(Document.parse("{reshardCollection: 'd.things', key: {k: 'hashed'}}"));
            assertThat(things.find().sort(new Document("_id", 1))).containsExactlyElementsOf(documents);
        }
    }
}
