package io.ostraka.bench.processes;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Moves a sharded MongoDB collection to Ostraka with the database tools, and with {@code ostraka sync} in a 512 MB heap. */
@NullMarked
public final class SyncBench {
    private static final int SHARDS = 2;
    private static final int DOCUMENTS_PER_MEGABYTE = 1_024;
    private static final int WRITERS = 8;
    private static final String SHARD_COLLECTION = "{shardCollection: 'bench.orders', key: {_id: 'hashed'}}";

    private final Path tools;
    private final int megabytes;
    private final MongoClient source;
    private final List<Process> children = new ArrayList<>();

    private SyncBench(Path tools, int megabytes, MongoClient source) {
        this.tools = tools;
        this.megabytes = megabytes;
        this.source = source;
    }

    /** Takes the directory of MongoDB's programs, and optionally the megabytes and the seconds of writes. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("Usage: ostraka bench sync DIR [MB [SECONDS]]");
        }
        Path tools = Path.of(arguments.getFirst());
        try (ProcessCluster mongodb = new ProcessCluster(Optional.of(tools))) {
            SyncBench bench = new SyncBench(
                    tools, arguments.size() > 1 ? Integer.parseInt(arguments.get(1)) : 5_120, start(mongodb));
            try {
                bench.load();
                mongodb.awaitIdle();
                bench.dumpAndRestore();
                bench.sync(arguments.size() > 2 ? Integer.parseInt(arguments.get(2)) : 60);
            } finally {
                bench.children.forEach(Process::destroyForcibly);
            }
        }
    }

    private static MongoClient start(ProcessCluster cluster) throws IOException {
        MongoClient client = cluster.start(SHARDS, 1, "--wiredTigerCacheSizeGB", "1");
        cluster.awaitIdle();
        return client;
    }

    private void load() {
        ProcessCluster.admin(source, SHARD_COLLECTION);
        IntStream.range(0, megabytes).parallel().forEach(batch -> {
            Random random = new Random(batch);
            orders(source)
                    .insertMany(
                            IntStream.range(0, DOCUMENTS_PER_MEGABYTE)
                                    .mapToObj(i -> {
                                        byte[] text = new byte[488];
                                        random.nextBytes(text);
                                        return new Document("_id", batch * DOCUMENTS_PER_MEGABYTE + i)
                                                .append("customer", random.nextInt(100_000))
                                                .append("n", 0)
                                                .append("text", HexFormat.of().formatHex(text));
                                    })
                                    .toList(),
                            new InsertManyOptions().ordered(false));
        });
        orders(source).createIndex(new Document("customer", 1));
    }

    private void dumpAndRestore() throws IOException {
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            MongoClient target = start(cluster);
            long start = System.nanoTime();
            ProcessCluster.admin(target, SHARD_COLLECTION);
            List<Process> pipeline = ProcessBuilder.startPipeline(List.of(
                    new ProcessBuilder(
                            tools.resolve("mongodump").toString(),
                            "--quiet",
                            "--uri",
                            uri(source),
                            "--db=bench",
                            "--archive"),
                    new ProcessBuilder(
                            tools.resolve("mongorestore").toString(), "--quiet", "--uri", uri(target), "--archive")));
            children.addAll(pipeline);
            pipeline.forEach(process -> process.onExit().join());
            report(megabytes + " MB by mongodump | mongorestore", start);
            requireEqualTotals(target);
        }
    }

    private void sync(int seconds) throws IOException {
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            MongoClient target = start(cluster);
            long start = System.nanoTime();
            awaitLine(cluster, target, List.of(), "Following the source");
            report(megabytes + " MB by ostraka sync, with indexes", start);
            start = System.nanoTime();
            awaitLine(cluster, target, List.of("verify"), "No differences");
            report("Verification", start);
            AtomicLong updates = new AtomicLong();
            List<CompletableFuture<Void>> writers = IntStream.range(0, WRITERS)
                    .mapToObj(seed -> CompletableFuture.runAsync(
                            () -> writeUntilBlocked(new Random(seed), updates),
                            Thread.ofPlatform().daemon()::start))
                    .toList();
            measureLag(target, seconds, updates);
            System.out.println(awaitLine(cluster, target, List.of("cutover"), "Cutover complete"));
            writers.forEach(CompletableFuture::join);
            requireEqualTotals(target);
        }
    }

    private void writeUntilBlocked(Random random, AtomicLong updates) {
        try {
            while (true) {
                orders(source)
                        .updateOne(
                                new Document("_id", random.nextInt(megabytes * DOCUMENTS_PER_MEGABYTE)),
                                new Document("$inc", new Document("n", 1)));
                updates.incrementAndGet();
            }
        } catch (MongoException e) {
            if (e.getCode() != ErrorCode.USER_WRITES_BLOCKED.number()) {
                throw e;
            }
        }
    }

    /** Measures how long a marker document takes to appear on the target. */
    private void measureLag(MongoClient target, int seconds, AtomicLong updates) {
        long start = System.nanoTime();
        List<Double> lags = new ArrayList<>();
        do {
            Document marker = new Document("_id", -1 - lags.size());
            orders(source).insertOne(marker);
            long written = System.nanoTime();
            while (orders(target).find(marker).first() == null) {
                if (secondsSince(written) > 600) {
                    throw new IllegalStateException("The sync does not follow");
                }
                Clock.SYSTEM.pause(50_000_000);
            }
            lags.add(secondsSince(written));
        } while (secondsSince(start) < seconds);
        System.out.printf(
                Locale.ROOT,
                "Following %.0f updates/s from %d unthrottled writers: median lag %.1f s, maximum %.1f s, last %.1f s%n",
                updates.get() / secondsSince(start),
                WRITERS,
                lags.stream().sorted().toList().get(lags.size() / 2),
                Collections.max(lags),
                lags.getLast());
    }

