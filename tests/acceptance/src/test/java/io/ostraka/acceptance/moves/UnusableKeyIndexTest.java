package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class UnusableKeyIndexTest {
    @Test
    void aNewKeyDuplicatesNeitherAnIndexNorItsName() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Consumer<String> admin = command -> client.getDatabase("admin").runCommand(Document.parse(command));
            Consumer<String> reshard = field ->
                    admin.accept("{reshardCollection: 'shop.c', numInitialChunks: 1, key: {" + field + ": 1}}");
            MongoCollection<Document> collection = client.getDatabase("shop").getCollection("c");
            collection.createIndex(new Document("h", 1), new IndexOptions().hidden(true));
            collection.createIndex(new Document("s", 1), new IndexOptions().sparse(true));
            collection.createIndex(new Document("m", 1));
            assertThatThrownBy(() -> admin.accept("{shardCollection: 'shop.c', key: {h: 1}}"))
                    .hasMessageContainingAll("InvalidOptions", "Unhide");

            admin.accept("{shardCollection: 'shop.c', key: {_id: 1}}");
            collection.insertOne(Document.parse("{_id: 1, m: [1, 2]}"));
            collection.replaceOne(new Document("_id", 1), Document.parse("{h: 1, s: 1, m: 1}"));
            assertThatThrownBy(() -> reshard.accept("h")).hasMessageContainingAll("InvalidOptions", "Unhide");
            reshard.accept("m");
            reshard.accept("s");
            assertThat(collection.listIndexes())
                    .extracting(index -> index.get("name"))
                    .containsExactlyInAnyOrder("_id_", "h_1", "m_1", "s_1", "s_1_shardKey");
        }
    }
}
