package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.acceptance.undo.History;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads of several shards, without a session, through a router whose clock is five seconds slow. */
@Timeout(120)
@Tag("scaled")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadSnapshotTest {
    private static final int ROUNDS = TestSize.of(30, 600, 3_000);
    private static final List<Document> SUM = List.of(Document.parse("{$group: {_id: null, n: {$sum: '$n'}}}"));
    private static final List<Document> JOIN = List.of(
            Document.parse("{$lookup: {from: 'shown', localField: '_id', foreignField: '_id', as: 'same'}}"),
            Document.parse("{$project: {n: {$sum: '$same.n'}}}"));

    private SkewedCluster cluster;
    private ThreeShards data;
    private MongoCollection<Document> things;
    private MongoCollection<Document> slow;

    @BeforeAll
    void start(@TempDir Path directory) {
        cluster = new SkewedCluster(directory);
        cluster.skew("router1", Duration.ofSeconds(-5));
    }

    @BeforeEach
    void createData() {
        data = ThreeShards.create(cluster.client("router0"));
        things = data.things();
        slow = cluster.client("router1").getDatabase(data.database().getName()).getCollection("things");
        data.database().createView("shown", "things", List.of());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void sumsAndJoinsSeeWholeTransfersBesideMigrations() {
        Document before = fallbacks();
        try (var _ = new Repeating(1, this::transfer);
                var _ = new Repeating(2, this::transfer);
                var _ = new Repeating(3, this::migrate)) {
            for (int i = 0; i < ROUNDS; i++) {
                MongoCollection<Document> reader = i % 2 == 0 ? slow : things;
                assertThat(reader.aggregate(SUM).first()).containsEntry("n", 0);
                assertThat(sum(reader.withReadPreference(ReadPreference.primaryPreferred())
                                .find()
                                .batchSize(7)))
                        .isZero();
                if (i % 5 == 0) {
                    assertThat(sum(reader.aggregate(JOIN).batchSize(7))).isZero();
                }
            }
        }
        assertThat(fallbacks()).isEqualTo(before);
    }

    @Test
    void readsFindEachDocumentOnceWhileItMovesBetweenShards() {
        things.updateMany(new Document(), List.of(Document.parse("{$set: {name: '$_id'}}")));
        data.database()
                .runCommand(Document.parse(
                        "{createIndexes: 'things', indexes: [{key: {name: 1}, name: 'name', global: true}]}"));
        try (var _ = new Repeating(1, random -> things.updateOne(eq("_id", 0), set("k", random.nextInt(30))));
                var _ = new Repeating(2, random -> things.updateOne(eq("_id", 1), set("k", random.nextInt(30))))) {
            for (int i = 0; i < ROUNDS; i++) {
                MongoCollection<Document> reader = i % 2 == 0 ? slow : things;
                assertThat(reader.countDocuments()).isEqualTo(30);
                assertThat(reader.estimatedDocumentCount()).isEqualTo(30);
                assertThat(reader.distinct("_id", Integer.class)).hasSize(30);
                assertThat(reader.find(eq("_id", 0))).hasSize(1);
                assertThat(reader.find(eq("name", 1))).hasSize(1);
            }
        }
    }

    @Test
    void aReadSeesTheWritesThatAnotherRouterHasAcknowledged() {
        for (int id = 100; id < 106; id++) {
            things.insertOne(document(id, id * 10 % 30));
            assertThat(slow.find(eq("_id", id))).hasSize(1);
            things.updateOne(eq("_id", id), inc("n", 1));
            assertThat(sum(slow.aggregate(JOIN))).isOne();
            things.updateOne(eq("_id", id), inc("n", 1));
            assertThat(slow.find(eq("n", 1))).isEmpty();
            things.deleteOne(eq("_id", id));
            assertThat(slow.countDocuments(eq("n", 2))).isZero();
        }
    }

    @Test
    void onlyAWriteThatMattersRepeatsARead() {
        assertThat(slow.countDocuments()).isEqualTo(30);
        long before = statistics().getLong("repeats");
        things.updateOne(eq("k", 11), inc("n", 1));
        things.deleteOne(eq("k", 12));
        assertThat(slow.find(eq("_id", 21))).containsExactly(document(21, 21));
        assertThat(statistics().getLong("repeats")).isEqualTo(before);

        things.updateOne(eq("k", 21), inc("n", 1));
        assertThat(slow.find(eq("_id", 21)).first()).containsEntry("n", 1);
        assertThat(statistics().getLong("repeats")).isEqualTo(before + 1);
    }

    @Test
    void aLongJoinKeepsItsSnapshotAcrossAMigration() {
        Document before = fallbacks();
        MongoCollection<Document> ids = manyIds();
        try (MongoCursor<Document> cursor =
                ids.aggregate(joinOfEach()).batchSize(1).cursor()) {
            things.updateMany(new Document(), inc("n", 1));
            data.admin("{moveRange: '@db.things', min: {k: 10}, max: {k: 20}, toShard: 'shard2'}");
            assertThat(slow.countDocuments(eq("n", 1))).isEqualTo(30);
            assertThat(cursor)
                    .toIterable()
                    .hasSize(30)
                    .allMatch(each -> each.get("n").equals(List.of(0)));
        }
        assertThat(fallbacks()).isEqualTo(before);
    }

    @Test
    void aJoinKeepsItsSnapshotIfAShardWasSlowToReportItsTime() {
        MongoCollection<Document> ids = data.database().getCollection("ids");
        ids.insertMany(
                IntStream.range(0, 30).mapToObj(id -> new Document("_id", id)).toList());
        Admin shard = new Admin(cluster.client("shard2"));
        shard.run(
                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['count'], failInternalCommands: true, blockConnection: true, blockTimeMS: 700}}");

        try (MongoCursor<Document> cursor =
                ids.aggregate(joinOfEach()).batchSize(1).cursor()) {
            things.updateMany(new Document(), inc("n", 1));
            assertThat(cursor)
                    .toIterable()
                    .hasSize(30)
                    .allMatch(each -> each.get("n").equals(List.of(0)));
        }
    }

    @Test
    void aJoinThatOutlastsTheHistoryFailsUnlessItsClientAcceptsCurrentData(@TempDir Path directory) {
        try (SkewedCluster own = new SkewedCluster(directory)) {
            ThreeShards expiring = ThreeShards.create(own.client("router1"));
            MongoCollection<Document> ids = expiring.database().getCollection("ids");
            ids.insertMany(IntStream.range(0, 30)
                    .mapToObj(id -> new Document("_id", id))
                    .toList());
            try (ClientSession session = own.client("router1").startSession();
                    MongoCursor<Document> strict =
                            ids.aggregate(joinOfEach()).batchSize(1).cursor();
                    MongoCursor<Document> available = ids.withReadConcern(ReadConcern.AVAILABLE)
                            .aggregate(joinOfEach())
                            .batchSize(1)
                            .cursor()) {
                expiring.things().updateMany(session, new Document(), inc("n", 1));
                History.expire(own.memberUri("shard2"), session.getOperationTime());

                ThreeShards.failsWith(
                        ErrorCode.SNAPSHOT_TOO_OLD.number(), false, () -> strict.forEachRemaining(_ -> {}));
                assertThat(available)
                        .toIterable()
                        .hasSize(30)
                        .last()
                        .extracting(each -> each.get("n"))
                        .isEqualTo(List.of(1));
            }
            assertThat(statistics(own).get("fallbacks", Document.class)).containsEntry("expiredHistory", 1L);
        }
    }

    @Test
    void aReadWaitsForAWithheldDecisionUnlessItsClientAcceptsLess() {
        long before = fallbacks().getLong("preparedTransaction");
        failDecisions("alwaysOn");
        try (ClientSession session = cluster.client("router0").startSession()) {
            session.startTransaction();
            data.increment(session, 1, 21);
            CompletableFuture<Void> commit =
                    CompletableFuture.runAsync(session::commitTransaction, Thread::startVirtualThread);
            CompletableFuture<Document> waiting;
            try {
                Awaiting.await(() -> things.find(eq("k", 1)).first().getInteger("n") == 1);
                assertThat(slow.countDocuments(lt("_id", 20))).isEqualTo(20);
                waiting =
                        CompletableFuture.supplyAsync(() -> slow.aggregate(SUM).first(), Thread::startVirtualThread);

                assertThat(slow.withReadConcern(ReadConcern.AVAILABLE)
                                .aggregate(SUM)
                                .first())
                        .containsEntry("n", 1);
                assertThat(sum(slow.find().partial(true))).isOne();
                assertThat(sum(slow.withReadPreference(ReadPreference.primaryPreferred())
                                .find()))
                        .isOne();
                assertThat(fallbacks()).containsEntry("preparedTransaction", before + 3);
                ThreeShards.failsWith(
                        ErrorCode.MAX_TIME_MS_EXPIRED.number(),
                        false,
                        () -> slow.aggregate(SUM)
                                .maxTime(200, TimeUnit.MILLISECONDS)
                                .first());
                assertThat(waiting).isNotDone();
            } finally {
                failDecisions("off");
            }
            assertThat(waiting.join()).containsEntry("n", 2);
            commit.exceptionally(_ -> {
                        session.commitTransaction();
                        return null;
                    })
                    .join();
        }
    }

    private MongoCollection<Document> manyIds() {
        MongoCollection<Document> ids =
                cluster.client("router1").getDatabase(data.database().getName()).getCollection("ids");
        ids.insertMany(
                IntStream.range(0, 30).mapToObj(id -> new Document("_id", id)).toList());
        return ids;
    }

    /** A join with an expression reads once for each document, and only when the cursor reaches it. */
    private static List<Document> joinOfEach() {
        return List.of(
                Document.parse(
                        "{$lookup: {from: 'things', let: {id: '$_id'}, pipeline: [{$match: {$expr: {$eq: [{$add: ['$k', 0]}, '$$id']}}}], as: 'same'}}"),
                Document.parse("{$project: {n: '$same.n'}}"));
    }

    private void transfer(Random random) {
        int from = random.nextInt(30);
        int to = (from + 10) % 30;
        try (ClientSession session = cluster.client("router0").startSession()) {
            session.withTransaction(() -> {
                things.updateOne(session, eq("k", from), inc("n", -1));
                return things.updateOne(session, eq("k", to), inc("n", 1));
            });
        }
    }

    private void migrate(Random random) {
        data.admin(
                "{moveChunk: '@db.things', find: {k: 15}, to: 'shard" + random.nextInt(3) + "', _waitForDelete: true}");
    }

    private static int sum(Iterable<Document> documents) {
        int sum = 0;
        for (Document document : documents) {
            sum += document.getInteger("n");
        }
        return sum;
    }

    private void failDecisions(String mode) {
        for (String shard : List.of("shard0", "shard2")) {
            new Admin(cluster.client(shard))
                    .run(
                            "{configureFailPoint: 'failCommand', mode: '" + mode
                                    + "', data: {failCommands: ['_shardsvrApplyTransactionDecision', '_shardsvrGetTransactionDecision'], failInternalCommands: true, errorCode: 91}}");
        }
    }

    private Document fallbacks() {
        return statistics().get("fallbacks", Document.class);
    }

    private Document statistics() {
        return statistics(cluster);
    }

    private static Document statistics(SkewedCluster of) {
        return new Admin(of.client("router1"))
                .run("{serverStatus: 1}")
                .getEmbedded(List.of("shardingStatistics", "readSnapshots"), Document.class);
    }
}