    /** Starts a step of the tool, and returns its first line that has the text. */
    private String awaitLine(ProcessCluster cluster, MongoClient target, List<String> step, String text)
            throws IOException {
        Path log = cluster.directory().resolve("sync" + children.size() + ".log");
        ProcessBuilder builder = new ProcessBuilder(Stream.of(
                        List.of(System.getProperty("ostraka.launcher", "./ostraka"), "sync"),
                        step,
                        List.of("--from", uri(source), "--to", uri(target)))
                .flatMap(List::stream)
                .toList());
        builder.environment().put("JDK_JAVA_OPTIONS", "-Xmx512m");
        Process process =
                builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        children.add(process);
        while (true) {
            boolean running = process.isAlive();
            Optional<String> found = Files.readAllLines(log).stream()
                    .filter(line -> line.contains(text))
                    .findFirst();
            if (found.isPresent()) {
                return found.get();
            }
            if (!running) {
                throw new IllegalStateException(Files.readString(log));
            }
            Clock.SYSTEM.pause(100_000_000);
        }
    }

    private void requireEqualTotals(MongoClient target) {
        List<Document> totals = List.of(Document.parse("{$group: {_id: null, count: {$sum: 1}, n: {$sum: '$n'}}}"));
        if (!Objects.equals(
                orders(source).aggregate(totals).first(),
                orders(target).aggregate(totals).first())) {
            throw new IllegalStateException("The target differs from the source");
        }
    }

    private static MongoCollection<Document> orders(MongoClient client) {
        return client.getDatabase("bench").getCollection("orders");
    }

    private static String uri(MongoClient client) {
        return "mongodb://"
                + client.getClusterDescription().getClusterSettings().getHosts().getFirst();
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private static void report(String subject, long startNanos) {
        System.out.printf(Locale.ROOT, "%s: %.1f s%n", subject, secondsSince(startNanos));
    }
}
