package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A donor skips superseded updates of large documents, but not those that take a document out of the range. */
class LargeDocumentCatchUpTest {
    /** The documents alternate between two shard key values. */
    @ParameterizedTest
    @ValueSource(strings = {"[0, 1]", "[{x: 1, y: 1}, {y: 1, x: 1}]"})
    @Tag("long")
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void everyDocumentArrivesOnceWithItsLastUpdate(String values) {
        List<Object> keys = Document.parse("{keys: " + values + "}").getList("keys", Object.class);
        String moved = new Document("a.k", keys.getLast()).toJson();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Consumer<String> admin = command -> client.getDatabase("admin").runCommand(Document.parse(command));
            admin.accept("{balancerStop: 1}");
            admin.accept("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.accept("{shardCollection: 'd.large', key: {'a.k': 1}}");
            admin.accept("{split: 'd.large', middle: {'a.k': 1}}");
            MongoCollection<Document> large = client.getDatabase("d").getCollection("large");
            AtomicBoolean stop = new AtomicBoolean();
            List<CompletableFuture<Document>> writers = IntStream.range(0, 8)
                    .mapToObj(id -> CompletableFuture.supplyAsync(
                            () -> write(large, id, keys, stop), Thread::startVirtualThread))
                    .toList();
            try {
                for (int i = 1; i <= 12; i++) {
                    admin.accept("{moveChunk: 'd.large', find: " + moved + ", to: 'shard" + i % 2 + "'}");
                }
                admin.accept("{reshardCollection: 'd.large', key: {_id: 'hashed'}}");
            } finally {
                stop.set(true);
            }
            List<Document> expected =
                    writers.stream().map(CompletableFuture::join).toList();
            assertThat(large.find().projection(new Document("text", 0)).into(new ArrayList<>()))
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    /** Updates one document until stopped, and returns its last state without the text. */
    private static Document write(MongoCollection<Document> large, int id, List<Object> keys, AtomicBoolean stop) {
        Random random = new Random(id);
        int key = 1;
        int count = 0;
        large.insertOne(state(id, keys.get(key), count).append("text", "x".repeat(200_000)));
        for (; !stop.get(); count++) {
            Document filter =
                    new Document("_id", id).append("a.k", keys.get(key)).append("n", count);
            key = random.nextInt(6) == 0 ? 1 - key : key;
            Document update = new Document("$set", new Document("a.k", keys.get(key)).append("n", count + 1));
            assertThat(large.findOneAndUpdate(filter, update)).as("%s", filter).isNotNull();
        }
        return state(id, keys.get(key), count);
    }

    private static Document state(int id, Object key, int count) {
        return new Document("_id", id).append("a", new Document("k", key)).append("n", count);
    }
}
