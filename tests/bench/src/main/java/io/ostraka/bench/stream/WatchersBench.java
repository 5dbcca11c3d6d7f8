package io.ostraka.bench.stream;

import static io.ostraka.bench.cluster.ProcessCluster.admin;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Measures the servers' CPU time per insert, and the delay of events, beside many change streams. Linux only. */
@NullMarked
public final class WatchersBench {
    /** Cases with few streams rehearse at this multiple of the rate, so that the JIT compilers finish sooner. */
    private static final int WARM_UP_SPEED = 4;

    /** A run below this share of the requested rate is marked. */
    private static final double FULL_RATE = 0.98;

    /** Milliseconds of CPU time per insert. Only {@code withIdle} includes the idle cost. */
    private record Cost(double beyondIdle, double withoutJit, double withIdle) {}

    private final WatcherSettings settings;
    private final ProcessCluster cluster;
    private final MongoClient router;
    private final MongoClient streamClient;

    private WatchersBench(WatcherSettings settings, ProcessCluster cluster) throws IOException {
        this.settings = settings;
        this.cluster = cluster;
        router = cluster.start(settings.shards(), 1);
        // Each waiting stream holds a connection, so the pool has no limit.
        streamClient =
                cluster.connect(cluster.routerUri("maxPoolSize=0&maxConnecting=" + WatchedInserts.CONCURRENT_OPENS));
    }

    public static void run(List<String> arguments) throws IOException, InterruptedException {
        WatcherSettings settings = WatcherSettings.parse(arguments);
        Map<WatcherCase, Cost> ours;
        try (ProcessCluster cluster = new ProcessCluster(Installation.THIS_BUILD)) {
            WatchersBench bench = new WatchersBench(settings, cluster);
            bench.warmUp();
            Map<WatcherCase, Cost> costs =
                    bench.measureAll("Ostraka", "many", settings.cases(), settings.streams(), settings.rate());
            printRatio("other / none", costs.get(WatcherCase.OTHER), costs.get(WatcherCase.NONE));
            printRatio("key / all", costs.get(WatcherCase.KEY), costs.get(WatcherCase.ALL));
            printRatio("field / all", costs.get(WatcherCase.FIELD), costs.get(WatcherCase.ALL));
            ours = bench.compare("Ostraka");
        }
        if (!ours.isEmpty()) {
            try (ProcessCluster cluster =
                    new ProcessCluster(Installation.at(settings.mongodb().orElseThrow()))) {
                new WatchersBench(settings, cluster)
                        .compare("MongoDB")
                        .forEach((each, theirs) -> printRatio(each + ", Ostraka / MongoDB", ours.get(each), theirs));
            }
        }
        print("Every event arrived once, at its stream.");
    }

    private void warmUp() throws InterruptedException {
        if (settings.warmUp() == 0) {
            return;
        }
        List<WatcherCase> cases = settings.cases().isEmpty() ? settings.compareCases() : settings.cases();
        int tenants = settings.cases().isEmpty() ? settings.compareStreams() : settings.streams();
        createCollections("warmUp", cases, tenants);
        for (WatcherCase each : cases) {
            try (WatchedInserts load = new WatchedInserts(router.getDatabase("warmUp"), each, tenants)) {
                load.open(streamClient.getDatabase("warmUp"), settings.awaitMillis());
                int rate = settings.rate() * (each.streams(tenants) > 1 ? 1 : WARM_UP_SPEED);
                print(
                        "Warmed up case %s at %.0f inserts/s",
                        each, load.insert(rate, settings.warmUp()).perSecond());
            }
        }
        cluster.awaitIdle();
    }

    private Map<WatcherCase, Cost> compare(String product) throws IOException, InterruptedException {
        return measureAll(
                product, "compared", settings.compareCases(), settings.compareStreams(), settings.compareRate());
    }

