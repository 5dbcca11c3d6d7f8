package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.util.List;
import org.bson.Document;

/** Checks the contents of the fixture that release 0.3.0 wrote. */
final class Format6Data {
    private Format6Data() {}

    static void verify(MongoDatabase database) {
        MongoCollection<Document> users = database.getCollection("users");
        assertThat(users.countDocuments()).isEqualTo(40);
        assertThat(users.find(new Document("city", 1))).hasSize(10);
        assertThat(users.listIndexes())
                .filteredOn(index -> index.containsKey("global"))
                .extracting(index -> index.getString("name"))
                .containsExactly("email_1", "city_1");
        for (int id = 100; id < 108; id++) {
            Document duplicate = new Document("_id", id).append("email", "u7");
            assertThatThrownBy(() -> users.insertOne(duplicate)).hasMessageContaining("E11000");
        }
        assertThat(database.runCommand(new Document("validate", "users"))).containsEntry("valid", true);

        for (String name : List.of("metrics", "shardedMetrics")) {
            assertThat(database.getCollection(name).countDocuments()).isEqualTo(40);
            Document listed = database.listCollections()
                    .filter(new Document("name", name))
                    .first();
            assertThat(listed.getEmbedded(List.of("options", "expireAfterSeconds"), Number.class)
                            .longValue())
                    .isEqualTo(2_000_000_000L);
        }
    }
}
