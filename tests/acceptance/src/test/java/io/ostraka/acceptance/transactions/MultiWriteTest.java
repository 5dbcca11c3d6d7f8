package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gte;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An {@code updateMany} or {@code deleteMany} reaches each document once, beside shard key updates and migrations. */
@Timeout(900)
@Tag("scaled")
@ExtendWith(SharedCluster.class)
class MultiWriteTest {
    private static final int ROUNDS = TestSize.of(15, 300, 2_000);

    private MongoClient client;
    private ThreeShards data;
    private MongoCollection<Document> things;

    @BeforeEach
    void createData(SharedCluster shared) {
        client = shared.client();
        data = ThreeShards.create(client);
        things = data.things();
        things.updateMany(new Document(), set("group", "all"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n"})
    void overlappingUpdatesReachEachDocumentOnceAndStarveNothing(String globalIndex) {
        createGlobalIndex(globalIndex);
        AtomicInteger updates = new AtomicInteger();
        try (var moves = new Repeating(1, this::changeKey);
                var inTransactions = new Repeating(2, this::changeKeyInTransaction);
                var migrations = new Repeating(3, this::migrate);
                var _ = new Repeating(4, _ -> updateAll(updates))) {
            while (updates.get() < ROUNDS || !moves.hasRun(10) || !inTransactions.hasRun(3) || !migrations.hasRun(3)) {
                updateAll(updates);
            }
        }
        assertThat(things.distinct("n", Integer.class)).containsExactly(updates.get());
    }

    /** Frequent updates run without fences until the first key change. */
    @Test
    void updatesWithoutFencesReachEachDocumentOnceBesideMigrationsAndTheFirstKeyChange() {
        AtomicInteger updates = new AtomicInteger();
        try (var _ = new Repeating(1, _ -> updateAll(updates))) {
            for (int i = 0; i < 4; i++) {
                int before = updates.get();
                Awaiting.await(() -> updates.get() > before + 3);
                data.admin(
                        "{moveChunk: '@db.things', find: {k: 15}, to: 'shard" + i % 2 * 2 + "', _waitForDelete: true}");
            }
            try (var moves = new Repeating(2, this::changeKey)) {
                Awaiting.await(() -> moves.hasRun(5));
            }
        }
        assertThat(things.distinct("n", Integer.class)).containsExactly(updates.get());
    }

    @Test
    void aKeyChangeAfterFrequentUpdatesDoesNotAbortItsTransaction() {
        for (int i = 0; i < 3; i++) {
            updateAll(new AtomicInteger());
        }
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            things.updateOne(session, eq("k", 1), set("k", 25));
            session.commitTransaction();
        }
        assertThat(things.countDocuments(eq("k", 25))).isEqualTo(2);
    }

    @Test
    void anUpdateThatAGlobalIndexTargetsFollowsItsDocument() {
        things.updateMany(new Document(), List.of(Document.parse("{$set: {name: '$_id'}}")));
        createGlobalIndex("name");
        try (var _ = new Repeating(1, random -> things.updateOne(eq("_id", 0), set("k", random.nextInt(30))))) {
            for (int i = 0; i < 2 * ROUNDS; i++) {
                assertThat(things.updateMany(eq("name", 0), inc("n", 1)).getModifiedCount())
                        .isOne();
            }
        }
    }

    @Test
    void deletesReachEachDocument() {
        try (var _ = new Repeating(1, this::changeKey);
                var _ = new Repeating(2, this::changeKey)) {
            for (int i = 0; i < ROUNDS; i++) {
                assertThat(things.deleteMany(gte("n", 0)).getDeletedCount()).isEqualTo(30);
                things.insertMany(
                        IntStream.range(0, 30).mapToObj(id -> document(id, id)).toList());
            }
        }
    }

    @Test
    void anUpdateWaitsOnlyForTheOpenMovesOfItsDocuments() {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            things.updateOne(session, eq("k", 1), combine(set("k", 25), set("group", "moved")));
            assertThat(things.updateMany(in("_id", 2, 12, 22), inc("n", 1)).getModifiedCount())
                    .isEqualTo(3);

            var all = CompletableFuture.supplyAsync(
                    () -> things.updateMany(gte("n", 0), inc("n", 1)), Thread::startVirtualThread);
            Awaiting.await(
                    () -> !data.admin("{currentOp: 1, 'command._shardsvrAcquireFence': 'things', waitingForLock: true}")
                            .getList("inprog", Document.class)
                            .isEmpty());
            session.commitTransaction();
            assertThat(all.join().getModifiedCount()).isEqualTo(30);
        }
        assertThat(things.find(eq("k", 25)).into(new ArrayList<>()))
                .hasSize(2)
                .allMatch(each -> each.getInteger("n") == 1);
    }

    private void createGlobalIndex(String field) {
        if (!field.isEmpty()) {
            data.database()
                    .runCommand(Document.parse("{createIndexes: 'things', indexes: [{key: {" + field
                            + ": 1}, name: 'global', global: true}]}"));
        }
    }

    private void updateAll(AtomicInteger updates) {
        assertThat(things.updateMany(eq("group", "all"), inc("n", 1)).getModifiedCount())
                .isEqualTo(30);
        updates.incrementAndGet();
    }

    private void changeKey(Random random) {
        things.updateOne(eq("_id", random.nextInt(30)), set("k", random.nextInt(30)));
    }

    private void changeKeyInTransaction(Random random) {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(
                    () -> things.updateOne(session, eq("_id", random.nextInt(30)), set("k", random.nextInt(30))));
        }
    }

    private void migrate(Random random) {
        data.admin(
                "{moveChunk: '@db.things', find: {k: 15}, to: 'shard" + random.nextInt(3) + "', _waitForDelete: true}");
    }
}
