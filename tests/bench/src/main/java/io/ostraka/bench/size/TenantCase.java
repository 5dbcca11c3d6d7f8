package io.ostraka.bench.size;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Reads one shard of events by their shard key, without the page cache, starting right after the load. */
@NullMarked
final class TenantCase {
    private static final int THREADS = 8;
    private static final int FIND_SECONDS = 60;
    private static final int LATEST_SECONDS = 10;
    private static final int COUNT_ROUNDS = 3;

    private final ShardedCluster cluster;
    private final ShardedEvents events;

    /** The operations per second of each measurement. */
    private final Map<String, Double> rates = new LinkedHashMap<>();

    private TenantCase(ShardedCluster cluster) {
        this.cluster = cluster;
        cluster.addShards(1);
        events = new ShardedEvents(cluster, false);
    }

    /** Measures the systems one after another, and compares each with the last. */
    static void run(MoveSettings settings) throws IOException {
        Map<String, Map<String, Double>> results = new LinkedHashMap<>();
        for (String system : settings.systems()) {
            SizeBench.print("%s, %d MB, cache %d MB", system, settings.megabytes(), settings.cacheMegabytes());
            try (ShardedCluster cluster = new ShardedCluster(settings, system, 1)) {
                results.put(system, new TenantCase(cluster).measure());
            }
        }
        String last = settings.systems().getLast();
        Map<String, Double> reference = Objects.requireNonNull(results.remove(last));
        results.forEach((system, own) -> own.forEach((name, rate) -> SizeBench.print(
                "%s, %s against %s: %.2f", name, system, last, rate / Objects.requireNonNull(reference.get(name)))));
    }

    private Map<String, Double> measure() throws IOException {
        events.rehearseFinds(cluster.settings.warmUp());
        events.insertAll();
        try (PageCacheEvictor _ = cluster.evictPages()) {
            measureClients("Find by key, right after the load", FIND_SECONDS, events::find);
            cluster.awaitIdle();
            measureClients("Find by key, when idle", LATEST_SECONDS, events::find);
            var _ = Clients.run(THREADS, LATEST_SECONDS, 1, events::findLatest);
            measureClients("The latest 50 of a tenant", LATEST_SECONDS, events::findLatest);
            measureCount("Count of half of the tenants", Events.TENANTS / 2);
            measureCount("Count of 2% of the tenants", Events.TENANTS / 50);
            events.scanLargeTenant();
        }
        return rates;
    }

    private void measureClients(String name, int seconds, Consumer<SplittableRandom> operation) throws IOException {
        long before = cluster.usage().readBytes();
        Clients.Result result = Clients.run(THREADS, seconds, name.hashCode(), operation);
        report(name, result.perSecond(), (cluster.usage().readBytes() - before) / (seconds * result.perSecond()));
    }

    /** Each round counts another range. */
    private void measureCount(String name, int tenants) throws IOException {
        long before = cluster.usage().readBytes();
        double[] seconds = new double[COUNT_ROUNDS];
        for (int round = 0; round < COUNT_ROUNDS; round++) {
            long start = System.nanoTime();
            events.countTenants(round * (Events.TENANTS - tenants) / COUNT_ROUNDS, tenants);
            seconds[round] = SizeBench.secondsSince(start);
        }
        report(name, 1 / SizeBench.median(seconds), (double) (cluster.usage().readBytes() - before) / COUNT_ROUNDS);
    }

    private void report(String name, double perSecond, double readBytes) {
        rates.put(name, perSecond);
        SizeBench.print("  %s: %.2f a second, %.0f KB read for each", name, perSecond, readBytes / 1024);
    }
}
