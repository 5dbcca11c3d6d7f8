package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** An {@code $out} that ends before its end leaves nothing behind. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KilledOutputTest {
    @TempDir
    Path folder;

    private static List<String> temporary(MongoDatabase database) {
        return database.listCollectionNames().into(new ArrayList<>()).stream()
                .filter(name -> name.startsWith("tmp."))
                .toList();
    }

    /** Kills a pipeline that would work for minutes, once it has begun to write. */
    private static void kill(MongoClient client) throws Exception {
        MongoDatabase database = client.getDatabase("killedOut");
        MongoCollection<Document> things = database.getCollection("things");
        things.insertMany(
                IntStream.range(0, 5_000).mapToObj(i -> new Document("_id", i)).toList());
        database.getCollection("target").insertOne(new Document("_id", "was"));
        List<Document> pipeline = List.of(
                Document.parse("{$project: {x: {$sum: {$range: [0, 100000]}}}}"), Document.parse("{$out: 'target'}"));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            CompletableFuture<Void> running = CompletableFuture.runAsync(
                    () -> things.aggregate(pipeline).comment("killed out").toCollection(), threads);
            Awaiting.await(() -> !temporary(database).isEmpty());
            MongoDatabase admin = client.getDatabase("admin");
            List<Document> found = admin.aggregate(List.of(
                            new Document("$currentOp", new Document("localOps", true)),
                            new Document("$match", new Document("command.comment", "killed out"))))
                    .into(new ArrayList<>());
            assertThat(found).hasSize(1);
            admin.runCommand(
                    new Document("killOp", 1).append("op", found.getFirst().get("opid")));
            assertThatThrownBy(() -> running.get(30, TimeUnit.SECONDS))
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(MongoException.class);
        } finally {
            threads.shutdown();
        }
        assertThat(temporary(database)).isEmpty();
        assertThat(database.getCollection("target").find().into(new ArrayList<>()))
                .containsExactly(new Document("_id", "was"));
    }

    @Test
    void onOneMemberAndWhenItStartsAgain() throws Exception {
        String left = "tmp.agg_out.11111111-2222-3333-4444-555555555555";
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            kill(client);
            // As a killed server leaves it.
            client.getDatabase("killedOut").createCollection(left);
            client.getDatabase("killedOut").createCollection("tmp.own");
        }
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            MongoDatabase database = client.getDatabase("killedOut");
            Awaiting.await(() -> temporary(database).equals(List.of("tmp.own")));
            assertThatThrownBy(() -> database.getCollection(left).insertOne(new Document()))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(26));
            assertThatThrownBy(
                            () -> database.getCollection(left).renameCollection(new MongoNamespace("killedOut.again")))
                    .hasMessageContaining("Run the operation again");
            database.getCollection("things")
                    .aggregate(List.of(new Document("$out", "again")))
                    .toCollection();
            assertThat(database.getCollection("again").countDocuments()).isEqualTo(5_000);
        }
    }

    @Test
    void throughARouter(SharedCluster shared) throws Exception {
        kill(shared.client());
    }
}
