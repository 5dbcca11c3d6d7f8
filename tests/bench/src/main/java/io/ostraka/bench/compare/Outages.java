package io.ostraka.bench.compare;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.ProcessCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Measures a light client while other clients cause trouble. All have the same user and application name.
 *
 * @param crowd the client of the troublemakers
 * @param otherShard a direct client of the primary of {@code shard1}
 */
@NullMarked
record Outages(MongoClient bystander, MongoClient crowd, MongoClient otherShard, Sizes sizes) {
    private static final Duration TRANSACTION = Duration.ofSeconds(3);
    private static final List<String> SCANS = List.of(
            "{text: {$regex: 'z.*q'}}",
            "{$expr: {$lt: [{$add: ['$n', {$strLenCP: '$text'}]}, 0]}}",
            "{$or: [{n: -1}, {tags: 'none'}]}");
    private static final List<String> REPORTS = List.of(
            "[{$group: {_id: '$n', length: {$sum: {$strLenCP: '$text'}}}}]",
            "[{$unwind: '$tags'}, {$sortByCount: '$tags'}]",
            "[{$set: {upper: {$toUpper: '$text'}}}, {$sort: {upper: 1}}, {$limit: 5}]");

    record Sizes(int clients, int documents, int batchKilobytes, String scan, String report) {
        static Sizes of(long seed) {
            SplittableRandom random = new SplittableRandom(seed);
            return seed == 0
                    ? new Sizes(200, 100_000, 1_024, SCANS.getFirst(), REPORTS.getFirst())
                    : new Sizes(
                            random.nextInt(50, 400),
                            random.nextInt(50_000, 200_000),
                            random.nextInt(200, 2_000),
                            SCANS.get(random.nextInt(SCANS.size())),
                            REPORTS.get(random.nextInt(REPORTS.size())));
        }
    }

    void run() {
        load("large", "shard0", sizes.documents());
        load("small", "shard0", sizes.documents() / 10);
        load("locks", "shard0", sizes.documents() / 100);
        load("stuck", "shard1", 1);
        besideTransaction(
                "a waiting batch", () -> data(crowd, "locks").updateMany(new Document(), Updates.inc("n", 1)));
        besideTransaction("a waiting index", () -> data(crowd, "locks").createIndex(new Document("n", 1)));
        besideStuckShard();
        besideScans();
        besideTenant();
        RetryStorm.run(() -> data(crowd, "large")
                .find(Document.parse(sizes.scan()))
                .maxTime(1, TimeUnit.SECONDS)
                .first());
    }

    private static MongoCollection<Document> data(MongoClient client, String database) {
        return client.getDatabase(database).getCollection("c");
    }

    private void load(String database, String shard, int documents) {
        bystander.getDatabase(database).drop();
        ProcessCluster.admin(bystander, "{enableSharding: '" + database + "', primaryShard: '" + shard + "'}");
        data(bystander, database)
                .insertMany(IntStream.range(0, documents)
                        .mapToObj(id -> new Document("_id", id)
                                .append("n", id % 100)
                                .append("tags", List.of("a" + id % 7, "b" + id % 11))
                                .append("text", ("ticket " + id + " is open. ").repeat(5)))
                        .toList());
    }

    private void besideTransaction(String trigger, Runnable waiter) {
        Document last = new Document("_id", sizes.documents() / 100 - 1);
        Runnable write = () -> data(bystander, "locks").updateOne(new Document("_id", 1), Updates.inc("n", 1));
        var _ = millis(write, Duration.ofSeconds(1));
        try (ClientSession session = crowd.startSession();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            session.startTransaction();
            data(crowd, "locks").updateOne(session, last, Updates.inc("n", 1));
            List<CompletableFuture<Void>> running = List.of(
                    CompletableFuture.runAsync(waiter, threads),
                    CompletableFuture.runAsync(
                            session::commitTransaction,
                            CompletableFuture.delayedExecutor(TRANSACTION.toMillis(), TimeUnit.MILLISECONDS, threads)));
            System.out.printf(
                    Locale.ROOT,
                    "  Slowest write beside %s: %.0f ms%n",
                    trigger,
                    millis(write, TRANSACTION).getLast());
            running.forEach(CompletableFuture::join);
        }
    }

    private void insertBatch(MongoCollection<Document> collection) {
        byte[] content = new byte[10 << 10];
        collection.insertMany(Stream.generate(() -> new Document("content", content))
                .limit(sizes.batchKilobytes() / 10)
                .toList());
    }

    private void besideStuckShard() {
        Runnable batch = () -> insertBatch(
                bystander.getDatabase("locks").getCollection("batches").withTimeout(8, TimeUnit.SECONDS));
        var _ = millis(batch, Duration.ofSeconds(2));
        List<Double> alone = millis(batch, Duration.ofSeconds(1));
        ProcessCluster.admin(otherShard, "{fsync: 1, lock: true}");
        try (Crowd _ = new Crowd(sizes.clients(), () -> insertBatch(data(crowd, "stuck")))) {
            try {
                LockSupport.parkNanos(Duration.ofSeconds(3).toNanos());
                report("A batch beside a stuck shard", alone, millis(batch, Duration.ofSeconds(2)));
            } finally {
                ProcessCluster.admin(otherShard, "{fsyncUnlock: 1}");
            }
        }
        bystander.getDatabase("stuck").drop();
        bystander.getDatabase("locks").drop();
    }

