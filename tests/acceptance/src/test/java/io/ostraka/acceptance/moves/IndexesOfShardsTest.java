package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Indexes and options of a sharded collection are the same on all shards that own some of it, whatever happens. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class IndexesOfShardsTest {
    private static final String DATABASE = "indexesOfShards";

    private final SharedCluster shared;
    private final MongoClient client;
    private final Admin admin;
    private final MongoCollection<Document> things;

    IndexesOfShardsTest(SharedCluster shared) {
        this.shared = shared;
        this.client = shared.client();
        this.admin = new Admin(client);
        this.things = client.getDatabase(DATABASE).getCollection("things");
    }

    /** Keys below 10 are on the first shard, others on the second. */
    @BeforeEach
    void begin() {
        client.getDatabase(DATABASE).drop();
        admin.run("{enableSharding: '%s', primaryShard: 'shard0'}".formatted(DATABASE));
        admin.run("{shardCollection: '%s.things', key: {k: 1}}".formatted(DATABASE));
        admin.run("{split: '%s.things', middle: {k: 10}}".formatted(DATABASE));
        move(15, "shard1");
    }

    @Test
    @Tag("long")
    void aRepeatedBuildDoesNotGetTheResultOfOneThatWasRolledBack() {
        things.insertMany(List.of(new Document("k", 1), new Document("k", 1)));
        // The second shard is still building when the first reports its duplicate.
        List<Integer> tags = IntStream.range(0, 1_000).boxed().toList();
        things.insertMany(IntStream.range(10, 2_000)
                .mapToObj(k -> new Document("k", k).append("tags", tags))
                .toList());
        Document create = Document.parse(
                "{createIndexes: 'things', indexes: [{key: {k: 1, tags: 1}, name: 'tags', unique: true}]}");
        assertThatThrownBy(() -> client.getDatabase(DATABASE).runCommand(create))
                .hasMessageContaining("E11000");
        things.deleteMany(new Document());
        client.getDatabase(DATABASE).runCommand(create);
        assertThat(indexes(0)).contains("tags");
        assertThat(indexes(1)).contains("tags");
    }

    @Test
    void aBuildThatWaitsForALockDoesNotStartAfterItsRollback() {
        things.insertMany(List.of(new Document("k", 1), new Document("k", 1)));
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            things.insertOne(session, new Document("k", 20));
            assertThatThrownBy(() -> things.createIndex(Indexes.ascending("k", "u"), new IndexOptions().unique(true)))
                    .hasMessageContaining("E11000");
            session.abortTransaction();
        }
        // These inserts would queue behind a build that still waited.
        things.insertMany(List.of(new Document("k", 20), new Document("k", 20)));
        assertThat(indexes(1)).containsExactly("_id_", "k_1");
    }

    private void move(int key, String to) {
        admin.run(
                "{moveChunk: '%s.things', find: {k: %d}, to: '%s', waitForDelete: true}".formatted(DATABASE, key, to));
    }

    private List<Document> inconsistencies() {
        return client.getDatabase(DATABASE)
                .runCommand(Document.parse("{checkMetadataConsistency: 1, checkIndexes: true}"))
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
    }

    /** As a shard itself lists them. */
    private List<Object> indexes(int shard) {
        try (MongoClient direct = MongoClients.create(shared.cluster().shardConnectionString(shard))) {
            return direct.getDatabase(DATABASE).getCollection("things").listIndexes().into(new ArrayList<>()).stream()
                    .map(index -> index.get("name"))
                    .toList();
        }
    }

    @Test
    void aUniqueIndexIsMadeOnAllShardsOrOnNone() {
        things.insertMany(List.of(
                Document.parse("{k: 1, u: 1}"), Document.parse("{k: 20, u: 1}"), Document.parse("{k: 20, u: 1}")));
        assertThatThrownBy(() -> things.createIndex(Indexes.ascending("k", "u"), new IndexOptions().unique(true)))
                .isInstanceOfSatisfying(
                        MongoException.class, e -> assertThat(e.getCode()).isEqualTo(11000));
        for (int shard : List.of(0, 1)) {
            assertThat(indexes(shard)).as("shard %d", shard).containsExactly("_id_", "k_1");
        }
        things.deleteOne(Document.parse("{k: 20}"));
        Document made = client.getDatabase(DATABASE)
                .runCommand(Document.parse(
                        "{createIndexes: 'things', indexes: [{key: {k: 1, u: 1}, name: 'both', unique: true}]}"));
        assertThat(made.get("raw", Document.class)).hasSize(2);
        assertThat(made).containsEntry("numIndexesBefore", 2).containsEntry("numIndexesAfter", 3);
        assertThatThrownBy(() -> things.insertOne(Document.parse("{k: 20, u: 1}")))
                .isInstanceOf(MongoException.class);
        assertThat(inconsistencies()).isEmpty();
    }

    @Test
    void aShardThatGetsAChunkAgainHasWhatTheOthersHave() {
        things.createIndex(Indexes.ascending("x"), new IndexOptions().name("named"));
        things.createIndex(Indexes.ascending("y"));
        move(15, "shard0");
        things.dropIndex("named");
        things.dropIndex("y_1");
        things.createIndex(Indexes.descending("z"), new IndexOptions().name("named"));
        things.insertOne(Document.parse("{k: 15, z: 1}"));
        move(15, "shard1");
        assertThat(indexes(1)).containsExactlyInAnyOrder("_id_", "k_1", "named");
        assertThat(things.find(Document.parse("{k: 15, z: 1}")).hintString("named"))
                .hasSize(1);
        assertThat(inconsistencies()).isEmpty();
    }

    @Test
    void arraysBehindTheKeyHinderNoMove() {
        things.createIndex(Indexes.ascending("k", "tags"));
        things.dropIndex("k_1");
        things.insertMany(IntStream.range(0, 200)
                .mapToObj(i -> new Document("k", i % 20)
                        .append("tags", List.of(i, i + 1, 7))
                        .append("n", i))
                .toList());
        assertThat(admin.run(Document.parse("{dataSize: '%s.things', keyPattern: {k: 1}}".formatted(DATABASE)))
                        .getLong("numObjects"))
                .isEqualTo(200);
        move(15, "shard2");
        move(5, "shard1");
        move(15, "shard0");
        assertThat(things.countDocuments()).isEqualTo(200);
        assertThat(things.estimatedDocumentCount()).isEqualTo(200);
        assertThat(things.distinct("n", Integer.class).into(new ArrayList<>())).hasSize(200);
        assertThat(things.countDocuments(Document.parse("{k: 15, tags: 7}"))).isEqualTo(10);
        admin.run("{split: '%s.things', find: {k: 15}}".formatted(DATABASE));
        assertThat(inconsistencies()).isEmpty();
    }

    @Test
    void theIndexOfAHashedKeyCanBeMadeAnew() {
        String name = DATABASE + ".hashed";
        MongoCollection<Document> hashed = client.getDatabase(DATABASE).getCollection("hashed");
        admin.run("{shardCollection: '%s', key: {k: 'hashed'}}".formatted(name));
        hashed.insertOne(new Document("k", 1));
        hashed.dropIndex("k_hashed");
        assertThat(inconsistencies())
                .extracting(row -> row.get("type"))
                .isNotEmpty()
                .containsOnly("MissingShardKeyIndex");
        Document chunk = admin.chunks(name).getFirst();
        String to = chunk.getString("shard").equals("shard0") ? "shard1" : "shard0";
        Document move = new Document("moveChunk", name)
                .append("bounds", List.of(chunk.get("min"), chunk.get("max")))
                .append("to", to);
        assertThat(admin.refusal(move)).isEqualTo(96);
        hashed.createIndex(Indexes.hashed("k"));
        admin.run(move);
        assertThat(hashed.countDocuments()).isEqualTo(1);
        assertThat(inconsistencies()).isEmpty();
    }

    @Test
    void whatIsBeingBuiltCanBeDroppedAndSoCanItsCollection() throws Exception {
        int documents = 30_000;
        things.insertMany(
                IntStream.range(0, documents)
                        .mapToObj(i -> new Document("k", i % 20).append("n", i))
                        .toList(),
                new InsertManyOptions().ordered(false));
        try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
            for (boolean whole : List.of(false, true)) {
                Future<String> build = threads.submit(() -> things.createIndex(Indexes.ascending("n")));
                while (!build.isDone() && !isBuilding()) {
                    Thread.onSpinWait();
                }
                if (whole) {
                    things.drop();
                } else {
                    things.dropIndex("n_1");
                }
                try {
                    assertThat(build.get(60, TimeUnit.SECONDS)).isEqualTo("n_1");
                } catch (java.util.concurrent.ExecutionException aborted) {
                    assertThat(((MongoCommandException) aborted.getCause()).getErrorCode())
                            .isIn(276, 26);
                }
                assertThat(indexes(0)).doesNotContain("n_1");
                assertThat(indexes(1)).doesNotContain("n_1");
            }
        }
        assertThat(inconsistencies()).isEmpty();
    }

    private boolean isBuilding() {
        return client.getDatabase("admin")
                        .aggregate(List.of(
                                Document.parse("{$currentOp: {}}"),
                                Document.parse("{$match: {'command.createIndexes': 'things'}}")))
                        .first()
                != null;
    }

    /** What may be told: 26 to 27 it is gone, 85 and 86 it is there otherwise, 96 and 117 a move that was stopped or must wait, 370. */
    private static final Set<Integer> EXPECTED = Set.of(26, 27, 85, 86, 96, 117, 276, 370);

    @Test
    @Tag("scaled")
    void allEndAlikeWhileChunksMove() throws Exception {
        long seed = Seeds.fresh();
        things.insertMany(IntStream.range(0, 500)
                .mapToObj(i -> new Document("k", i % 20).append("f0", i))
                .toList());
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestSize.of(2, 5));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                Random random = new Random(seed + i);
                boolean moves = i < 2;
                running.add(threads.submit(() -> {
                    while (System.nanoTime() < end) {
                        step(random, moves);
                    }
                }));
            }
            for (Future<?> each : running) {
                assertThat(each.get(60, TimeUnit.SECONDS)).as("seed %d", seed).isNull();
            }
        }
        assertThat(inconsistencies()).as("seed %d", seed).isEmpty();
        assertThat(things.countDocuments()).as("seed %d", seed).isEqualTo(500);
    }

    private void step(Random random, boolean moves) {
        String field = "f" + random.nextInt(3);
        try {
            if (moves) {
                move(random.nextInt(20), "shard" + random.nextInt(3));
                return;
            }
            switch (random.nextInt(4)) {
                case 0 -> things.createIndex(Indexes.ascending(field));
                case 1 -> things.createIndex(Indexes.ascending("k", field));
                case 2 -> things.dropIndex(field + "_1");
                default ->
                    client.getDatabase(DATABASE)
                            .runCommand(new Document("collMod", "things")
                                    .append(
                                            "index",
                                            new Document("name", field + "_1").append("hidden", random.nextBoolean())));
            }
        } catch (MongoException told) {
            assertThat(told.getCode()).as(told.getMessage()).isIn(EXPECTED);
        }
    }
}
