package io.ostraka.acceptance.moves;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bson.Document.parse;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Collections whose records are stored in key order. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LayoutTest {
    private MongoClient client;
    private Admin admin;
    private MongoDatabase database;
    private MongoCollection<Document> things;

    @BeforeEach
    void open(SharedCluster shared) {
        client = shared.client();
        admin = new Admin(client);
        database = client.getDatabase("layout");
        things = database.getCollection("c");
        admin.run("{enableSharding: 'layout', primaryShard: 'shard0'}");
    }

    @AfterEach
    void validateAndDrop() {
        try {
            assertThat(database.runCommand(parse("{validate: 'c'}"))).containsEntry("valid", true);
        } finally {
            database.drop();
        }
    }

    @Test
    void theLayoutFollowsMigrationsAndRefinements() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        insert(100);
        assertThat(values("k")).isSorted();

        things.createIndex(parse("{k: 1, _id: 1}"));
        admin.run("{refineCollectionShardKey: 'layout.c', key: {k: 1, _id: 1}}");
        admin.run(
                "{moveRange: 'layout.c', min: {k: 5, _id: 50}, max: {k: MaxKey, _id: MaxKey}, toShard: 'shard1', waitForDelete: true}");

        assertThat(orders()).containsExactly(parse("{k: 1}"), parse("{k: 1}"));
        assertThat(things.find().hint(parse("{k: 1}"))).hasSize(100);
        things.dropIndex("k_1");
        assertThat(things.find(eq("k", 5))).hasSize(10);
    }

    @Test
    void reshardingChangesTheLayoutOfExistingDocuments() {
        insert(100);
        things.createIndex(parse("{k: 1}"));
        assertThat(admin.refusal("{shardCollection: 'layout.c', key: {k: 1}, layout: 'other'}"))
                .isEqualTo(2);
        assertThat(admin.refusal("{shardCollection: 'layout.c', key: {k: 1}, layout: 'shardKey'}"))
                .isEqualTo(72);
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        assertThat(admin.refusal("{shardCollection: 'layout.c', key: {k: 1}, layout: 'shardKey'}"))
                .isEqualTo(23);
        assertThat(values("_id")).isSorted();

        admin.run(
                "{reshardCollection: 'layout.c', key: {k: 1}, numInitialChunks: 1, layout: 'shardKey', reversible: true}");
        assertThat(values("k")).hasSize(100).isSorted();
        admin.run("{revertReshardCollection: 'layout.c'}");
        assertThat(orders()).containsOnlyNulls();
    }

    @Test
    void newShardsStoreExistingDocumentsInKeyOrder() {
        List<Document> documents = shardAndMoveHalf("");
        assertThat(order("shard0")).isNull();
        assertThat(order("shard1")).isEqualTo(parse("{k: 1}"));
        assertThat(things.find()).containsExactlyInAnyOrderElementsOf(documents);

        moveUpperHalf("shard0");
        assertThat(order("shard0")).isNull();
        assertThat(things.find()).containsExactlyInAnyOrderElementsOf(documents);

        admin.run(
                "{reshardCollection: 'layout.c', key: {k: 1}, numInitialChunks: 1, layout: 'shardKey', reversible: true}");
        admin.run("{shardCollection: 'layout.c', key: {k: 1}, layout: 'shardKey'}");
        admin.run("{revertReshardCollection: 'layout.c'}");
        assertThat(admin.refusal("{shardCollection: 'layout.c', key: {k: 1}, layout: 'shardKey'}"))
                .isEqualTo(23);

        things.createIndex(parse("{k: 1, _id: 1}"));
        admin.run("{refineCollectionShardKey: 'layout.c', key: {k: 1, _id: 1}}");
        admin.run("{moveChunk: 'layout.c', find: {k: 7, _id: 1}, to: 'shard2'}");
        assertThat(order("shard0")).isNull();
        assertThat(order("shard2")).isEqualTo(parse("{k: 1}"));
        assertThat(things.find()).containsExactlyInAnyOrderElementsOf(documents);
    }

    @Test
    void anExplicitInsertionOrderHoldsOnEveryShard() {
        List<Document> documents = shardAndMoveHalf(", layout: 'insertion'");

        assertThat(orders()).hasSize(2).containsOnlyNulls();
        assertThat(things.find()).containsExactlyInAnyOrderElementsOf(documents);
    }

    @Test
    void anUnshardedCollectionAcceptsArraysAgain() {
        admin.run("{shardCollection: 'layout.c', key: {k: 'hashed'}}");
        insert(20);
        assertThat(orders()).hasSize(3).containsOnly(parse("{k: 'hashed'}"));
        admin.run("{unshardCollection: 'layout.c', toShard: 'shard0'}");
        things.dropIndex("k_hashed");

        things.insertOne(parse("{k: [1, 2]}"));
        assertThat(orders()).containsOnlyNulls();
    }

    @Test
    void theImplicitIndexCoversQueriesWithExactTypes() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        List<Document> keys = Stream.of(1, 2L, 3.0, "x".repeat(1_000))
                .map(key -> new Document("k", key))
                .toList();
        keys.reversed().forEach(key -> things.insertOne(new Document(key)));

        assertThat(things.find().hint(parse("{k: 1}")).sort(parse("{k: -1}")).projection(parse("{_id: 0, k: 1}")))
                .containsExactlyElementsOf(keys.reversed());
        assertThat(statistics().get("indexSizes", Document.class)).containsEntry("k_1", 0);
    }

    @Test
    void aShardKeyUpdateIsOneEventAndKeepsEarlierSnapshots() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        insert(10);
        try (var events = things.watch().cursor();
                ClientSession past = client.startSession(
                        ClientSessionOptions.builder().snapshot(true).build());
                ClientSession writer = client.startSession()) {
            List<Document> before = things.find(past).into(new ArrayList<>());
            things.updateOne(eq("k", 0), set("k", 20));
            writer.withTransaction(() -> {
                things.updateOne(writer, eq("k", 20), set("k", -1));
                return things.updateOne(writer, eq("k", -1), set("k", 30));
            });

            for (int i = 0; i < 3; i++) {
                assertThat(events.next().getOperationTypeString()).isEqualTo("update");
            }
            assertThat(things.find(past)).containsExactlyElementsOf(before);
            assertThat(things.find(past, eq("_id", 0)).first()).containsEntry("k", 0);
            assertThat(things.find(eq("_id", 0)).first()).containsEntry("k", 30);
            assertThat(values("k")).hasSize(10).isSorted();
        }
    }

    @Test
    void aTransactionsCursorReturnsRelocatedDocumentsOnce() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        things.createIndex(parse("{n: 1}"));
        insert(10);
        for (String hint : List.of("{$natural: 1}", "{n: 1}")) {
            try (ClientSession session = client.startSession()) {
                session.startTransaction();
                things.updateMany(session, new Document(), set("n", 1));
                List<Integer> seen = new ArrayList<>();
                for (Document each :
                        things.find(session).hint(parse(hint)).batchSize(2).limit(30)) {
                    seen.add(each.getInteger("_id"));
                    assertThat(each).containsEntry("n", 1);
                    things.updateOne(session, eq("k", 9), set("k", -1));
                    things.updateOne(session, eq("_id", seen.getLast()), inc("k", 100));
                }

                assertThat(seen).hasSize(10).doesNotHaveDuplicates();
                assertThat(things.find(session, parse("{k: {$gte: 99}}"))).hasSize(10);
            }
        }
    }

    @Test
    void anUpdateOfManyFollowsRecordsThatMove() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        insert(10);
        CompletableFuture<Void> moves = CompletableFuture.runAsync(
                () -> IntStream.range(0, 200).forEach(i -> things.updateOne(eq("_id", i % 10), inc("k", 1))),
                Thread::startVirtualThread);
        int rounds = 0;
        do {
            things.updateMany(new Document(), inc("n", 1));
            rounds++;
        } while (!moves.isDone());
        moves.join();

        assertThat(values("n")).hasSize(10).containsOnly(rounds);
    }

    @Test
    void indexBuildsAndSamplesReachEveryPartOfTheCollection() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        insert(10_000);
        things.createIndex(parse("{n: 1, _id: -1}"));
        List<Document> sample = List.of(parse("{$sample: {size: 500}}"));

        assertThat(things.find(eq("n", 0))).hasSize(10_000);
        assertThat(things.aggregate(sample).map(each -> each.get("k")).into(new HashSet<>()))
                .hasSize(10);
        assertThat(things.aggregate(sample).explain().toJson()).doesNotContain("COLLSCAN");
    }

    @Test
    void anIndexBuildRejectsEntriesThatNoWriteCouldDelete() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        things.insertOne(withLongKey(10_000));

        assertThatThrownBy(() -> things.createIndex(parse("{tags: 1}"))).hasMessageContaining("repeats its shard key");
        assertThat(things.deleteMany(new Document()).getDeletedCount()).isOne();
    }

    @Test
    @Tag("long")
    void batchesAreSizedByTheShardKeysInTheirIndexEntries() {
        admin.run("{shardCollection: 'layout.c', key: {k: 1}}");
        things.createIndex(parse("{tags: 1}"));
        things.insertMany(Stream.generate(() -> withLongKey(400)).limit(20).toList());
        admin.run("{reshardCollection: 'layout.c', key: {k: 1, _id: 1}, numInitialChunks: 1}");

        assertThat(things.deleteMany(new Document()).getDeletedCount()).isEqualTo(20);
    }

    @Test
    void aClusteredCollectionIsStoredById() {
        database.runCommand(parse("{create: 'c', clusteredIndex: {key: {_id: 1}, unique: true}}"));
        Stream.of(3, 1, 2).forEach(id -> things.insertOne(new Document("_id", id)));

        assertThat(orders()).containsExactly(parse("{_id: 1}"));
        assertThat(values("_id")).containsExactly(1, 2, 3);
    }

    private List<Document> shardAndMoveHalf(String options) {
        insert(100);
        List<Document> documents = things.find().into(new ArrayList<>());
        things.createIndex(parse("{k: 1}"));
        admin.run("{shardCollection: 'layout.c', key: {k: 1}" + options + "}");
        moveUpperHalf("shard1");
        return documents;
    }

    private void moveUpperHalf(String shard) {
        admin.run("{moveRange: 'layout.c', min: {k: 5}, max: {k: MaxKey}, toShard: '" + shard
                + "', waitForDelete: true}");
    }

    private Document order(String shard) {
        return statistics()
                .getEmbedded(List.of("shards", shard), Document.class)
                .get("recordOrder", Document.class);
    }

    private static Document withLongKey(int tags) {
        return new Document("k", "x".repeat(10_000))
                .append("tags", IntStream.range(0, tags).boxed().toList());
    }

    private void insert(int count) {
        things.insertMany(IntStream.range(0, count)
                .mapToObj(i -> new Document("_id", i).append("k", i * 7 % 10).append("n", 0))
                .toList());
    }

    private List<Integer> values(String field) {
        return things.find()
                .hint(parse("{$natural: 1}"))
                .map(each -> each.getInteger(field))
                .into(new ArrayList<>());
    }

    private Document statistics() {
        return database.runCommand(parse("{collStats: 'c'}"));
    }

    private List<Object> orders() {
        return statistics().get("shards", Document.class).values().stream()
                .map(shard -> ((Document) shard).get("recordOrder"))
                .toList();
    }
}
