package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.CursorType;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.CreateCollectionOptions;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A later primary reuses the idents of an aborted transaction's indexes, and the record IDs of deleted documents. */
@Tag("long")
class ReusedIdentifiersTest {
    @Test
    void aTailableCursorDoesNotSkipADocument() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            client.getDatabase("d")
                    .createCollection(
                            "queue", new CreateCollectionOptions().capped(true).sizeInBytes(4_096));
            MongoCollection<Document> queue =
                    client.getDatabase("d").getCollection("queue").withWriteConcern(WriteConcern.W2);
            queue.insertOne(new Document("_id", 1));
            try (var cursor = queue.find().cursorType(CursorType.Tailable).cursor()) {
                queue.deleteOne(cursor.next());
                cluster.faults().stepDown("shard0");
                queue.insertOne(new Document("_id", 2));

                assertThatThrownBy(cursor::tryNext).hasMessageContaining("CappedPositionLost");
            }
        }
    }

    @Test
    void anIndexDoesNotGetTheKeysOfAnAbortedOne() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(2));
                MongoClient client = MongoClients.create(cluster.connectionString());
                ClientSession session = client.startSession()) {
            MongoCollection<Document> users = client.getDatabase("d").getCollection("users");
            users.insertOne(new Document("email", "a").append("name", "a"));
            session.startTransaction();
            client.getDatabase("d").getCollection("aborted").insertOne(session, new Document());
            session.abortTransaction();
            cluster.faults().stepDown("shard0");
            users.createIndex(new Document("name", 1));
            users.createIndex(new Document("email", 1));
            cluster.faults().stepDown("shard0");

            users.insertOne(new Document("email", "b").append("name", "b"));

            assertThat(users.countDocuments(new Document("name", "b"))).isOne();
            assertThat(users.countDocuments(new Document("email", "b"))).isOne();
        }
    }
}
