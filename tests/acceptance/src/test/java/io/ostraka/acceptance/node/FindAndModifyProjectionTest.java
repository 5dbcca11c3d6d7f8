package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;

class FindAndModifyProjectionTest {
    @Test
    void aFailingProjectionChangesNothing() {
        try (var cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT);
                var client = MongoClients.create(cluster.connectionString())) {
            var database = client.getDatabase("d");
            database.getCollection("c").insertOne(new Document("_id", 1));
            for (String write : List.of(
                    "remove: true", "update: {$set: {a: 1}}", "query: {_id: 2}, update: {}, upsert: true, new: true")) {
                Document command = Document.parse("{findAndModify: 'c', fields: {x: {$size: '$_id'}}, " + write + "}");
                assertThatThrownBy(() -> database.runCommand(command)).hasMessageContaining("17124");
                assertThat(database.getCollection("c").find()).as(write).containsExactly(new Document("_id", 1));
            }
        }
    }
}
