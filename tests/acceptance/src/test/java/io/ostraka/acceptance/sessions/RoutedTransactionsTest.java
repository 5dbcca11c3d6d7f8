package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gte;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.inc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Sorts;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Transactions through routers, on one shard of three. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RoutedTransactionsTest {
    private static final String TRANSIENT = "TransientTransactionError";

    private MongoClient client;
    private MongoDatabase database;
    private MongoCollection<Document> things;

    @BeforeEach
    void split(SharedCluster shared, TestInfo test) {
        client = shared.client();
        database = client.getDatabase("tx_" + test.getTestMethod().orElseThrow().getName());
        things = database.getCollection("things");
        String name = things.getNamespace().getFullName();
        admin(new Document("shardCollection", name).append("key", new Document("k", 1)));
        admin(new Document("split", name).append("middle", new Document("k", 0)));
        move(owner(-1).equals("shard0") ? "shard1" : "shard0");
        things.insertMany(IntStream.range(-10, 10)
                .mapToObj(i -> new Document("_id", i).append("k", i).append("n", 0))
                .toList());
    }

    private void admin(Document command) {
        client.getDatabase("admin").runCommand(command);
    }

    /** Moves the part below 0. */
    private void move(String to) {
        admin(new Document("moveChunk", things.getNamespace().getFullName())
                .append("find", new Document("k", -1))
                .append("to", to));
    }

    private String owner(int k) {
        MongoDatabase config = client.getDatabase("config");
        Object uuid = config.getCollection("collections")
                .find(eq("_id", things.getNamespace().getFullName()))
                .first()
                .get("uuid");
        return config.getCollection("chunks")
                .find(Filters.and(eq("uuid", uuid), k < 0 ? eq("max.k", 0) : eq("min.k", 0)))
                .first()
                .getString("shard");
    }

    private static void fails(int code, ThrowingCallable call) {
        fails(code, true, call);
    }

    private static void fails(int code, boolean passes, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(MongoException.class, e -> {
            assertThat(e.getCode()).as(e.getMessage()).isEqualTo(code);
            assertThat(e.hasErrorLabel(TRANSIENT)).as(e.getMessage()).isEqualTo(passes);
        });
    }

    @Test
    void whatIsOnOneShardIsDoneAtOnce() {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                things.insertOne(
                        session, new Document("_id", 100).append("k", 100).append("n", 0));
                assertThat(things.updateMany(session, gte("k", 5), inc("n", 1)).getModifiedCount())
                        .isEqualTo(6);
                assertThat(things.findOneAndUpdate(session, eq("k", 7), inc("n", 1)))
                        .containsEntry("n", 1);
                assertThat(things.deleteOne(session, eq("k", 6)).getDeletedCount())
                        .isEqualTo(1);
                List<Integer> seen = new ArrayList<>();
                try (MongoCursor<Document> cursor = things.find(session, gte("k", 4))
                        .sort(Sorts.ascending("k"))
                        .batchSize(2)
                        .iterator()) {
                    cursor.forEachRemaining(each -> seen.add(each.getInteger("k")));
                }
                assertThat(seen).containsExactly(4, 5, 7, 8, 9, 100);
                assertThat(things.countDocuments(gte("k", 4))).isEqualTo(6);
                assertThat(things.find(eq("k", 100)).first()).isNull();
                return null;
            });
        }
        assertThat(things.find(eq("k", 7)).first()).containsEntry("n", 2);
        assertThat(things.countDocuments(gte("k", 4))).isEqualTo(6);
        assertThat(things.find(eq("k", 100)).first()).containsEntry("n", 1);
    }

    private Document counters() {
        return client.getDatabase("admin")
                .runCommand(new Document("serverStatus", 1))
                .get("transactions", Document.class);
    }

    @Test
    void theirEndsAreCounted() {
        Document before = counters();
        try (ClientSession session = client.startSession()) {
            for (boolean commits : new boolean[] {true, false}) {
                session.startTransaction();
                things.insertOne(session, new Document("k", 1));
                if (commits) {
                    session.commitTransaction();
                } else {
                    session.abortTransaction();
                }
            }
        }
        // Others may use the router at the same time.
        Document after = counters();
        assertThat(after.getLong("totalStarted")).isGreaterThanOrEqualTo(before.getLong("totalStarted") + 2);
        assertThat(after.getLong("totalCommitted")).isGreaterThan(before.getLong("totalCommitted"));
        assertThat(after.getLong("totalAborted")).isGreaterThan(before.getLong("totalAborted"));
        assertThat(after.get("commitTypes", Document.class)).containsKeys("noShards", "singleShard");
    }

    @Test
    void conflictsHaveTheLabelAndEndsMayBeSentAgain() {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            assertThat(things.find(session, eq("k", 5)).first()).isNotNull();
            things.updateOne(eq("k", 5), inc("n", 1));
            fails(112, () -> things.updateOne(session, eq("k", 5), inc("n", 1)));
            session.abortTransaction();
            session.startTransaction();
            things.updateOne(session, eq("k", 6), inc("n", 1));
            session.commitTransaction();
            session.commitTransaction();
            session.startTransaction();
            session.commitTransaction();
        }
        assertThat(things.countDocuments(eq("n", 1))).isEqualTo(2);
    }

    @Test
    void aTransactionThatBeginsOnAnOldPlacementFindsTheNewOne(SharedCluster shared) {
        try (MongoClient stale = MongoClients.create(shared.cluster().connectionString(1))) {
            MongoCollection<Document> old =
                    stale.getDatabase(database.getName()).getCollection("things");
            assertThat(old.countDocuments(lt("k", 0))).isEqualTo(10);
            move(owner(-1).equals("shard0") ? "shard1" : "shard0");
            try (ClientSession session = stale.startSession()) {
                session.startTransaction();
                assertThat(old.updateMany(session, lt("k", 0), inc("n", 1)).getModifiedCount())
                        .isEqualTo(10);
                session.commitTransaction();
            }
        }
        assertThat(things.countDocuments(eq("n", 1))).isEqualTo(10);
    }

    @Test
    void collectionsAndIndexesAreMadeOnTheDatabasesPrimary() {
        String name = database.getName() + "_made";
        admin(new Document("enableSharding", name).append("primaryShard", "shard2"));
        MongoDatabase fresh = client.getDatabase(name);
        MongoCollection<Document> made = fresh.getCollection("made");
        for (boolean commits : new boolean[] {false, true}) {
            try (ClientSession session = client.startSession()) {
                session.startTransaction();
                fresh.createCollection(session, "made");
                made.createIndex(session, Indexes.ascending("k"), new IndexOptions().unique(true));
                made.insertOne(session, new Document("_id", 1).append("k", 1));
                fresh.getCollection("implicit").createIndex(session, Indexes.ascending("k"));
                assertThat(made.find(session, eq("k", 1)).first()).isNotNull();
                assertThat(fresh.listCollectionNames()).isEmpty();
                if (commits) {
                    session.commitTransaction();
                }
            }
        }
        assertThat(fresh.listCollectionNames()).containsExactlyInAnyOrder("made", "implicit");
        assertThat(made.listIndexes()).hasSize(2);
        assertThatThrownBy(() -> made.insertOne(new Document("_id", 2).append("k", 1)))
                .isInstanceOf(MongoException.class);
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            assertThatThrownBy(() -> made.createIndex(session, Indexes.ascending("later")))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(263));
        }
        // A sharded one is there already, and perhaps on shards that the transaction is not on.
        for (boolean begun : new boolean[] {true, false}) {
            try (ClientSession session = client.startSession()) {
                session.startTransaction();
                if (begun) {
                    made.insertOne(session, new Document("_id", 3).append("k", 3));
                }
                assertThatThrownBy(() -> things.createIndex(session, Indexes.ascending("later")))
                        .hasMessageContaining("on existing collection " + things.getNamespace());
            }
        }
    }

    @Test
    void aMoveWaitsForAnOpenTransactionOrStepsBack() {
        try (ClientSession session = client.startSession()) {
            String from = owner(-1);
            AtomicReference<Thread> moving = new AtomicReference<>();
            // On a slow machine the move may lose its patience and abort it once.
            session.withTransaction(() -> {
                things.updateOne(session, eq("k", -5), inc("n", 1));
                if (moving.get() == null) {
                    moving.set(Thread.startVirtualThread(() -> move(from.equals("shard0") ? "shard1" : "shard0")));
                }
                return things.updateOne(session, eq("k", -6), inc("n", 1));
            });
            moving.get().join();
            assertThat(owner(-1)).isNotEqualTo(from);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        assertThat(things.countDocuments(eq("n", 1))).isEqualTo(2);
    }
}
