package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.IndexOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An index build as others see it. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class IndexBuildTest {
    private static final int DOCUMENTS = 20_000;

    @TempDir
    Path folder;

    @Test
    void showsHowFarItIsAndLetsOthersWrite() throws Exception {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client();
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            MongoCollection<Document> things = client.getDatabase("built").getCollection("things");
            things.insertMany(IntStream.range(0, DOCUMENTS)
                    .mapToObj(i -> new Document("_id", i).append("n", -i))
                    .toList());
            Document seen = null;
            int written = 0;
            // A build may be over before anybody looks; then there is another.
            while (seen == null) {
                Future<String> build = threads.submit(() -> things.createIndex(new Document("n", 1)));
                while (!build.isDone() && seen == null) {
                    seen = progress(client);
                    things.insertOne(new Document("_id", DOCUMENTS + written).append("n", written++));
                }
                assertThat(build.get()).isEqualTo("n_1");
                assertThat(things.find().hintString("n_1").into(new ArrayList<>()))
                        .hasSize(DOCUMENTS + written);
                things.dropIndex("n_1");
            }
            assertThat(seen.getString("msg"))
                    .matches("Index Build: (scanning collection|inserting keys from external sorter into index): .*");
            Document progress = seen.get("progress", Document.class);
            assertThat(progress.getLong("done")).isBetween(0L, progress.getLong("total"));
            assertThat(progress.getLong("total")).isBetween((long) DOCUMENTS, (long) DOCUMENTS + written);
        }
    }

    @Test
    void leavesNothingWhenItIsKilled() throws Exception {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client();
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            MongoCollection<Document> things = client.getDatabase("built").getCollection("things");
            things.insertMany(IntStream.range(0, DOCUMENTS)
                    .mapToObj(i -> new Document("_id", i).append("n", -i))
                    .toList());
            MongoCommandException killed = null;
            while (killed == null) {
                Future<String> build = threads.submit(() -> things.createIndex(new Document("n", 1)));
                Document seen = null;
                while (!build.isDone() && seen == null) {
                    seen = progress(client);
                }
                if (seen != null) {
                    client.getDatabase("admin")
                            .runCommand(new Document("killOp", 1).append("op", seen.getInteger("opid")));
                }
                try {
                    build.get();
                    things.dropIndex("n_1");
                } catch (ExecutionException refused) {
                    killed = (MongoCommandException) refused.getCause();
                }
            }
            assertThat(killed.getErrorCodeName()).isEqualTo("Interrupted");
            assertThat(things.listIndexes()).hasSize(1);
            assertThat(things.createIndex(new Document("n", 1))).isEqualTo("n_1");
            assertThat(things.find().hintString("n_1").into(new ArrayList<>())).hasSize(DOCUMENTS);
        }
    }

    @Test
    void whoAsksForTheSameIsAnsweredWhenItCanBeUsed() throws Exception {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client();
                ExecutorService threads = Executors.newFixedThreadPool(4)) {
            MongoCollection<Document> things = client.getDatabase("built").getCollection("things");
            things.insertMany(IntStream.range(0, DOCUMENTS)
                    .mapToObj(i -> new Document("_id", i).append("n", -i))
                    .toList());
            List<Future<Integer>> found = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                found.add(threads.submit(() -> {
                    things.createIndex(new Document("n", 1));
                    return things.find(new Document("n", -7))
                            .hintString("n_1")
                            .into(new ArrayList<>())
                            .size();
                }));
            }
            for (Future<Integer> each : found) {
                assertThat(each.get()).isEqualTo(1);
            }
        }
    }

    @Test
    void documentsWrittenDuringTheBuildAreIndexedAsTheyEnd() throws Exception {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client();
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            MongoDatabase database = client.getDatabase("built");
            MongoCollection<Document> things = database.getCollection("things");
            Random random = new Random(1);
            things.insertMany(IntStream.range(0, 2 * DOCUMENTS)
                    .mapToObj(i -> new Document("_id", i).append("n", List.of(random.nextInt(), random.nextInt(), i)))
                    .toList());
            // The scan must cross a gap of several slices.
            things.deleteMany(Document.parse("{_id: {$gte: 5000, $lt: 25000}}"));
            for (int round = 0; round < 3; round++) {
                Future<String> build = threads.submit(() -> things.createIndex(new Document("n", 1)));
                while (!build.isDone()) {
                    int from = random.nextInt(25_000, 2 * DOCUMENTS);
                    Document some = new Document("_id", new Document("$gte", from).append("$lt", from + 20));
                    things.updateMany(
                            some,
                            new Document(
                                    "$set", new Document(random.nextBoolean() ? "n.0" : "other", random.nextInt())));
                    things.deleteOne(new Document("_id", random.nextInt(5_000)));
                }
                assertThat(build.get()).isEqualTo("n_1");
                assertThat(database.runCommand(new Document("validate", "things")))
                        .containsEntry("valid", true);
                assertThat(things.countDocuments(new Document(), new CountOptions().hintString("n_1")))
                        .isEqualTo(things.countDocuments());
                things.dropIndex("n_1");
            }
        }
    }

    @Test
    @Tag("long")
    void aUniqueBuildFindsADuplicateInAnotherSegment() {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client()) {
            MongoDatabase database = client.getDatabase("built");
            MongoCollection<Document> things = database.getCollection("things");
            // Keys of this size fill the memory of the merge after a few runs, which ends the segment.
            for (int i = 0; i <= 9; i++) {
                things.insertOne(new Document("_id", i).append("k", i % 9 + "x".repeat(8_500_000)));
            }
            IndexOptions unique = new IndexOptions().unique(true);
            assertThatThrownBy(() -> things.createIndex(new Document("k", 1), unique))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(11000));
            things.deleteOne(new Document("_id", 0));
            things.createIndex(new Document("k", 1), unique);
            assertThat(things.find().hintString("k_1").map(thing -> thing.getInteger("_id")))
                    .containsExactly(9, 1, 2, 3, 4, 5, 6, 7, 8);
        }
    }

    @Test
    void droppingTheCollectionAbortsTheBuild() throws Exception {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client();
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            MongoCollection<Document> things = client.getDatabase("built").getCollection("things");
            Throwable failure = null;
            while (failure == null) {
                things.insertMany(IntStream.range(0, DOCUMENTS)
                        .mapToObj(i -> new Document("n", List.of(i, -i)))
                        .toList());
                CompletableFuture<String> build =
                        CompletableFuture.supplyAsync(() -> things.createIndex(new Document("n", 1)), threads);
                Document seen = null;
                while (!build.isDone() && seen == null) {
                    seen = progress(client);
                }
                things.drop();
                failure = build.handle((_, error) -> error).get();
            }
            assertThat(failure.getCause())
                    .isInstanceOfSatisfying(
                            MongoCommandException.class,
                            e -> assertThat(e.getErrorCodeName()).isEqualTo("IndexBuildAborted"));
        }
    }

    private static Document progress(MongoClient client) {
        return client.getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$currentOp: {}}"),
                        Document.parse("{$match: {'command.createIndexes': 'things', msg: {$exists: true}}}")))
                .first();
    }
}
