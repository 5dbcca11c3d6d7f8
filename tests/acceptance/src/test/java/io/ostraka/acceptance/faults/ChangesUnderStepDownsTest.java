package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.RenameCollectionOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Many clients change collections in all ways at the same time, while the primaries of shards and of the config servers step down.
 * Afterwards the catalog is whole, shards have what it says, and a collection that was never dropped holds what was acknowledged.
 */
@Tag("long")
class ChangesUnderStepDownsTest {
    private static final String DATABASE = "stepped";
    private static final List<String> NAMES = List.of("c0", "c1");
    private static final List<String> SETS = List.of("a", "b", "config");
    private static final long SECONDS = 20;
    private static final int BETWEEN_MILLIS = 1_500;

    /** What a second change is told that came too late, or that cannot be done as things are; see ChangesAtTheSameTimeTest. */
    private static final Set<Integer> REFUSED = Set.of(
            2, 20, 23, 26, 27, 48, 72, 73, 85, 86, 87, 96, 117, 118, 125, 175, 276, 338, 339, 341, 342, 361, 370,
            656450);
    /** A primary went: the outcome is unknown, and the client asks again. 24, 50 and 262 waited too long for what it left. */
    private static final Set<Integer> AGAIN =
            Set.of(6, 24, 50, 89, 91, 133, 189, 262, 9001, 10107, 11600, 11602, 13388, 13435, 13436, 56846);

    private final long seed = Seeds.fresh();
    private final Map<String, String> unexpected = new ConcurrentHashMap<>();
    private final AtomicInteger done = new AtomicInteger();
    private final Set<Integer> sent = ConcurrentHashMap.newKeySet();
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();

    @Test
    @Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void leaveNothingHalfDone(@TempDir Path folder) throws Exception {
        try (ClusterByHand cluster = new ClusterByHand(folder, 3)) {
            cluster.shard("a", 3);
            cluster.shard("b", 3);
            try (MongoClient client = cluster.client();
                    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                new Admin(client).disableBalanceByLoad();
                new Admin(client).run("{shardCollection: '%s.kept', key: {k: 1}}".formatted(DATABASE));
                long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
                List<Future<?>> running = new ArrayList<>();
                for (int i = 0; i < 6; i++) {
                    Random random = new Random(seed + i);
                    int role = i;
                    running.add(threads.submit(() -> {
                        while (System.nanoTime() < end) {
                            step(client, random, role);
                        }
                    }));
                }
                running.add(threads.submit(() -> stepDown(cluster, new Random(seed), end)));
                for (Future<?> each : running) {
                    assertThat(each.get(120, TimeUnit.SECONDS))
                            .as("seed %d", seed)
                            .isNull();
                }
                assertThat(new TreeMap<>(unexpected)).as("seed %d", seed).isEmpty();
                judge(client);
            }
        }
    }

    private static Void stepDown(ClusterByHand cluster, Random random, long end) throws InterruptedException {
        while (System.nanoTime() < end) {
            TimeUnit.MILLISECONDS.sleep(random.nextInt(BETWEEN_MILLIS));
            for (String member : cluster.members(SETS.get(random.nextInt(SETS.size())))) {
                try (MongoClient direct = ClusterByHand.direct(member)) {
                    Document unused = new Admin(direct).run("{replSetStepDown: 2, force: true}");
                    break;
                } catch (MongoException notPrimary) {
                    // the next one may be
                }
            }
        }
        return null;
    }

    private void step(MongoClient client, Random random, int role) {
        int what = random.nextInt(14);
        try {
            switch (role) {
                case 0, 1, 2 -> change(client, random, what);
                case 3 -> changeKept(client, random, what);
                default -> insert(client, random);
            }
            done.incrementAndGet();
        } catch (MongoException told) {
            if (!REFUSED.contains(told.getCode()) && !AGAIN.contains(told.getCode()) && told.getCode() >= 0) {
                String unused = unexpected.putIfAbsent(role + " " + what + " " + told.getCode(), told.getMessage());
            }
        }
    }

    private void insert(MongoClient client, Random random) {
        int id = random.nextInt(Integer.MAX_VALUE);
        sent.add(id);
        client.getDatabase(DATABASE)
                .getCollection("kept")
                .insertOne(
                        new Document("_id", id).append("k", random.nextInt(100)).append("n", 0));
        acknowledged.add(id);
    }

