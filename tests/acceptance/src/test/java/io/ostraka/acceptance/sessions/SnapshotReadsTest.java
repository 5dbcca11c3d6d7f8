package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Accumulators;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot sessions of the Java driver: finds, aggregates and distincts of one moment, on a member and over shards. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SnapshotReadsTest {
    private static final ClientSessionOptions SNAPSHOT =
            ClientSessionOptions.builder().snapshot(true).build();

    private static MongoCollection<Document> sharded(MongoClient client, String name) {
        MongoDatabase admin = client.getDatabase("admin");
        MongoCollection<Document> things = client.getDatabase(name).getCollection("things");
        String full = things.getNamespace().getFullName();
        admin.runCommand(new Document("enableSharding", name).append("primaryShard", "shard0"));
        admin.runCommand(new Document("shardCollection", full).append("key", new Document("_id", 1)));
        admin.runCommand(new Document("split", full).append("middle", new Document("_id", 0)));
        admin.runCommand(new Document("moveChunk", full)
                .append("find", new Document("_id", 1))
                .append("to", "shard1"));
        return things;
    }

    private static void fill(MongoCollection<Document> things) {
        things.insertMany(IntStream.range(-150, 150)
                .mapToObj(i -> new Document("_id", i).append("n", 0))
                .toList());
    }

    private static int sum(MongoCollection<Document> things, ClientSession session) {
        return things.aggregate(session, List.of(Aggregates.group(null, Accumulators.sum("n", "$n"))))
                .first()
                .getInteger("n");
    }

    private static void seesOneMoment(MongoClient client, MongoCollection<Document> things) {
        fill(things);
        try (ClientSession session = client.startSession(SNAPSHOT)) {
            assertThat(things.find(session, eq("_id", 5)).first()).containsEntry("n", 0);
            things.updateMany(Filters.empty(), inc("n", 1));
            things.deleteOne(eq("_id", 7));
            things.insertOne(new Document("_id", 1000));
            try (var cursor = things.find(session).batchSize(20).cursor()) {
                List<Object> ids = new ArrayList<>();
                cursor.next();
                things.deleteMany(Filters.lt("_id", -100));
                cursor.forEachRemaining(each -> ids.add(each.get("_id")));
                assertThat(ids).hasSize(299).contains(7).doesNotContain(1000);
            }
            assertThat(things.distinct(session, "n", Integer.class).into(new ArrayList<>()))
                    .containsExactly(0);
            assertThat(sum(things, session)).isZero();
            assertThat(things.find(session, eq("_id", 5)).first()).containsEntry("n", 0);
        }
        try (ClientSession later = client.startSession(SNAPSHOT)) {
            assertThat(things.distinct(later, "n", Integer.class).into(new ArrayList<>()))
                    .containsExactly(1);
            assertThat(sum(things, later)).isEqualTo(249);
        }
        assertThatThrownBy(() -> client.getDatabase(things.getNamespace().getDatabaseName())
                        .runCommand(new Document("find", "things")
                                .append(
                                        "readConcern",
                                        new Document("level", "snapshot")
                                                .append("atClusterTime", new BsonTimestamp(1_000_000, 1)))))
                .isInstanceOfSatisfying(
                        MongoException.class, e -> assertThat(e.getCode()).isEqualTo(239));
    }

    @Test
    void aMemberKeepsTheMoment(@TempDir Path folder) {
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            seesOneMoment(client, client.getDatabase("moment").getCollection("things"));
        }
    }

    @Test
    void shardsKeepTheSameMoment(SharedCluster shared) {
        seesOneMoment(shared.client(), sharded(shared.client(), "moment"));
    }

    private static Document statement(Document command, long number) {
        return command.append("txnNumber", number).append("autocommit", false);
    }

    private static Document firstOf(Document command, long number, BsonTimestamp moment) {
        return statement(command, number)
                .append("startTransaction", true)
                .append("readConcern", new Document("level", "snapshot").append("atClusterTime", moment));
    }

    private static Document set(int id, int n) {
        return new Document("update", "plain")
                .append(
                        "updates",
                        List.of(new Document("q", new Document("_id", id))
                                .append("u", new Document("$set", new Document("n", n)))));
    }

    private static Document find() {
        return new Document("find", "plain").append("sort", new Document("_id", 1));
    }

    private static List<Document> found(Document reply) {
        return reply.get("cursor", Document.class).getList("firstBatch", Document.class);
    }

    /** A transaction sees the time it asks for and what it writes itself, and does not undo what came later. */
    private static void transactionsBeginThere(MongoClient client) {
        MongoDatabase database = client.getDatabase("then");
        MongoCollection<Document> plain = database.getCollection("plain");
        List<Document> before = List.of(new Document("_id", 1).append("n", 0), new Document("_id", 2).append("n", 0));
        plain.insertMany(before);
        BsonTimestamp moment = database.runCommand(find().append("readConcern", new Document("level", "snapshot")))
                .get("cursor", Document.class)
                .get("atClusterTime", BsonTimestamp.class);
        plain.updateOne(eq("_id", 1), inc("n", 1));
        plain.insertOne(new Document("_id", 3));
        try (ClientSession session = client.startSession()) {
            long number = session.getServerSession().advanceTransactionNumber();
            assertThat(found(database.runCommand(session, firstOf(find(), number, moment))))
                    .isEqualTo(before);
            assertThat(database.runCommand(session, statement(set(2, 5), number)))
                    .containsEntry("nModified", 1);
            assertThat(found(database.runCommand(session, statement(find(), number))))
                    .containsExactly(before.get(0), new Document("_id", 2).append("n", 5));
            client.getDatabase("admin").runCommand(session, statement(new Document("commitTransaction", 1), number));
            assertThat(plain.find().sort(new Document("_id", 1)))
                    .containsExactly(
                            new Document("_id", 1).append("n", 1),
                            new Document("_id", 2).append("n", 5),
                            new Document("_id", 3));
            long second = session.getServerSession().advanceTransactionNumber();
            assertThatThrownBy(() -> database.runCommand(session, firstOf(set(1, 7), second, moment)))
                    .isInstanceOfSatisfying(MongoException.class, e -> {
                        assertThat(e.getCode()).isEqualTo(112);
                        assertThat(e.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL))
                                .isTrue();
                    });
            long third = session.getServerSession().advanceTransactionNumber();
            BsonTimestamp longAgo = new BsonTimestamp(1_000_000, 1);
            assertThatThrownBy(() -> database.runCommand(session, firstOf(find(), third, longAgo)))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(239));
        }
    }

    @Test
    void transactionsBeginAtAGivenTime(@TempDir Path folder, SharedCluster shared) {
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            transactionsBeginThere(client);
        }
        transactionsBeginThere(shared.client());
    }

    @Test
    void noSnapshotSeesTheLaterOfTwoWritesAlone(SharedCluster shared) {
        MongoClient client = shared.client();
        MongoCollection<Document> things = sharded(client, "moments");
        fill(things);
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
            while (!stop.get()) {
                things.updateOne(eq("_id", -1), inc("n", 1));
                things.updateOne(eq("_id", 1), inc("n", 1));
            }
        });
        int last = 0;
        try {
            for (int i = 0; i < 60; i++) {
                try (ClientSession session = client.startSession(SNAPSHOT)) {
                    List<Document> both = things.find(session, Filters.in("_id", -1, 1))
                            .sort(new Document("_id", 1))
                            .into(new ArrayList<>());
                    int first = both.get(0).getInteger("n");
                    int second = both.get(1).getInteger("n");
                    assertThat(first).isBetween(second, second + 1).isGreaterThanOrEqualTo(last);
                    assertThat(sum(things, session)).isEqualTo(first + second);
                    last = first;
                }
            }
        } finally {
            stop.set(true);
            writing.join();
        }
        assertThat(last).isPositive();
    }
}
