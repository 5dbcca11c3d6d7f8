package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A write's {@code operationTime} is the time of its change event, whatever others write meanwhile. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OperationTimeTest {
    private static final int WRITERS = 6;
    private static final int ROUNDS = 15;

    @Test
    void aMemberReportsEachWritesOwnTime(@TempDir Path folder) {
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            checkTimes(client, client.getDatabase("times"));
        }
    }

    @Test
    void aRouterReportsEachWritesOwnTime(SharedCluster shared) {
        shared.client()
                .getDatabase("admin")
                .runCommand(Document.parse("{shardCollection: 'operationTimes.things', key: {_id: 'hashed'}}"));
        checkTimes(shared.client(), shared.client().getDatabase("operationTimes"));
    }

    @Test
    void aWriteToSeveralShardsCoversAllItsEvents(SharedCluster shared) {
        MongoClient client = shared.client();
        client.getDatabase("admin")
                .runCommand(Document.parse("{shardCollection: 'operationTimes.spread', key: {_id: 'hashed'}}"));
        MongoCollection<Document> spread = client.getDatabase("operationTimes").getCollection("spread");
        List<Document> documents =
                IntStream.range(0, 40).mapToObj(id -> new Document("_id", id)).toList();
        List<Consumer<ClientSession>> writes = List.of(
                session -> spread.insertMany(session, documents),
                session -> spread.updateMany(session, new Document(), inc("n", 1)),
                session -> session.withTransaction(() -> spread.deleteMany(session, new Document())));
        try (var events = spread.watch().cursor()) {
            for (Consumer<ClientSession> write : writes) {
                BsonTimestamp time = timeOf(client, write);
                for (int i = 0; i < documents.size(); i++) {
                    assertThat(events.next().getClusterTime()).isLessThanOrEqualTo(time);
                }
            }
        }
    }

    @Test
    void aBatchThatEndsWithANoOpCoversTheWriteThatItSaw(@TempDir Path folder) {
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            MongoDatabase database = client.getDatabase("times");
            MongoCollection<Document> things = database.getCollection("things");
            things.insertMany(IntStream.range(-WRITERS, ROUNDS)
                    .mapToObj(id -> new Document("_id", id))
                    .toList());
            concurrently(writer -> {
                for (int round = 0; round < ROUNDS; round++) {
                    List<UpdateOneModel<Document>> batch = List.of(
                            new UpdateOneModel<>(eq(-1 - writer), inc("n", 1)),
                            new UpdateOneModel<>(eq(round), set("done", true)));
                    BsonTimestamp time = timeOf(client, session -> things.bulkWrite(session, batch));
                    assertThat(readAt(database, round, time)).containsEntry("done", true);
                }
            });
        }
    }

    private static void checkTimes(MongoClient client, MongoDatabase database) {
        MongoCollection<Document> things = database.getCollection("things");
        things.insertOne(new Document("_id", -1).append("n", 0));
        Map<String, BsonTimestamp> reported = new ConcurrentHashMap<>();
        try (var events = things.watch().cursor()) {
            concurrently(writer -> {
                for (int round = 0; round < ROUNDS; round++) {
                    int id = writer * ROUNDS + round;
                    BsonTimestamp inserted =
                            timeOf(client, session -> things.insertOne(session, new Document("_id", id)));
                    assertThat(readAt(database, id, inserted)).isNotNull();
                    reported.put("insert " + id, inserted);
                    reported.put(
                            "update " + id, timeOf(client, session -> things.updateOne(session, eq(id), set("a", 1))));
                    reported.put(
                            "replace " + id,
                            timeOf(
                                    client,
                                    session -> session.withTransaction(
                                            () -> things.replaceOne(session, eq(id), new Document()))));
                    reported.put("delete " + id, timeOf(client, session -> things.deleteOne(session, eq(id))));
                    try (ClientSession session = client.startSession()) {
                        int before = things.findOneAndUpdate(session, eq(-1), inc("n", 1))
                                .getInteger("n");
                        reported.put("counter " + (before + 1), session.getOperationTime());
                    }
                }
            });
            assertThat(reported).hasSize(5 * WRITERS * ROUNDS);
            int counter = 0;
            for (int i = 0; i < reported.size(); i++) {
                ChangeStreamDocument<Document> event = events.next();
                int id = event.getDocumentKey().getInt32("_id").getValue();
                String write = id < 0 ? "counter " + ++counter : event.getOperationTypeString() + " " + id;
                assertThat(reported.get(write)).as(write).isEqualTo(event.getClusterTime());
            }
        }
    }

    private static BsonTimestamp timeOf(MongoClient client, Consumer<ClientSession> write) {
        try (ClientSession session = client.startSession()) {
            write.accept(session);
            return session.getOperationTime();
        }
    }

    private static Document readAt(MongoDatabase database, int id, BsonTimestamp time) {
        List<Document> found = database.runCommand(new Document("find", "things")
                        .append("filter", new Document("_id", id))
                        .append("readConcern", new Document("level", "snapshot").append("atClusterTime", time)))
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
        return found.isEmpty() ? null : found.getFirst();
    }

    private static void concurrently(IntConsumer work) {
        List<CompletableFuture<Void>> running = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            int writer = i;
            running.add(CompletableFuture.runAsync(() -> work.accept(writer), Thread::startVirtualThread));
        }
        running.forEach(CompletableFuture::join);
    }
}