    private void besideScans() {
        Runnable scan =
                () -> data(crowd, "large").find(Document.parse(sizes.scan())).first();
        List<BsonDocument> pipeline = BsonArray.parse(sizes.report()).stream()
                .map(BsonValue::asDocument)
                .toList();
        Runnable report = () -> data(bystander, "small").aggregate(pipeline).first();
        Runnable read =
                () -> data(bystander, "small").find(new Document("_id", 7)).first();
        Stream.of(scan, report, read).forEach(work -> millis(work, Duration.ofSeconds(3)));
        List<Double> reportAlone = millis(report, Duration.ofSeconds(2));
        List<Double> readAlone = millis(read, Duration.ofSeconds(1));
        try (Crowd _ = new Crowd(sizes.clients(), scan)) {
            LockSupport.parkNanos(Duration.ofSeconds(3).toNanos());
            report("A report beside scans", reportAlone, millis(report, Duration.ofSeconds(4)));
            report("A point read beside scans", readAlone, millis(read, Duration.ofSeconds(2)));
        }
    }

    /** The tenants are the values of {@code tags}. Both run the same scan, of the same collection. */
    private void besideTenant() {
        if (!trackTenants(true)) {
            return;
        }
        data(bystander, "large")
                .insertMany(IntStream.range(0, sizes.documents() / 10)
                        .mapToObj(id ->
                                new Document("tags", "small").append("n", id).append("text", "ticket"))
                        .toList());
        data(bystander, "large").createIndex(new Document("tags", 1));
        Runnable small = () -> data(bystander, "large")
                .find(Document.parse(sizes.scan()).append("tags", "small"))
                .first();
        Runnable large = () -> data(crowd, "large")
                .find(Document.parse(sizes.scan()).append("tags", "a0"))
                .first();
        var _ = millis(small, Duration.ofSeconds(3));
        List<Double> alone = millis(small, Duration.ofSeconds(2));
        try (Crowd _ = new Crowd(sizes.clients(), large)) {
            LockSupport.parkNanos(Duration.ofSeconds(3).toNanos());
            report("A tenant's scan beside another tenant's", alone, millis(small, Duration.ofSeconds(4)));
        }
        Runnable read = () -> data(bystander, "large")
                .find(new Document("_id", 7).append("tags", "a0"))
                .first();
        var _ = millis(read, Duration.ofSeconds(10));
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < 21; round++) {
            var _ = trackTenants(true);
            int tracked = millis(read, Duration.ofMillis(500)).size();
            var _ = trackTenants(false);
            ratios.add((double) tracked / millis(read, Duration.ofMillis(500)).size());
        }
        Collections.sort(ratios);
        System.out.printf(
                Locale.ROOT,
                "  Point reads with tenants, as a share of those without: median %.2f, quartiles %.2f and %.2f%n",
                ratios.get(10),
                ratios.get(5),
                ratios.get(15));
        data(bystander, "large").deleteMany(new Document("tags", "small"));
        data(bystander, "large").dropIndexes();
    }

    /** Returns false if the server has no tenants. */
    private boolean trackTenants(boolean tracked) {
        try {
            ProcessCluster.admin(
                    bystander, "{configureTenants: 'large', " + (tracked ? "field: 'tags'}" : "enabled: false}"));
            return true;
        } catch (MongoCommandException e) {
            if (!e.getErrorCodeName().equals("CommandNotFound")) {
                throw e;
            }
            return false;
        }
    }

    private static void report(String subject, List<Double> alone, List<Double> beside) {
        System.out.printf(
                Locale.ROOT,
                "  %s: median %.1f ms, slowest %.0f ms; alone %.1f ms%n",
                subject,
                beside.get(beside.size() / 2),
                beside.getLast(),
                alone.get(alone.size() / 2));
    }

    /** Repeats a request for some time, and returns its sorted latencies. One that times out counts as infinite. */
    private static List<Double> millis(Runnable request, Duration time) {
        List<Double> latencies = new ArrayList<>();
        for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end; ) {
            long start = System.nanoTime();
            try {
                request.run();
                latencies.add((System.nanoTime() - start) / 1e6);
            } catch (MongoTimeoutException | MongoSocketException _) {
                latencies.add(Double.POSITIVE_INFINITY);
            }
        }
        Collections.sort(latencies);
        return latencies;
    }

    /** Clients that repeat a request until they are closed. */
    private static final class Crowd implements AutoCloseable {
        private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        private final AtomicInteger errors = new AtomicInteger();
        private volatile boolean closed;

        Crowd(int clients, Runnable request) {
            for (int i = 0; i < clients; i++) {
                threads.execute(() -> {
                    while (!closed) {
                        try {
                            request.run();
                        } catch (MongoException _) {
                            errors.incrementAndGet();
                        }
                    }
                });
            }
        }

        @Override
        public void close() {
            closed = true;
            threads.close();
            if (errors.get() > 0) {
                System.out.println("  " + errors + " requests of the other clients failed");
            }
        }
    }
}
