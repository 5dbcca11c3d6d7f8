package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router and 21 members, more than a host can have, fill their caches in one heap of 512 MB. */
@Tag("long")
class CrowdedProcessTest {
    private static final int SHARDS = 6;
    private static final int HEAP_MEGABYTES = 512;

    /** 36 MB for each member, which is more than a lone one caches of its Raft log. */
    private static final int DOCUMENTS = SHARDS * 3_600;

    private static final int DOCUMENT_BYTES = 10_000;
    private static final int BATCH = 200;

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void fullCachesLeaveHalfOfTheHeapToRequests() throws Exception {
        int port = ChildProcess.freePorts(1 + 3 * (SHARDS + 1));
        try (ChildProcess process = ChildProcess.startInHeap(
                        HEAP_MEGABYTES,
                        line -> line.contains("mongodb://"),
                        "cluster",
                        "--shards=" + SHARDS,
                        "--members=3",
                        "--port=" + port,
                        "--data=" + directory);
                MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + port)) {
            new Admin(client).run("{shardCollection: 'test.events', key: {_id: 'hashed'}}");
            MongoDatabase database = client.getDatabase("test");
            MongoCollection<Document> events = database.getCollection("events");
            events.createIndex(new Document("a", 1));
            events.createIndex(new Document("b", 1));

            try (var stream = events.watch().cursor()) {
                fillLogsAndStreamQueues(events);
                fillPlanCaches(events);
                assertThat(liveMegabytes(process)).isLessThan(HEAP_MEGABYTES / 2);
                assertThat(stream.next().getOperationTypeString()).isEqualTo("insert");
            }
            overloadRouter(client, events);
            assertThat(process.output()).doesNotContain("OutOfMemoryError");
        }
    }

    private static void fillLogsAndStreamQueues(MongoCollection<Document> events) {
        inParallel(4, client -> {
            Random random = new Random(client);
            for (int first = client * BATCH; first < DOCUMENTS; first += 4 * BATCH) {
                events.insertMany(IntStream.range(first, first + BATCH)
                        .mapToObj(id -> event(id, DOCUMENT_BYTES, random))
                        .toList());
            }
        });
    }

    private static void fillPlanCaches(MongoCollection<Document> events) {
        inParallel(4, client -> {
            for (int i = 0; i < 250; i++) {
                Document filter = new Document("a", i).append("b", i).append(client + "f" + i + "x".repeat(2_000), 1);
                assertThat(events.find(filter)).isEmpty();
            }
        });
    }

    /** Large writes fill the pool and long queries the cores, while DDL operations need the config servers. */
    private static void overloadRouter(MongoClient client, MongoCollection<Document> events) {
        List<Document> slow = List.of(
                Document.parse("{$match: {a: {$lt: 600, $gte: 0}}}"),
                Document.parse("{$project: {n: {$sum: {$range: [0, {$add: ['$a', 10000]}]}}}}"),
                Document.parse("{$group: {_id: '$n'}}"));
        List<Integer> groups = Collections.synchronizedList(new ArrayList<>());
        inParallel(24, number -> {
            switch (number % 3) {
                case 0 -> events.insertOne(event(-1 - number, 12_000_000, new Random(number)));
                case 1 ->
                    groups.add(events.aggregate(slow).into(new ArrayList<>()).size());
                default -> new Admin(client).run(new Document("enableSharding", "database" + number));
            }
        });
        assertThat(groups).hasSize(8).containsOnly(600);
        assertThat(events.countDocuments()).isEqualTo(DOCUMENTS + 8);
    }

    private static Document event(int id, int bytes, Random random) {
        byte[] payload = new byte[bytes];
        random.nextBytes(payload);
        return new Document("_id", id).append("a", id).append("b", id).append("payload", payload);
    }

    /** The histogram collects all garbage first, and ends with the total. */
    private static long liveMegabytes(ChildProcess process) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        List<String> histogram = new ProcessBuilder(jcmd, Long.toString(process.pid()), "GC.class_histogram")
                .start()
                .inputReader()
                .readAllLines();
        return Long.parseLong(histogram.getLast().replaceAll(".* ", "")) >> 20;
    }

    private static void inParallel(int clients, IntConsumer client) {
        IntStream.range(0, clients)
                .mapToObj(number -> CompletableFuture.runAsync(() -> client.accept(number), Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
