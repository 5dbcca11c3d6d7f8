package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.bson.BsonUndefined;
import org.bson.Document;
import org.bson.types.MaxKey;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("long")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BalanceByLoadTest {
    private static final int DOCUMENTS = 3_000;
    private static final int BATCH = 30;
    private static final long ORPHAN_DELAY_MILLIS = 900_000;
    private static final Duration SOON = Duration.ofMillis(300);

    private final SplittableRandom random = new SplittableRandom(1);
    private final ClusterByHand cluster;
    private final Admin admin;
    private final MongoCollection<Document> collection;
    private int updates;

    BalanceByLoadTest(@TempDir Path directory) {
        cluster = new ClusterByHand(
                directory,
                1,
                new Balancer.Limits(SOON, SOON, SOON, Duration.ZERO, Balancer.Limits.DEFAULT.indexLooks()),
                ORPHAN_DELAY_MILLIS);
        List.of("shard0", "shard1", "shard2").forEach(name -> cluster.shard(name, 1));
        admin = new Admin(cluster.client());
        collection = admin.client().getDatabase("d").getCollection("c");
        configure("windowSeconds", 8);
        admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
        insert(0, DOCUMENTS);
    }

    @AfterEach
    void stop() {
        admin.client().close();
        cluster.close();
    }

    private void configure(String field, Object value) {
        admin.config("settings").updateOne(Filters.eq("_id", "balanceByLoad"), Updates.set(field, value));
    }

    private void insert(int first, int count) {
        collection.insertMany(IntStream.range(first, first + count)
                .mapToObj(id -> new Document("_id", id).append("n", 0))
                .toList());
    }

    private void updateUntil(int first, int end, BooleanSupplier done) {
        updateUntil(collection, first, end, done);
    }

    private void updateUntil(MongoCollection<Document> target, int first, int end, BooleanSupplier done) {
        Awaiting.await(() -> {
            target.bulkWrite(
                    random.ints(BATCH, first, end)
                            .mapToObj(id -> new UpdateOneModel<Document>(Filters.eq(id), Updates.inc("n", 1)))
                            .toList(),
                    new BulkWriteOptions().ordered(false));
            updates += BATCH;
            return done.getAsBoolean();
        });
    }

    private Document dryRun() {
        return admin.run("{balancerCollectionStatus: 'd.c', dryRun: true}");
    }

    private boolean logged(String reason) {
        return admin.config("changelog").countDocuments(Filters.eq("details.reason", reason)) > 0;
    }

    @Test
    void hotRangeIsPlannedSpreadAndMergedAfterAConfigServerRestart() {
        admin.config("settings").deleteOne(Filters.eq("_id", "balanceByLoad"));
        assertThat(dryRun()).as("without the setting, as after an upgrade").containsEntry("balanceByLoad", false);
        admin.config("settings").insertOne(Document.parse("{_id: 'balanceByLoad', enabled: false, windowSeconds: 8}"));
        updateUntil(
                1_000,
                1_150,
                () -> dryRun().getList("plannedMoves", Document.class).size() >= 2);
        admin.run("{balancerStop: 1}");
        admin.run("{configureCollectionBalancing: 'd.c', balanceByLoad: true}");
        updateUntil(1_000, 1_150, () -> dryRun().get("note", "").contains("disabled"));
        assertThat(admin.chunks("d.c")).hasSize(1);

        admin.run("{balancerStart: 1}");
        updateUntil(1_000, 1_150, () -> admin.owners("d.c").size() == 3 && logged("loadImbalance"));

        admin.run("{balancerStop: 1}");
        configure("coolSeconds", 1);
        cluster.stopConfigServers();
        cluster.startConfigServers();
        admin.run("{balancerStart: 1}");
        Awaiting.await(() -> admin.chunks("d.c").size() == 1 && logged("cooledRange"));
        List<Integer> counts =
                collection.find().map(document -> document.getInteger("n")).into(new ArrayList<>());
        assertThat(counts).hasSize(DOCUMENTS);
        assertThat(counts.stream().mapToInt(Integer::intValue).sum()).isEqualTo(updates);
    }

    @Test
    void oneHotKeyIsReported() {
        updateUntil(7, 8, () -> logged("hotValue"));
        assertThat(admin.owners("d.c")).containsExactly("shard0");
    }

    @Test
    void aHotColocatedValueIsReportedForItsCollection() {
        admin.run("{shardCollection: 'd.boards', key: {tenant: 1, _id: 1}}");
        admin.run("{shardCollection: 'd.cards', key: {tenant: 1, board: 1}, colocateWith: 'd.boards'}");
        MongoCollection<Document> cards = admin.client().getDatabase("d").getCollection("cards");
        cards.insertMany(IntStream.range(0, 10)
                .mapToObj(id -> new Document("_id", id).append("tenant", 7).append("board", id))
                .toList());
        updateUntil(cards, 0, 10, () -> logged("hotColocatedValue"));
        assertThat(admin.run("{balancerCollectionStatus: 'd.cards'}")
                        .get("load", Document.class)
                        .getList("hotSpots", Document.class))
                .singleElement()
                .satisfies(spot -> assertThat(spot).containsEntry("ns", "d.cards"))
                .satisfies(spot ->
                        assertThat(spot.getString("detail")).contains("{\"tenant\": 7}", "colocateWith: false"));
        updateUntil(
                cards,
                0,
                10,
                () -> admin.run("{clusterOverview: 1}").getList("problems", Document.class).stream()
                        .anyMatch(problem -> problem.getString("code").equals("hotColocatedValue")));
    }

    @Test
    void risingKeyIsReported() {
        AtomicInteger next = new AtomicInteger(DOCUMENTS);
        Awaiting.await(() -> {
            insert(next.getAndAdd(BATCH), BATCH);
            return logged("monotonicKey");
        });
        assertThat(admin.owners("d.c")).containsExactly("shard0");
    }

    @Test
    void scansAndMigrationsAreNoLoad() {
        admin.run("{balancerStop: 1}");
        var database = admin.client().getDatabase("d");
        database.runCommand(Document.parse("{create: 'clustered', clusteredIndex: {key: {_id: 1}, unique: true}}"));
        MongoCollection<Document> clustered = database.getCollection("clustered");
        clustered.insertOne(new Document("n", 0));
        updateUntil(7, 8, () -> totalRate() > 0);
        Awaiting.await(() -> {
            for (int i = 0; i < BATCH; i++) {
                assertThat(clustered.find(Filters.eq("n", 1)).first()).isNull();
            }
            admin.run(Document.parse("{moveChunk: 'd.c', find: {_id: 1}, _waitForDelete: true}")
                    .append("to", admin.owners("d.c").contains("shard0") ? "shard1" : "shard0"));
            assertThat(collection.countDocuments(Filters.gte("n", 0))).isEqualTo(DOCUMENTS);
            return totalRate() == 0;
        });
    }

    @Test
    void maxKeyDocumentDoesNotStopTheBalancer() {
        collection.insertOne(new Document("_id", new MaxKey()));
        updateUntil(1_000, 1_150, () -> {
            assertThat(collection.find(Filters.eq(new MaxKey())).first()).isNotNull();
            return logged("loadImbalance");
        });
    }

    @Test
    void coveredQueriesAreLoadAndOrphansAreNot() {
        admin.run("{balancerStop: 1}");
        updateUntil(7, 8, () -> totalRate() > 0);
        admin.run("{moveRange: 'd.c', min: {_id: 100}, max: {_id: 200}, toShard: 'shard1'}");
        try (var donor = ClusterByHand.direct(cluster.members("shard0").getFirst())) {
            Awaiting.await(() -> {
                donor.getDatabase("d")
                        .getCollection("c")
                        .find(Filters.gte("_id", 150))
                        .first();
                return totalRate() == 0;
            });
        }
        Awaiting.await(() -> {
            assertThat(collection
                            .find(Filters.gte("_id", 500))
                            .projection(new Document("_id", 1))
                            .first())
                    .containsEntry("_id", 500);
            return totalRate() > 0;
        });
    }

    @Test
    void operationsOnLongKeysAreLoad() {
        admin.run("{balancerStop: 1}");
        admin.run("{enableSharding: 'e', primaryShard: 'shard1'}");
        admin.run("{shardCollection: 'e.c', key: {k: 1}}");
        Awaiting.await(() -> {
            admin.client().getDatabase("e").getCollection("c").insertOne(new Document("k", "x".repeat(5_000)));
            return dryRun().getEmbedded(List.of("load", "operationsPerSecond", "shard1"), Double.class) > 0;
        });
    }

    @Test
    void keyIsRefinedAfterASplitAtUndefinedAndOnlyMovedRangesReturn() {
        collection.drop();
        admin.run("{shardCollection: 'd.c', key: {_id: 1, u: 1}}");
        admin.run("{moveRange: 'd.c', min: {_id: -9, u: 0}, max: {_id: -1, u: 0}, toShard: 'shard2'}");
        collection.insertMany(IntStream.range(0, 150)
                .mapToObj(id -> new Document("_id", id).append("u", new BsonUndefined()))
                .toList());
        Awaiting.await(() -> {
            random.ints(BATCH, 0, 150)
                    .forEach(id ->
                            assertThat(collection.find(Filters.eq(id)).first()).isNotNull());
            return logged("loadImbalance");
        });
        admin.run("{balancerStop: 1}");
        collection.createIndex(Document.parse("{_id: 1, u: 1, z: 1}"));
        admin.run("{refineCollectionShardKey: 'd.c', key: {_id: 1, u: 1, z: 1}}");
        configure("coolSeconds", 1);
        admin.run("{balancerStart: 1}");
        Awaiting.await(() -> admin.config("loadMoves").countDocuments() == 0);
        assertThat(admin.owners("d.c")).containsOnly("shard0", "shard2");
        assertThat(collection.countDocuments()).isEqualTo(150);
    }

    private double totalRate() {
        return dryRun().getEmbedded(List.of("load", "operationsPerSecond"), Document.class).values().stream()
                .mapToDouble(Double.class::cast)
                .sum();
    }

    @Test
    void invalidSettingsAreRejected() {
        assertThat(admin.refusal("{configureCollectionBalancing: 'd.c', balanceByLoad: 'no'}"))
                .isEqualTo(14);
        for (Object seconds : List.of(7, 121, 9.5, "60")) {
            assertThatThrownBy(() -> configure("windowSeconds", seconds)).hasMessageContaining("from 8 to 120");
        }
        assertThat(dryRun()).containsEntry("balanceByLoad", true);
    }
}
