package io.ostraka.bench.moves;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Indexes;
import io.ostraka.bench.floor.Written;
import io.ostraka.bench.processes.KeptDirectory;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.bson.Document;
import org.bson.types.Binary;
import org.bson.types.MaxKey;
import org.bson.types.MinKey;

/**
 * One chunk of 128 MB, of documents of 1 KB with two secondary indexes, goes to and fro between two shards of a cluster in this
 * process; then it is cut in pieces. Windows with and without moves, and with and without splits, take turns.
 */
public final class MovesBench {
    private static final String NAMESPACE = "bench.things";
    private static final int DOCUMENTS = 131_072;
    private static final int FILLER = 920;
    private static final int BATCH = 1_024;
    private static final int MOVES = 10;
    private static final int READS_PER_SECOND = 2_000;
    private static final int SPLITS = 200;
    private static final int SPLIT_WARM_UPS = 15;
    private static final int SPLIT_WINDOWS = 10;

    private final MongoClient client;
    private final MongoClient other;
    private final List<MongoClient> direct;
    private final List<String> shards;

    private MovesBench(MongoClient client, MongoClient other, List<MongoClient> direct) {
        this.client = client;
        this.other = other;
        this.direct = direct;
        shards = List.of("shard0", "shard1");
    }

    /**
     * @param members of each shard
     * @param part what to measure: {@code alone}, {@code writes}, {@code reads}, {@code splits}, or {@code all}
     */
    public static void run(int members, String part) throws IOException, InterruptedException {
        ClusterSettings settings = ClusterSettings.DEFAULT
                .withMembers(members)
                .withRouters(2)
                .withChunkMegabytes(1_024)
                .withOrphanDelay(Duration.ZERO);
        try (ServerLog _ = ServerLog.quiet(System.err);
                KeptDirectory directory = KeptDirectory.create();
                EmbeddedCluster cluster = EmbeddedCluster.start(settings.withFolder(directory.path()));
                MongoClient client = MongoClients.create(cluster.connectionString(0));
                MongoClient other = MongoClients.create(cluster.connectionString(1));
                MongoClient one = MongoClients.create(cluster.shardConnectionString(0));
                MongoClient two = MongoClients.create(cluster.shardConnectionString(1))) {
            MovesBench bench = new MovesBench(client, other, List.of(one, two));
            bench.load();
            if (is(part, "alone")) {
                bench.movesAlone();
            }
            if (is(part, "writes")) {
                bench.movesUnderWrites();
            }
            if (is(part, "reads")) {
                bench.movesUnderReads();
            }
            if (is(part, "splits")) {
                bench.splits();
            }
        }
    }

    private static boolean is(String wanted, String part) {
        return wanted.equals(part) || wanted.equals("all");
    }

