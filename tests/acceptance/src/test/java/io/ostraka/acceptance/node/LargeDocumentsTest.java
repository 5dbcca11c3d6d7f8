package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.types.Binary;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Large documents take their own paths through routers, replies and the oplog. */
@Timeout(120)
class LargeDocumentsTest {
    private static final String ENABLE_FORMAT = "{setFeatureCompatibilityVersion: '8.0', confirm: true}";

    @TempDir
    Path directory;

    private static Document document(int id) {
        byte[] data = new byte[id % 5 == 4 ? 10 : 200_000];
        new Random(id).nextBytes(data);
        return new Document("_id", id).append("data", new Binary(data));
    }

    @Test
    void insertEventsSurviveUpdatesDeletesADropAndARestart() {
        List<Document> documents =
                IntStream.range(0, 30).mapToObj(LargeDocumentsTest::document).toList();
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(1).withFolder(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            client.getDatabase("admin").runCommand(Document.parse(ENABLE_FORMAT));
            MongoCollection<Document> files = client.getDatabase("d").getCollection("files");
            files.insertMany(documents);
            assertThat(files.find()).containsExactlyElementsOf(documents);
            files.updateMany(Document.parse("{_id: {$lt: 10}}"), Document.parse("{$unset: {data: 1}}"));
            files.deleteMany(Document.parse("{_id: {$gte: 20}}"));
            assertThat(files.aggregate(Stream.of("{$unionWith: 'files'}", "{$skip: 25}", "{$count: 'n'}")
                            .map(Document::parse)
                            .toList()))
                    .containsExactly(new Document("n", 15));
            files.drop();
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase database = client.getDatabase("d");
            assertThat(database.getCollection("files").find()).isEmpty();
            try (var stream = database.watch(List.of(Document.parse("{$match: {operationType: 'insert'}}")))
                    .startAtOperationTime(new BsonTimestamp(1, 0))
                    .cursor()) {
                for (Document inserted : documents) {
                    assertThat(stream.next().getFullDocument()).isEqualTo(inserted);
                }
            }
        }
    }
}
