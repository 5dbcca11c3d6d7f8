package io.ostraka.bench.scale;

import static io.ostraka.bench.scale.ChunkedCluster.NAMESPACE;
import static io.ostraka.bench.scale.ChunkedCluster.bound;

import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Compares the cost of chunk metadata in two clusters, with 800 chunks and with many. The clusters take turns. */
@NullMarked
public final class ChunkCountBench {
    private static final int FEW = 800;
    private static final int ROUNDS = 3;
    private static final int SNAPSHOTS = 200;
    private static final int MIGRATIONS = 20;
    private static final int SPLITS = 100;
    private static final int STATUS_REQUESTS = 100;
    private static final int ZONE_RANGES = 1_000;
    private static final int IDLE_SECONDS = 12;

    private final List<ChunkedCluster> clusters;
    private int splitOffset;

    private ChunkCountBench(List<ChunkedCluster> clusters) {
        this.clusters = clusters;
    }

    public static void run(int chunks) throws IOException {
        try (ChunkedCluster few = new ChunkedCluster(FEW);
                ChunkedCluster many = new ChunkedCluster(chunks)) {
            ChunkCountBench bench = new ChunkCountBench(List.of(few, many));
            bench.clusters.forEach(ChunkedCluster::create);
            many.processes().awaitIdle();
            print("%-52s %10d %10d %7s", "Median of " + ROUNDS + " rounds, by chunks", FEW, chunks, "ratio");
            bench.compare("CPU ms, a snapshot read across a migration", ChunkCountBench::snapshotReads);
            bench.compare("CPU ms, a migration and the next updateMany", ChunkCountBench::migrations);
            bench.compare("CPU ms, a split", bench::splits);
            zones(many);
            bench.compare("ms, writes blocked by a resharding's switch", ChunkCountBench::resharding);
        }
    }

    /** The first round of each cluster is a warm-up. */
    private void compare(String name, ToDoubleFunction<ChunkedCluster> round) {
        List<List<Double>> results = List.of(new ArrayList<>(), new ArrayList<>());
        for (int i = 0; i <= ROUNDS; i++) {
            for (int side = 0; side < results.size(); side++) {
                results.get(side).add(round.applyAsDouble(clusters.get(side)));
            }
        }
        double few = median(results.getFirst().subList(1, ROUNDS + 1));
        double many = median(results.getLast().subList(1, ROUNDS + 1));
        print("%-52s %10.2f %10.2f %7.2f", name, few, many, many / few);
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private static double cpuMillisEach(ChunkedCluster cluster, int times, IntConsumer work) {
        long before = cluster.processes().cpuNanos();
        IntStream.range(0, times).forEach(work);
        return (cluster.processes().cpuNanos() - before) / 1e6 / times;
    }

    private static Document find(ChunkedCluster cluster, Document readConcern) {
        return Objects.requireNonNull(cluster.router()
                .getDatabase("bench")
                .runCommand(new Document("find", "things")
                        .append("filter", new Document("k", 0))
                        .append("readConcern", readConcern))
                .get("cursor", Document.class));
    }

    /** Each read has a time of its own, so that no cache of past tables can answer it. */
    private static double snapshotReads(ChunkedCluster cluster) {
        List<Object> times = new ArrayList<>();
        for (int i = 0; i < SNAPSHOTS; i++) {
            cluster.things().updateOne(Filters.eq("k", 0), Updates.inc("n", 1));
            times.add(find(cluster, new Document("level", "snapshot")).get("atClusterTime"));
        }
        cluster.move(0, "shard1");
        double millis = cpuMillisEach(cluster, SNAPSHOTS, i -> {
            Document cursor = find(cluster, new Document("level", "snapshot").append("atClusterTime", times.get(i)));
            if (cursor.getList("firstBatch", Document.class).size() != 1) {
                throw new IllegalStateException("A snapshot read returned " + cursor);
            }
        });
        cluster.move(0, "shard0");
        return millis;
    }

    private static double migrations(ChunkedCluster cluster) {
        return cpuMillisEach(cluster, MIGRATIONS, i -> {
            cluster.move(1, i % 2 == 0 ? "shard1" : "shard0");
            cluster.things().updateMany(new Document(), Updates.inc("n", 1));
        });
    }

    private double splits(ChunkedCluster cluster) {
        int offset = ++splitOffset;
        return cpuMillisEach(
                cluster,
                SPLITS,
                i -> cluster.admin(
                        "{split: '" + NAMESPACE + "', middle: {k: " + (i * ChunkedCluster.STEP + offset) + "}}"));
    }

    /** Every chunk is already in its zone, so the balancer has nothing to do. */
    private static void zones(ChunkedCluster cluster) {
        double[] without = balancerCosts(cluster);
        int each = cluster.chunks() / ZONE_RANGES;
        for (int shard = 0; shard < 2; shard++) {
            cluster.admin("{addShardToZone: 'shard" + shard + "', zone: 'zone" + shard + "'}");
        }
        for (int range = 0; range < ZONE_RANGES; range++) {
            cluster.admin("{updateZoneKeyRange: '" + NAMESPACE + "', min: " + bound(range * each) + ", max: "
                    + bound((range + 1) * each) + ", zone: 'zone" + 2 * range / ZONE_RANGES + "'}");
        }
        double[] with = balancerCosts(cluster);
        print("%-52s %10d %10d", cluster.chunks() + " chunks, by zone ranges", 0, ZONE_RANGES);
        print(
                "%-52s %10.2f %10.2f %7.2f",
                "CPU ms, balancerCollectionStatus", without[0], with[0], with[0] / without[0]);
        print(
                "%-52s %10.2f %10.2f %7.2f",
                "CPU ms per second, idle balancer", without[1], with[1], with[1] / without[1]);
        print("%-52s %10d %10d", "By chunks", FEW, cluster.chunks());
    }

    private static double[] balancerCosts(ChunkedCluster cluster) {
        cluster.admin("{balancerStart: 1}");
        List<Double> status = IntStream.rangeClosed(0, ROUNDS)
                .mapToObj(_ -> cpuMillisEach(
                        cluster,
                        STATUS_REQUESTS,
                        _ -> cluster.admin("{balancerCollectionStatus: '" + NAMESPACE + "'}")))
                .toList();
        cluster.processes().awaitIdle();
        double idle = cpuMillisEach(cluster, IDLE_SECONDS, _ -> Clock.SYSTEM.pause(1_000_000_000));
        cluster.admin("{balancerStop: 1}");
        return new double[] {median(status.subList(1, ROUNDS + 1)), idle};
    }

    private static double resharding(ChunkedCluster cluster) {
        cluster.create();
        cluster.processes().awaitIdle();
        cluster.admin("{reshardCollection: '" + NAMESPACE + "', key: {_id: 'hashed'}}");
        return cluster.processes().members().stream()
                .mapToLong(shard -> shard.admin("{serverStatus: 1}")
                        .getEmbedded(
                                List.of("shardingStatistics", "resharding", "lastWritesBlockedMillis"), Long.class))
                .max()
                .orElseThrow();
    }

    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