    /** What may happen to one that is never dropped. */
    private static void changeKept(MongoClient client, Random random, int what) {
        Admin admin = new Admin(client);
        MongoCollection<Document> kept = client.getDatabase(DATABASE).getCollection("kept");
        String field = "f" + random.nextInt(2);
        String name = DATABASE + ".kept";
        int key = random.nextInt(100);
        switch (what) {
            case 0, 1, 2 -> kept.createIndex(Indexes.ascending(field));
            case 3, 4 -> kept.dropIndex(field + "_1");
            case 5, 6 ->
                client.getDatabase(DATABASE)
                        .runCommand(new Document("collMod", "kept")
                                .append(
                                        "index",
                                        new Document("name", field + "_1").append("hidden", random.nextBoolean())));
            case 7, 8 -> admin.run(new Document("split", name).append("middle", new Document("k", key)));
            case 9 -> kept.updateMany(new Document("k", key), Updates.inc("n", 1));
            default ->
                admin.run(new Document("moveChunk", name)
                        .append("find", new Document("k", key))
                        .append("to", random.nextBoolean() ? "a" : "b"));
        }
    }

    private static void change(MongoClient client, Random random, int what) {
        Admin admin = new Admin(client);
        String name = NAMES.get(random.nextInt(NAMES.size()));
        String whole = DATABASE + "." + name;
        String shard = random.nextBoolean() ? "a" : "b";
        MongoCollection<Document> collection = client.getDatabase(DATABASE).getCollection(name);
        switch (what) {
            case 0 -> collection.drop();
            case 1 -> client.getDatabase(DATABASE).createCollection(name);
            case 2 ->
                collection.renameCollection(
                        new MongoNamespace(DATABASE, NAMES.get(random.nextInt(NAMES.size()))),
                        new RenameCollectionOptions().dropTarget(random.nextBoolean()));
            case 3 -> admin.run("{shardCollection: '%s', key: {k: 1}}".formatted(whole));
            case 4 -> admin.run("{shardCollection: '%s', key: {k: 'hashed'}}".formatted(whole));
            case 5, 6 -> collection.createIndex(Indexes.ascending("k", "f" + random.nextInt(2)));
            case 7 -> collection.dropIndexes();
            case 8 -> admin.run("{moveCollection: '%s', toShard: '%s'}".formatted(whole, shard));
            case 9 -> admin.run("{untrackUnshardedCollection: '%s'}".formatted(whole));
            case 10 -> admin.run("{movePrimary: '%s', to: '%s'}".formatted(DATABASE, shard));
            case 11 -> admin.run("{refineCollectionShardKey: '%s', key: {k: 1, f0: 1}}".formatted(whole));
            case 12 -> admin.run("{moveChunk: '%s', find: {k: 1, f0: 1}, to: '%s'}".formatted(whole, shard));
            default -> collection.insertOne(new Document("k", random.nextInt(100)));
        }
    }

    private void judge(MongoClient client) {
        Admin admin = new Admin(client);
        Awaiting.await(() -> admin.config("coordinators").countDocuments() == 0
                && admin.config("movePlans").countDocuments() == 0);
        List<Document> wrong = client.getDatabase("admin")
                .runCommand(Document.parse("{checkMetadataConsistency: 1, checkIndexes: true}"))
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
        assertThat(wrong).as("seed %d", seed).isEmpty();
        MongoCollection<Document> kept = client.getDatabase(DATABASE).getCollection("kept");
        Set<Integer> found = new HashSet<>();
        for (Document each : kept.find()) {
            assertThat(found.add(each.getInteger("_id"))).as("seed %d", seed).isTrue();
        }
        assertThat(found).as("seed %d", seed).containsAll(acknowledged);
        assertThat(sent).as("seed %d", seed).containsAll(found);
        assertThat(kept.estimatedDocumentCount()).as("seed %d", seed).isEqualTo(found.size());
        assertThat(acknowledged).as("seed %d", seed).hasSizeGreaterThan(10);
        assertThat(done).as("seed %d", seed).hasValueGreaterThan(50);
    }
}
