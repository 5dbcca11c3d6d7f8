package io.ostraka.bench.processes;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Compares transfers and ordered inserts on three shards with another installation, in alternating rounds. */
@NullMarked
public final class TransactionBench {
    private static final int ACCOUNTS_PER_SHARD = 5_000;
    private static final int BATCH = 1_000;
    private static final int ROUNDS = 3;
    private static final int ROUND_SECONDS = 3;

    private enum Workload {
        TWO_SHARDS,
        ONE_SHARD,
        ORDERED_INSERTS
    }

    private record Result(double perSecond, double cpuMicros) {}

    private final ProcessCluster cluster;
    private final MongoClient client;
    private final MongoCollection<Document> accounts;
    private final MongoCollection<Document> events;
    private final LongAdder transfers = new LongAdder();
    private final LongAdder inserted = new LongAdder();
    private final SplittableRandom seeds = new SplittableRandom(1);

    private TransactionBench(ProcessCluster cluster) throws IOException {
        this.cluster = cluster;
        client = cluster.start(3, 1);
        accounts = client.getDatabase("bench").getCollection("accounts");
        events = client.getDatabase("bench").getCollection("events");
        ProcessCluster.admin(client, "{enableSharding: 'bench', primaryShard: 'shard0'}");
        ProcessCluster.admin(client, "{shardCollection: 'bench.accounts', key: {_id: 1}}");
        ProcessCluster.admin(client, "{shardCollection: 'bench.events', key: {_id: 'hashed'}}");
        for (int shard = 1; shard < 3; shard++) {
            ProcessCluster.admin(
                    client,
                    String.format(
                            Locale.ROOT,
                            "{moveRange: 'bench.accounts', min: {_id: %d}, max: {_id: %d}, toShard: 'shard%d'}",
                            shard * ACCOUNTS_PER_SHARD,
                            (shard + 1) * ACCOUNTS_PER_SHARD,
                            shard));
        }
        accounts.insertMany(IntStream.range(0, 3 * ACCOUNTS_PER_SHARD)
                .mapToObj(id -> new Document("_id", id).append("balance", 0).append("updates", 0))
                .toList());
    }

    /** Takes the other installation, the warm-up in seconds, and optionally the workloads. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("Name the directory of MongoDB's programs, or another ostraka launcher");
        }
        Path other = Path.of(arguments.getFirst());
        int warmUp = arguments.size() > 1 ? Integer.parseInt(arguments.get(1)) : 90;
        List<Workload> workloads = arguments.size() > 2
                ? arguments.stream().skip(2).map(Workload::valueOf).toList()
                : List.of(Workload.values());
        try (ProcessCluster ours = new ProcessCluster(Optional.empty());
                ProcessCluster theirs = new ProcessCluster(Optional.of(other))) {
            TransactionBench ostraka = new TransactionBench(ours);
            TransactionBench baseline = new TransactionBench(theirs);
            for (Workload workload : workloads) {
                int seconds = workload == workloads.getFirst() ? warmUp : warmUp / 8;
                var _ = ostraka.measure(workload, 2, seconds);
                // MongoDB has no JIT compiler to wait for.
                var _ = baseline.measure(workload, 2, Files.isDirectory(other) ? ROUND_SECONDS : seconds);
                for (int threads : workload == Workload.ORDERED_INSERTS ? List.of(1) : List.of(1, 16)) {
                    compare(ostraka, baseline, workload, threads);
                }
            }
            ostraka.verify();
            baseline.verify();
        }
    }

    private static void compare(TransactionBench ostraka, TransactionBench baseline, Workload workload, int threads) {
        List<Result> ours = new ArrayList<>();
        List<Result> theirs = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            ours.add(ostraka.measure(workload, threads, ROUND_SECONDS));
            theirs.add(baseline.measure(workload, threads, ROUND_SECONDS));
        }
        Result our = median(ours);
        Result their = median(theirs);
        System.out.printf(
                Locale.ROOT,
                "%-15s %2d clients: %6.0f/s against %6.0f/s, ratio %5.2f; server CPU %.0f against %.0f microseconds each%n",
                workload,
                threads,
                our.perSecond(),
                their.perSecond(),
                our.perSecond() / their.perSecond(),
                our.cpuMicros(),
                their.cpuMicros());
    }

    private static Result median(List<Result> results) {
        return results.stream()
                .sorted(Comparator.comparingDouble(Result::perSecond))
                .toList()
                .get(results.size() / 2);
    }

    private Result measure(Workload workload, int threads, int seconds) {
        long before = transfers.sum() + inserted.sum();
        long cpu = cluster.cpuNanos();
        long start = System.nanoTime();
        seeds.splits(threads)
                .map(random -> CompletableFuture.runAsync(
                        () -> {
                            try (ClientSession session = client.startSession()) {
                                while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(seconds)) {
                                    if (workload == Workload.ORDERED_INSERTS) {
                                        insert();
                                    } else {
                                        transfer(session, workload == Workload.TWO_SHARDS, random);
                                    }
                                }
                            }
                        },
                        Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
        long count = transfers.sum() + inserted.sum() - before;
        return new Result(count * 1e9 / (System.nanoTime() - start), (cluster.cpuNanos() - cpu) / 1e3 / count);
    }

    private void insert() {
        events.insertMany(IntStream.range(0, BATCH)
                .mapToObj(i -> new Document("n", i).append("text", "x".repeat(200)))
                .toList());
        inserted.add(BATCH);
    }

    private void transfer(ClientSession session, boolean twoShards, RandomGenerator random) {
        int shard = random.nextInt(3);
        int from = shard * ACCOUNTS_PER_SHARD + random.nextInt(ACCOUNTS_PER_SHARD);
        int to = (twoShards ? (shard + 1) % 3 : shard) * ACCOUNTS_PER_SHARD + random.nextInt(ACCOUNTS_PER_SHARD);
        session.withTransaction(() -> {
            deposit(session, from, -1);
            deposit(session, to, 1);
            return true;
        });
        transfers.increment();
    }

    private void deposit(ClientSession session, int account, int amount) {
        accounts.updateOne(
                session,
                new Document("_id", account),
                new Document("$inc", new Document("balance", amount).append("updates", 1)));
    }

    private void verify() {
        long balance = 0;
        long updates = 0;
        for (Document account : accounts.withReadConcern(ReadConcern.SNAPSHOT).find()) {
            balance += account.getInteger("balance");
            updates += account.getInteger("updates");
        }
        if (balance != 0 || updates != 2 * transfers.sum() || events.countDocuments() != inserted.sum()) {
            throw new IllegalStateException("The stored data does not match the acknowledged writes");
        }
    }
}
