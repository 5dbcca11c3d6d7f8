package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One document that many clients change at once: their writes are done together, and look as if each had been alone. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HotDocumentTest {
    private static final int WRITERS = 16;
    private static final int EACH = 100;

    @TempDir
    Path folder;

    private OneNode node;
    private MongoClient client;
    private MongoCollection<Document> things;

    @BeforeEach
    void start() {
        node = new OneNode(folder.resolve("data"));
        client = MongoClients.create(
                "mongodb://127.0.0.1:" + node.port() + "/?directConnection=true&retryWrites=true&maxPoolSize=50");
        things = client.getDatabase("test").getCollection("things");
        things.createIndex(Indexes.ascending("n"));
        things.createIndex(
                Indexes.ascending("u"), new IndexOptions().unique(true).sparse(true));
        things.insertOne(new Document("_id", 1).append("n", 0));
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    /** What many threads do, each with its number. */
    private interface Work {
        void run(int writer, int time);
    }

    private static void together(Work work) throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                int writer = i;
                all.add(threads.submit(() -> IntStream.range(0, EACH).forEach(time -> work.run(writer, time))));
            }
            for (Future<?> each : all) {
                each.get();
            }
        }
    }

    private int n() {
        return things.find(eq("_id", 1)).first().getInteger("n");
    }

    private void isSound() {
        assertThat(client.getDatabase("test").runCommand(new Document("validate", "things")))
                .containsEntry("valid", true);
        assertThat(things.countDocuments(eq("n", n()))).isEqualTo(1);
    }

    @Test
    void everyWriterSeesTheOneBeforeAndNobodyTwice() throws Exception {
        Queue<Integer> seen = new ConcurrentLinkedQueue<>();
        FindOneAndUpdateOptions after = new FindOneAndUpdateOptions().returnDocument(ReturnDocument.AFTER);
        List<Integer> events = new ArrayList<>();
        try (MongoCursor<ChangeStreamDocument<Document>> stream = things.watch().cursor()) {
            together((_, _) -> seen.add(
                    things.findOneAndUpdate(eq("_id", 1), inc("n", 1), after).getInteger("n")));
            while (events.size() < WRITERS * EACH) {
                events.add(stream.next()
                        .getUpdateDescription()
                        .getUpdatedFields()
                        .getInt32("n")
                        .getValue());
            }
        }
        List<Integer> all = IntStream.rangeClosed(1, WRITERS * EACH).boxed().toList();
        assertThat(seen).containsExactlyInAnyOrderElementsOf(all);
        assertThat(events).isEqualTo(all);
        isSound();
    }

    /** Writes that fail, match no more, change nothing, take a key or are given up do so alone. */
    @Test
    void nobodysFateIsAnothersButTheirCommonOne() throws Exception {
        long seed = Seeds.fresh();
        AtomicInteger certain = new AtomicInteger();
        AtomicInteger possible = new AtomicInteger();
        together((writer, time) -> {
            Random random = new Random(seed + 1_000 * writer + time);
            switch (random.nextInt(6)) {
                case 0 -> fails(() -> things.updateOne(eq("_id", 1), inc("_id", 1)));
                case 1 -> things.updateOne(eq("_id", 1), set("same", true));
                case 2 -> {
                    boolean did = things.updateOne(and(eq("_id", 1), lt("n", 100)), inc("n", 1))
                                    .getModifiedCount()
                            == 1;
                    certain.addAndGet(did ? 1 : 0);
                }
                case 3 -> {
                    things.updateOne(eq("_id", 1), combine(inc("n", 1), set("u", writer * EACH + time)));
                    certain.incrementAndGet();
                }
                case 4 -> {
                    Optional<MongoException> late = attempt(() -> client.getDatabase("test")
                            .runCommand(new Document("findAndModify", "things")
                                    .append("query", new Document("_id", 1))
                                    .append("update", inc("n", 1))
                                    .append("maxTimeMS", 1 + random.nextInt(5))));
                    (late.isPresent() ? possible : certain).incrementAndGet();
                }
                default -> {
                    assertThat(things.updateOne(eq("_id", 1), inc("n", 1)).getModifiedCount())
                            .isEqualTo(1);
                    certain.incrementAndGet();
                }
            }
        });
        assertThat(n()).as("seed %d", seed).isBetween(certain.get(), certain.get() + possible.get());
        isSound();
    }

    private static Optional<MongoException> attempt(Runnable write) {
        try {
            write.run();
            return Optional.empty();
        } catch (MongoException failed) {
            return Optional.of(failed);
        }
    }

    private static void fails(Runnable write) {
        assertThat(attempt(write)).isPresent();
    }
}
