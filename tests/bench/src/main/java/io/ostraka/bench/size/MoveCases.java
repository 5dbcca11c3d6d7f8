package io.ostraka.bench.size;

import com.mongodb.client.model.Filters;
import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Adds a shard under {@link SteadyClients}, without the page cache. Bytes and CPU time are those of all shard members. */
@NullMarked
final class MoveCases {
    private final ShardedCluster cluster;
    private final ShardedEvents events;

    /** The length of each measurement before the move. */
    private final int stepSeconds;

    private MoveCases(ShardedCluster cluster, String key) throws IOException {
        this.cluster = cluster;
        MoveSettings settings = cluster.settings;
        stepSeconds = Math.clamp(settings.seconds() / 5, 1, 10);
        SizeBench.print(
                "%s, %s key, %d MB, cache %d MB, chunks %d MB, members per shard: %d",
                cluster.system,
                key,
                settings.megabytes(),
                settings.cacheMegabytes(),
                settings.chunkMegabytes(),
                settings.members());
        cluster.addShards(1);
        events = new ShardedEvents(cluster, key.equals("hashed"));
        events.load();
    }

    /** Goes from one shard to two. */
    static void addShard(MoveSettings settings) throws IOException {
        for (String key : settings.keys()) {
            for (String system : settings.systems()) {
                try (ShardedCluster cluster = new ShardedCluster(settings, system, 2)) {
                    new MoveCases(cluster, key).addOne(key.equals("ranged"));
                }
            }
        }
    }

    private void addOne(boolean byTenant) throws IOException {
        try (PageCacheEvictor _ = cluster.evictPages()) {
            cluster.addShards(1);
            warmUp();
            if (byTenant) {
                events.scanLargeTenant();
            }
            long before = cluster.usage().readBytes();
            Clients.Result finds = Clients.run(8, stepSeconds, 2, events::find);
            SizeBench.print(
                    "  Point reads: %.0f a second, p99 %.1f ms, %.1f KB read for each",
                    finds.perSecond(),
                    finds.p99Millis(),
                    (cluster.usage().readBytes() - before) / 1024.0 / stepSeconds / finds.perSecond());

            measure("One shard to two", List.of("shard1"), () -> balance(this::isBalanced));
        }
    }

    private void warmUp() {
        if (!cluster.isMongodb()) {
            events.rehearse(2, cluster.settings.warmUp());
        }
        var _ = Clients.run(8, 2 * stepSeconds, 1, events::findOrUpdate);
        cluster.awaitIdle();
    }

    private boolean isBalanced() {
        return cluster.router
                .admin("{balancerCollectionStatus: '" + ShardedEvents.NAMESPACE + "'}")
                .getBoolean("balancerCompliant");
    }

    /** Returns the seconds from the start of the first migration to the commit of the last. */
    private double balance(BooleanSupplier isDone) {
        BsonDateTime start = new BsonDateTime(Clock.SYSTEM.wallMillis());
        Bson migrations = Filters.and(
                Filters.eq("ns", ShardedEvents.NAMESPACE),
                Filters.gte("time", start),
                Filters.in("what", "moveChunk.start", "moveChunk.commit"));
        cluster.router.admin("{balancerStart: 1}");
        Check.that(
                awaitAtMost(60, () -> cluster.config("changelog").countDocuments(migrations) > 0),
                "a migration starts within a minute");
        if (!awaitAtMost(cluster.settings.seconds(), isDone)) {
            SizeBench.print("  The time limit stopped the balancer.");
        }
        cluster.router.admin("{balancerStop: 1, maxTimeMS: 600000}");
        LongSummaryStatistics times =
                cluster.config("changelog").find(migrations, BsonDocument.class).into(new ArrayList<>()).stream()
                        .mapToLong(entry -> entry.getDateTime("time").getValue())
                        .summaryStatistics();
        Check.that(times.getCount() > 1, "a migration commits within the time limit");
        return (times.getMax() - times.getMin()) / 1e3;
    }

    /** Counts as moved what the given shards have gained or lost. */
    private void measure(String name, List<String> shards, DoubleSupplier move) throws IOException {
        long ownedBefore = ShardedEvents.bytesOn(cluster, shards);
        ShardedCluster.Usage before;
        double moved;
        boolean clean;

        try (SteadyClients clients = new SteadyClients(name.hashCode(), events::findOrUpdate)) {
            SizeBench.pause(stepSeconds * 500L);
            SizeBench.print("  At rest: %s", clients.takeLatencies());
            before = cluster.usage();
            double seconds = move.getAsDouble();
            SteadyClients.Latencies latencies = clients.takeLatencies();
            moved = Math.abs(ShardedEvents.bytesOn(cluster, shards) - ownedBefore);
            SizeBench.print(
                    "  %s: %.0f MB in %.1f s, %.1f MB/s; %s",
                    name, moved / 1e6, seconds, moved / 1e6 / seconds, latencies);
            printUsage("until the last commit", before, moved);

            if (!cluster.settings.cleanup()) {
                return;
            }
            long start = System.nanoTime();
            clean = awaitAtMost(
                    cluster.settings.cleanupDelay() + cluster.settings.seconds(), () -> cluster.rangeDeletions() == 0);
            SizeBench.print(
                    "    Cleanup: %d ranges left after %.0f s more; %s",
                    cluster.rangeDeletions(), SizeBench.secondsSince(start), clients.takeLatencies());
        }
        cluster.onMembers("{fsync: 1}");
        if (clean) {
            cluster.awaitIdle();
        }
        printUsage(clean ? "with the cleanup" : "with an unfinished cleanup", before, moved);
        SizeBench.print("    Peak resident MB of each member: %s", cluster.peakResidentMegabytes());
    }

    private void printUsage(String period, ShardedCluster.Usage before, double moved) throws IOException {
        ShardedCluster.Usage now = cluster.usage();
        SizeBench.print(
                "    Per GB moved, %s: %.1f GB read, %.1f GB written, %.0f CPU seconds",
                period,
                (now.readBytes() - before.readBytes()) / moved,
                (now.writtenBytes() - before.writtenBytes()) / moved,
                (now.cpuMillis() - before.cpuMillis()) * 1e6 / moved);
    }

    private static boolean awaitAtMost(int seconds, BooleanSupplier condition) {
        long start = System.nanoTime();
        while (SizeBench.secondsSince(start) < seconds) {
            SizeBench.pause(500);
            if (condition.getAsBoolean()) {
                return true;
            }
        }
        return false;
    }
}
