package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A donor forwards writes to documents without a shard key even when they are outside the migrating range. */
@Tag("scaled")
class MissingKeyMigrationTest {
    private static final int KEYED = 100;
    private static final int WRITERS = 3;
    private static final int MIGRATIONS = TestSize.of(12, 40);

    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void writesDuringTheCommitLeaveTheCountersCorrect() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withRouters(2));
                MongoClient client = MongoClients.create(cluster.connectionString(0));
                MongoClient other = MongoClients.create(cluster.connectionString(1));
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            MongoDatabase admin = client.getDatabase("admin");
            admin.runCommand(Document.parse("{balancerStop: 1}"));
            admin.runCommand(Document.parse("{enableSharding: 'd', primaryShard: 'shard0'}"));
            admin.runCommand(Document.parse("{shardCollection: 'd.things', key: {k: 1}}"));
            admin.runCommand(Document.parse("{split: 'd.things', middle: {k: 0}}"));
            MongoCollection<Document> things = client.getDatabase("d").getCollection("things");
            things.insertMany(IntStream.range(0, KEYED)
                    .mapToObj(i -> new Document("k", i))
                    .toList());
            things.insertMany(IntStream.range(0, WRITERS)
                    .mapToObj(i -> new Document("_id", i))
                    .toList());

            AtomicBoolean stop = new AtomicBoolean();
            List<CompletableFuture<Void>> clients = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                Document filter = new Document("_id", i).append("k", null);
                clients.add(CompletableFuture.runAsync(
                        () -> {
                            while (!stop.get()) {
                                things.updateOne(filter, Document.parse("{$inc: {n: 1}}"));
                            }
                        },
                        threads));
            }
            // A router that learns of the commit early makes the recipient refresh before the donor notifies it.
            clients.add(CompletableFuture.runAsync(
                    () -> {
                        while (!stop.get()) {
                            other.getDatabase("admin").runCommand(new Document("flushRouterConfig", 1));
                            var _ = other.getDatabase("d")
                                    .getCollection("things")
                                    .find(new Document("k", 0))
                                    .first();
                        }
                    },
                    threads));
            try {
                for (int i = 1; i <= MIGRATIONS; i++) {
                    admin.runCommand(Document.parse("{moveChunk: 'd.things', find: {k: 0}, to: 'shard" + i % 2 + "'}"));
                    assertThat(things.estimatedDocumentCount())
                            .as("after migration %d", i)
                            .isEqualTo(KEYED + WRITERS);
                }
            } finally {
                stop.set(true);
            }
            clients.forEach(CompletableFuture::join);
        }
    }
}
