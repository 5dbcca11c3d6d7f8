package io.ostraka.bench.processes;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Sends 300 operations a second to 5% of the keys on three shards, with default balancer settings. */
@NullMarked
public final class HotShardBench {
    private static final int DOCUMENTS = 60_000;
    private static final int FIRST_HOT_KEY = 8_000;
    private static final int HOT_KEYS = DOCUMENTS / 20;
    private static final int BATCH = 1_000;
    private static final int THREADS = 10;
    private static final int PER_SECOND = 300;
    private static final int PERIOD_SECONDS = 30;
    private static final int PERIODS = 10;

    private HotShardBench() {}

    /** Measures this build, and then the MongoDB in the given directory. */
    public static void run(Optional<Path> mongodb) throws IOException {
        measure(Optional.empty());
        if (mongodb.isPresent()) {
            measure(mongodb);
        }
    }

    private static void measure(Optional<Path> installation) throws IOException {
        try (ProcessCluster cluster = new ProcessCluster(installation)) {
            MongoClient client = cluster.start(3, 1);
            MongoCollection<Document> accounts = fill(client);
            List<Long> setup = migratedBytes(client);
            ProcessCluster.admin(client, "{balancerStart: 1}");
            System.out.println((cluster.runsMongodb() ? "MongoDB" : "Ostraka")
                    + "\nseconds  operations/s  busiest shard  times the mean  moves  bytes moved");
            SplittableRandom random = new SplittableRandom(1);
            for (int period = 1; period <= PERIODS; period++) {
                long[] before = operations(cluster);
                random.splits(THREADS)
                        .map(own -> CompletableFuture.runAsync(() -> send(accounts, own), Thread::startVirtualThread))
                        .toList()
                        .forEach(CompletableFuture::join);
                long[] after = operations(cluster);
                var served = IntStream.range(0, after.length)
                        .mapToLong(i -> after[i] - before[i])
                        .summaryStatistics();
                var moved = migratedBytes(client).stream()
                        .skip(setup.size())
                        .mapToLong(Long::longValue)
                        .summaryStatistics();
                System.out.printf(
                        Locale.ROOT,
                        "%7d %13d %13.0f%% %15.2f %6d %,12d%n",
                        period * PERIOD_SECONDS,
                        served.getSum() / PERIOD_SECONDS,
                        100.0 * served.getMax() / served.getSum(),
                        served.getMax() / served.getAverage(),
                        moved.getCount(),
                        moved.getSum());
            }
            client.getDatabase("config")
                    .getCollection("changelog")
                    .find(Filters.eq("what", "balancer.move"))
                    .forEach(entry -> System.out.println(
                            entry.get("details", Document.class).toJson()));
        }
    }

    private static MongoCollection<Document> fill(MongoClient client) {
        ProcessCluster.admin(client, "{enableSharding: 'bench', primaryShard: 'shard0'}");
        ProcessCluster.admin(client, "{shardCollection: 'bench.accounts', key: {k: 1}}");
        for (int shard = 1; shard < 3; shard++) {
            ProcessCluster.admin(
                    client,
                    "{moveRange: 'bench.accounts', min: {k: " + shard * DOCUMENTS / 3
                            + "}, max: {k: MaxKey}, toShard: 'shard" + shard + "', waitForDelete: true}");
        }
        MongoCollection<Document> accounts = client.getDatabase("bench").getCollection("accounts");
        for (int first = 0; first < DOCUMENTS; first += BATCH) {
            accounts.insertMany(IntStream.range(first, first + BATCH)
                    .mapToObj(k -> new Document("k", k).append("n", 0).append("text", "x".repeat(453)))
                    .toList());
        }
        return accounts;
    }

    private static void send(MongoCollection<Document> accounts, RandomGenerator random) {
        long due = System.nanoTime();
        long end = due + TimeUnit.SECONDS.toNanos(PERIOD_SECONDS);
        while (System.nanoTime() - end < 0) {
            Document filter = new Document("k", FIRST_HOT_KEY + random.nextInt(HOT_KEYS));
            boolean found = random.nextBoolean()
                    ? accounts.find(filter).first() != null
                    : accounts.updateOne(filter, Updates.inc("n", 1)).getModifiedCount() == 1;
            if (!found) {
                throw new IllegalStateException("No document matches " + filter.toJson());
            }
            due += TimeUnit.SECONDS.toNanos(THREADS) / PER_SECOND;
            Clock.SYSTEM.pause(Math.max(0, due - System.nanoTime()));
        }
    }

    /** Reads the shards' own counters, which do not depend on the balancer's samples. */
    private static long[] operations(ProcessCluster cluster) {
        return cluster.shardMembers().stream()
                .map(member -> ProcessCluster.admin(member, "{serverStatus: 1}").get("opcounters", Document.class))
                .mapToLong(counters -> counters.get("query", Number.class).longValue()
                        + counters.get("update", Number.class).longValue())
                .toArray();
    }

    private static List<Long> migratedBytes(MongoClient client) {
        return client.getDatabase("config")
                .getCollection("changelog")
                .find(Document.parse("{what: 'moveChunk.commit', ns: 'bench.accounts'}"))
                .sort(new Document("time", 1))
                .map(entry -> entry.getEmbedded(List.of("details", "counts", "clonedBytes"), Number.class)
                        .longValue())
                .into(new ArrayList<>());
    }
}
