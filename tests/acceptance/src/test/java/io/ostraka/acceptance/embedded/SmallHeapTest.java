package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.ChildProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDateTime;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a group may not hold goes to disk, and a member with little memory stays alive. */
class SmallHeapTest {
    /** How many documents each stored one stands for. */
    private static final int EACH = 100_000;

    @TempDir
    Path folder;

    /** As strings, with what is counted for each, they take more than the heap, and three times what a group may hold. */
    @Test
    @Tag("long")
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void groupsMoreKeysThanItMayHold() {
        groups(1_000_000, 256);
    }

    @Test
    @Tag("long")
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anExpressionHoldsALargeArrayOfSmallDocumentsCompactly() {
        withMember(512, database -> {
            database.getCollection("one").insertOne(new Document());
            List<Document> pipeline = Stream.of(
                            "{$project: {i: {$range: [0, 200000]}}}",
                            "{$unwind: '$i'}",
                            "{$replaceWith: {a: '$i', b: 1, c: {d: 1, e: 1}, of: 1}}",
                            "{$facet: {rows: [{$match: {}}], total: [{$count: 'n'}]}}",
                            "{$project: {all: {$concatArrays: ['$rows', '$total']}}}",
                            "{$unwind: '$all'}",
                            "{$count: 'n'}")
                    .map(Document::parse)
                    .toList();

            assertThat(database.getCollection("one").aggregate(pipeline).first())
                    .containsEntry("n", 200_001);
        });
    }

    @Test
    @Tag("long")
    @Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void groupsFiveMillionKeys() {
        groups(5_000_000, 2_048);
    }

    @Test
    @Tag("long")
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void evictsCachedColumnsWithLongNames() {
        withMember(192, database -> {
            database.runCommand(Document.parse("{create: 'series', timeseries: {timeField: 't'}}"));
            MongoCollection<Document> series = database.getCollection("series");
            series.insertMany(IntStream.range(0, 9_000)
                    .mapToObj(i -> new Document("t", new BsonDateTime(i)))
                    .toList());
            for (int i = 0; i < 220; i++) {
                Document sum = new Document("$sum", "$f" + i + "x".repeat(1 << 20));
                assertThat(series.aggregate(List.of(new Document("$group", new Document("_id", 1).append("sum", sum))))
                                .first())
                        .containsEntry("sum", 0);
            }
        });
    }

    @Test
    @Tag("long")
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void splitVectorReturnsTheKeysThatFitIntoOneReply() {
        withMember(256, database -> {
            MongoCollection<Document> things = database.getCollection("things");
            things.createIndex(new Document("k", 1));
            for (int i = 0; i < 200; i++) {
                things.insertOne(new Document("k", i + "x".repeat(100_000)));
            }
            Document reply = database.runCommand(
                    Document.parse("{splitVector: 'heap.things', keyPattern: {k: 1}, maxChunkSizeBytes: 1}"));
            assertThat(reply.getList("splitKeys", Document.class).size()).isEqualTo(167);
        });
    }

    private void withMember(int heapMegabytes, Consumer<MongoDatabase> test) {
        int port = ChildProcess.freePorts(1);
        try (ChildProcess member = ChildProcess.startInHeap(
                        heapMegabytes,
                        line -> line.contains("Waiting for connections"),
                        "mongod",
                        "--dbpath",
                        folder.toString(),
                        "--port",
                        Integer.toString(port));
                MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + port)) {
            test.accept(client.getDatabase("heap"));
            assertThat(member.output()).doesNotContain("OutOfMemoryError");
        }
    }

    private void groups(int keys, int heapMegabytes) {
        withMember(heapMegabytes, database -> {
            MongoCollection<Document> things = database.getCollection("things");
            for (int i = 0; i < keys / EACH; i++) {
                things.insertOne(new Document("_id", i));
            }
            Document counted = things.aggregate(List.of(
                            Document.parse("{$project: {k: {$range: [0, " + EACH + "]}}}"),
                            Document.parse("{$unwind: '$k'}"),
                            Document.parse("{$group: {_id: {$concat: ['the key of a customer whose number is ',"
                                    + " {$toString: {$add: [{$multiply: ['$_id', " + EACH + "]}, '$k']}}]},"
                                    + " n: {$sum: 1}}}"),
                            Document.parse("{$group: {_id: null, groups: {$sum: 1}, n: {$sum: '$n'}}}")))
                    .first();
            assertThat(counted).containsEntry("groups", keys).containsEntry("n", keys);
            assertThat(things.countDocuments()).isEqualTo(keys / EACH);
        });
    }
}