    private Document admin(Document command) {
        return client.getDatabase("admin").runCommand(command);
    }

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("bench").getCollection("things");
    }

    private void load() {
        admin(new Document("balancerStop", 1));
        admin(new Document("shardCollection", NAMESPACE).append("key", new Document("_id", 1)));
        things(client).createIndex(Indexes.ascending("a"));
        things(client).createIndex(Indexes.ascending("b", "a"));
        Binary filler = new Binary(new byte[FILLER]);
        for (int i = 0; i < DOCUMENTS; i += BATCH) {
            List<Document> batch = new ArrayList<>();
            for (int id = i; id < i + BATCH; id++) {
                batch.add(new Document("_id", id)
                        .append("a", id * 7 % DOCUMENTS)
                        .append("b", "name " + id % 1_000)
                        .append("n", 0)
                        .append("filler", filler));
            }
            things(client).insertMany(batch);
        }
    }

    private String owner() {
        return client.getDatabase("config")
                .getCollection("chunks")
                .find()
                .first()
                .getString("shard");
    }

    /** @return nanoseconds */
    private long move() {
        String to = owner().equals(shards.get(0)) ? shards.get(1) : shards.get(0);
        long began = System.nanoTime();
        admin(new Document("moveChunk", NAMESPACE)
                .append("find", new Document("_id", 0))
                .append("to", to));
        return System.nanoTime() - began;
    }

    /** Until what a move left behind is gone, so that the next one begins from rest. */
    private void rest() {
        for (MongoClient shard : direct) {
            Document unused = shard.getDatabase("admin").runCommand(new Document("cleanupOrphaned", NAMESPACE));
        }
        LockSupport.parkNanos(1_000_000_000);
    }

    private static double median(List<Double> of) {
        List<Double> sorted = new ArrayList<>(of);
        sorted.sort(null);
        return sorted.get(sorted.size() / 2);
    }

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format + "%n", values);
    }

    private void movesAlone() throws IOException {
        double megabytes = client.getDatabase("bench")
                        .runCommand(new Document("collStats", "things"))
                        .get("size", Number.class)
                        .doubleValue()
                / (1 << 20);
        List<Double> speeds = new ArrayList<>();
        List<Double> written = new ArrayList<>();
        for (int i = 0; i < MOVES; i++) {
            rest();
            long before = Written.toDisk();
            double seconds = move() / 1e9;
            speeds.add(megabytes / seconds);
            written.add((Written.toDisk() - before) / megabytes / (1 << 20));
        }
        print(
                "a chunk of %.0f MB moves, idle: median %.1f MB/s, of %s; %.2f bytes written a byte moved",
                megabytes, median(speeds), speeds.stream().map(Math::round).toList(), median(written));
    }

    private void movesUnderWrites() throws InterruptedException {
        List<Double> blocked = new ArrayList<>();
        List<Double> undisturbed = new ArrayList<>();
        try (Writer writer = new Writer(things(client), DOCUMENTS)) {
            for (int i = 0; i < MOVES; i++) {
                rest();
                long unused = writer.longest();
                LockSupport.parkNanos(2_000_000_000);
                undisturbed.add(writer.longest() / 1e6);
                long took = move();
                blocked.add(writer.longest() / 1e6);
                print("  a move under writes took %.2f s", took / 1e9);
            }
        }
        print(
                "the longest update while it moved: median %.1f ms, of %s; in two seconds without a move %.1f ms",
                median(blocked), blocked.stream().map(Math::round).toList(), median(undisturbed));
    }

    private void movesUnderReads() throws InterruptedException {
        Histogram with = new Histogram(3);
        Histogram without = new Histogram(3);
        try (PointReads reads = PointReads.atRate(List.of(things(client)), DOCUMENTS, READS_PER_SECOND)) {
            LockSupport.parkNanos(5_000_000_000L);
            long unusedWhileCold = move();
            for (int i = 0; i < MOVES; i++) {
                rest();
                Histogram unused = reads.window();
                long took = move();
                Histogram window = reads.window();
                with.add(window);
                print(
                        "  a move under reads took %.2f s, p99 %.1f ms, longest %.1f ms",
                        took / 1e9, window.getValueAtPercentile(99) / 1e6, window.getMaxValue() / 1e6);
                rest();
                unused = reads.window();
                LockSupport.parkNanos(took);
                without.add(reads.window());
            }
        }
        print("%d point reads a second, open loop, while it moves: %s", READS_PER_SECOND, ratio(with, without));
    }

    private static String ratio(Histogram with, Histogram without) {
        double one = with.getValueAtPercentile(99) / 1e6;
        double other = without.getValueAtPercentile(99) / 1e6;
        return String.format(
                Locale.ROOT,
                "p99 %.2f ms, without %.2f ms: %.2f times; p50 %.2f and %.2f ms",
                one,
                other,
                one / other,
                with.getValueAtPercentile(50) / 1e6,
                without.getValueAtPercentile(50) / 1e6);
    }

    /** Splits in a row, and merges them away again, which is not measured; the first windows are for the JVM to warm up. */
    private void splits() throws InterruptedException {
        List<MongoCollection<Document>> routers = List.of(things(client), things(other));
        try (PointReads reads = PointReads.atRate(routers, DOCUMENTS, READS_PER_SECOND)) {
            splitsUnder(reads, READS_PER_SECOND + " a second, open loop");
        }
        try (PointReads reads = PointReads.atOnce(routers, DOCUMENTS)) {
            splitsUnder(reads, "as many as the machine does, closed loop");
        }
    }

    private void splitsUnder(PointReads reads, String which) {
        List<Double> took = new ArrayList<>();
        Histogram with = new Histogram(3);
        Histogram inserts = new Histogram(3);
        Histogram without = new Histogram(3);
        LockSupport.parkNanos(5_000_000_000L);
        for (int window = -SPLIT_WARM_UPS; window < SPLIT_WINDOWS; window++) {
            Histogram unused = reads.window();
            long began = System.nanoTime();
            List<Double> each = splitAll();
            long all = System.nanoTime() - began;
            Histogram split = reads.window();
            mergeAll();
            rest();
            unused = reads.window();
            LockSupport.parkNanos(all);
            Histogram rest = reads.window();
            insertFor(all);
            if (window >= 0) {
                took.addAll(each);
                with.add(split);
                without.add(rest);
                inserts.add(reads.window());
            }
        }
        print(
                "%d times %d splits: median %.1f ms; reads through two routers meanwhile, %s: %s",
                SPLIT_WINDOWS, SPLITS, median(took), which, ratio(with, without));
        print("  the same client inserts one document after the other instead: %s", ratio(inserts, without));
    }

    /** What any busy client takes from the others, to tell it from what splits do. */
    private void insertFor(long nanos) {
        MongoCollection<Document> into = client.getDatabase("bench").getCollection("others");
        for (long began = System.nanoTime(); System.nanoTime() - began < nanos; ) {
            into.insertOne(new Document("filler", 1));
        }
    }

    /** @return how long each took, in milliseconds */
    private List<Double> splitAll() {
        List<Double> took = new ArrayList<>();
        int step = DOCUMENTS / (SPLITS + 1);
        for (int i = 1; i <= SPLITS; i++) {
            long start = System.nanoTime();
            admin(new Document("split", NAMESPACE).append("middle", new Document("_id", step * i)));
            took.add((System.nanoTime() - start) / 1e6);
        }
        return took;
    }

    private void mergeAll() {
        admin(new Document("mergeChunks", NAMESPACE)
                .append("bounds", List.of(new Document("_id", new MinKey()), new Document("_id", new MaxKey()))));
    }
}
