package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One client writes, and another one then reads through a router whose clock is slow, as is that of the first shard. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TransactionClockTest {
    private static final Duration SLOW = Duration.ofSeconds(-5);

    private SkewedCluster cluster;
    private ThreeShards data;
    private MongoCollection<Document> things;
    private MongoCollection<Document> slow;

    @BeforeAll
    void start(@TempDir Path directory) {
        cluster = new SkewedCluster(directory);
        cluster.skew("router1", SLOW);
        cluster.skew("shard0", SLOW);
    }

    @BeforeEach
    void createData() {
        data = ThreeShards.create(cluster.client("router0"));
        things = data.things();
        things.createIndex(new Document("k", 1).append("name", 1), new IndexOptions().unique(true));
        slow = cluster.replaceSecondRouter()
                .getDatabase(data.database().getName())
                .getCollection("things");
        assertThat(slow.countDocuments()).isEqualTo(30);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void aBroadcastDeleteFindsAnAcknowledgedInsert() {
        for (int id = 100; id < 105; id++) {
            Document inserted = document(id, id);
            things.insertOne(inserted);
            long deleted = inTransaction(session ->
                    slow.deleteMany(session, eq("_id", inserted.get("_id"))).getDeletedCount());
            assertThat(deleted).isOne();
        }
    }

    @Test
    void aShardThatJoinsLateShowsAnAcknowledgedUpdate() {
        for (int round = 1; round < 5; round++) {
            things.updateOne(eq("k", 25), inc("n", 1));
            Document found = inTransaction(session ->
                    afterFirstShard(session).find(session, eq("k", 25)).first());
            assertThat(found).containsEntry("n", round);
        }
    }

    @Test
    void anAcknowledgedDeleteFreesItsUniqueKey() {
        things.deleteOne(eq("k", 25));
        var _ = inTransaction(session -> afterFirstShard(session).insertOne(session, new Document("k", 25)));
        assertThat(things.countDocuments(eq("k", 25))).isOne();
    }

    @Test
    void aWriteAfterTheStartStaysHiddenAndCausesNoError() {
        try (ClientSession session = cluster.client("router1").startSession()) {
            session.startTransaction();
            assertThat(slow.find(session, eq("k", 5))).hasSize(1);
            assertThat(slow.countDocuments(eq("k", 25))).isOne();
            things.updateOne(eq("k", 25), inc("n", 1));
            assertThat(slow.find(session, eq("k", 25)).first()).containsEntry("n", 0);
            session.commitTransaction();
        }
    }

    @Test
    void aSnapshotReadSeesAcknowledgedWrites() {
        for (int round = 1; round < 5; round++) {
            things.updateOne(eq("k", 25), inc("n", 1));
            assertThat(slow.withReadConcern(ReadConcern.SNAPSHOT).countDocuments(eq("n", round)))
                    .isOne();
        }
    }

    private MongoCollection<Document> afterFirstShard(ClientSession session) {
        assertThat(slow.find(session, eq("k", 5))).hasSize(1);
        return slow;
    }

    private <T> T inTransaction(Function<ClientSession, T> body) {
        try (ClientSession session = cluster.client("router1").startSession()) {
            return session.withTransaction(() -> body.apply(session));
        }
    }
}