    private Map<WatcherCase, Cost> measureAll(
            String product, String database, List<WatcherCase> cases, int tenants, int rate)
            throws IOException, InterruptedException {
        Map<WatcherCase, Cost> costs = new EnumMap<>(WatcherCase.class);
        if (cases.isEmpty()) {
            return costs;
        }
        createCollections(database, cases, tenants);
        print("%n%s, %d shards, %d inserts/s requested", product, settings.shards(), rate);
        print("%23s | %9s | %39s | %s", "", "idle CPU", "CPU ms per insert beyond idle", "ms from sending to");
        print(
                "%-6s %7s %8s | %9s | %7s %7s %7s %7s %7s | %9s %9s %9s",
                "case",
                "streams",
                "rate",
                "ms/s",
                "total",
                "router",
                "shards",
                "config",
                "JIT",
                "reply p50",
                "event p50",
                "event p99");
        for (WatcherCase each : cases) {
            costs.put(each, measure(database, each, tenants, rate));
        }
        return costs;
    }

    /** Gives each shard an equal range of the tenants, in every collection that the cases use. */
    private void createCollections(String database, List<WatcherCase> cases, int tenants) {
        admin(router, "{enableSharding: '" + database + "', primaryShard: 'shard0'}");
        shard(database + "." + WatcherCase.COLLECTION, tenants);
        for (int i = 0; cases.contains(WatcherCase.OTHER) && i < WatcherCase.OTHER_COLLECTIONS; i++) {
            shard(database + "." + WatcherCase.OTHER.collection(i), tenants);
        }
    }

    private void shard(String namespace, int tenants) {
        admin(router, "{shardCollection: '" + namespace + "', key: {key: 1}}");
        for (int shard = settings.shards() - 1; shard > 0; shard--) {
            String bound = "{key: " + Math.max(tenants, settings.shards()) * shard / settings.shards() + "}";
            admin(router, "{split: '" + namespace + "', middle: " + bound + "}");
            admin(router, "{moveChunk: '" + namespace + "', find: " + bound + ", to: 'shard" + shard + "'}");
        }
    }

    private Cost measure(String database, WatcherCase watcherCase, int tenants, int rate)
            throws IOException, InterruptedException {
        MongoDatabase writes = router.getDatabase(database);
        try (WatchedInserts load = new WatchedInserts(writes, watcherCase, tenants)) {
            load.open(streamClient.getDatabase(database), settings.awaitMillis());
            var _ = load.insert(rate, settings.settle());
            ServerCpu start = cpu();
            WatchedInserts.Round round = load.insert(rate, settings.seconds());
            // Streams that the last inserts did not concern may still be reading them.
            TimeUnit.SECONDS.sleep(1);
            ServerCpu between = cpu();
            TimeUnit.SECONDS.sleep(settings.idle());
            ServerCpu idle = cpu().minus(between);
            ServerCpu busy = between.minus(start);
            double idlePerSecond = 1_000 * idle.total() / idle.elapsed();
            int inserts = round.latencies().length;
            ServerCpu each =
                    busy.minus(idle.times(busy.elapsed() / idle.elapsed())).times(1.0 / inserts);
            print(
                    "%-6s %7d %8.1f | %9.1f | %7.3f %7.3f %7.3f %7.3f %7.3f | %9s %9s %9s%s",
                    watcherCase,
                    watcherCase.streams(tenants),
                    round.perSecond(),
                    idlePerSecond,
                    each.total(),
                    each.router(),
                    each.shards(),
                    each.config(),
                    each.compiler(),
                    percentile(round.latencies(), 50),
                    percentile(round.delays(), 50),
                    percentile(round.delays(), 99),
                    round.perSecond() < FULL_RATE * rate ? "  below the requested rate" : "");
            return new Cost(
                    each.total(), each.total() - each.compiler(), each.total() + idlePerSecond / round.perSecond());
        }
    }

    private ServerCpu cpu() throws IOException {
        return ServerCpu.read(cluster);
    }

    private static String percentile(long[] sortedNanos, int percent) {
        return sortedNanos.length == 0
                ? "-"
                : String.format(Locale.ROOT, "%.1f", sortedNanos[sortedNanos.length * percent / 100] / 1e6);
    }

    private static void printRatio(String name, @Nullable Cost cost, @Nullable Cost baseline) {
        if (cost != null && baseline != null) {
            print(
                    "%s: %.2f beyond idle (%.2f without the JIT compilers), %.2f with idle",
                    name,
                    cost.beyondIdle() / baseline.beyondIdle(),
                    cost.withoutJit() / baseline.withoutJit(),
                    cost.withIdle() / baseline.withIdle());
        }
    }

    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
