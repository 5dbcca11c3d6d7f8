package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import io.ostraka.core.check.Check;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Loads an unsharded collection, spreads it to a second shard, and reshards it to a hashed key. No clients run meanwhile. */
@NullMarked
final class SpreadCase {
    private static final String NAMESPACE = ShardedEvents.NAMESPACE;
    private static final String RESHARD = "{reshardCollection: '" + NAMESPACE + "', key: {_id: 'hashed'}";
    private static final int PROGRESS_SAMPLES = 12;

    /** By this time the shards have begun to free the space of orphans and of the dry run, which is not the resharding's work. */
    private static final long RECLAIM_MILLIS = 35_000;

    private record Cost(double seconds, double cpuSeconds) {}

    private final ShardedCluster cluster;
    private final MongoCollection<BsonDocument> events;
    private final long count;

    private SpreadCase(ShardedCluster cluster) {
        this.cluster = cluster;
        events = cluster.router.collection("events");
        count = (long) cluster.settings.megabytes() * Events.BATCH;
    }

    static void run(MoveSettings settings) throws IOException {
        for (String system : settings.systems()) {
            try (ShardedCluster cluster = new ShardedCluster(settings, system, 2)) {
                SizeBench.print("%s, %d MB, cache %d MB", system, settings.megabytes(), settings.cacheMegabytes());
                new SpreadCase(cluster).run();
            }
        }
    }

    private void run() throws IOException {
        cluster.addShards(1);
        events.createIndex(Indexes.ascending("user"));
        events.createIndex(Indexes.ascending("tenant", "_id"));
        Cost load = measure("Load", () -> Events.load(events, 0, count));
        cluster.router.admin("{shardCollection: '" + NAMESPACE + "', key: {tenant: 1, _id: 1}"
                + (cluster.system.equals("insertion") ? ", layout: 'insertion'}" : "}"));
        cluster.addShards(1);
        if (cluster.settings.methods().contains("balancer")) {
            fill();
        }
        if (cluster.settings.methods().contains("reshard") && !cluster.isMongodb()) {
            SizeBench.await(() -> cluster.rangeDeletions() == 0);
            SizeBench.print("    %.2f of the load's CPU time", reshard().cpuSeconds / load.cpuSeconds);
            events.dropIndex("user_1");
            var _ = measure("Build one index again", () -> events.createIndex(Indexes.ascending("user")));
        }
        Check.that(events.countDocuments(Filters.gte("status", 0)) == count, "every event is kept");
        SizeBench.print("  Peak resident MB of each member: %s", cluster.peakResidentMegabytes());
    }

    private void fill() throws IOException {
        Cost cost = measure("Fill a second shard", () -> {
            cluster.router.admin("{balancerStart: 1}");
            while (!cluster.router
                    .admin("{balancerCollectionStatus: '" + NAMESPACE + "'}")
                    .getBoolean("balancerCompliant")) {
                SizeBench.pause(500);
            }
            cluster.router.admin("{balancerStop: 1, maxTimeMS: 600000}");
        });
        double megabytes = ShardedEvents.bytesOn(cluster, List.of("shard1")) / 1e6;
        SizeBench.print(
                "    %.0f MB at %.1f MB/s, and %.0f CPU seconds per GB",
                megabytes, megabytes / cost.seconds, cost.cpuSeconds * 1e3 / megabytes);
    }

    private Cost reshard() throws IOException {
        Document estimate = cluster.router.admin(RESHARD + ", dryRun: true}");
        SizeBench.print("  Dry run: %s", estimate.toJson());
        SizeBench.pause(RECLAIM_MILLIS);
        cluster.awaitIdle();
        long[] before = cluster.diskBytes();
        long[] peak = before.clone();
        List<String> progress = new ArrayList<>();
        Cost cost = measure("Reshard to a hashed _id", () -> {
            long start = System.nanoTime();
            CompletableFuture<?> resharding = CompletableFuture.runAsync(() -> cluster.router.admin(RESHARD + "}"));
            while (!resharding.isDone()) {
                SizeBench.pause(1_000);
                long[] now = cluster.diskBytes();
                for (int i = 0; i < now.length; i++) {
                    peak[i] = Math.max(peak[i], now[i]);
                }
                progress.add((long) SizeBench.secondsSince(start) + " s: " + progress());
            }
            resharding.join();
        });
        for (int i = 0; i < progress.size(); i += Math.ceilDiv(progress.size(), PROGRESS_SAMPLES)) {
            SizeBench.print("    %s", progress.get(i));
        }
        for (int i = 0; i < peak.length; i++) {
            SizeBench.print("    Member %d used up to %d MB more disk", i, (peak[i] - before[i]) / 1_000_000);
        }
        SizeBench.print(
                "    The estimate is %.2f of the duration",
                estimate.get("estimatedSeconds", Number.class).doubleValue() / cost.seconds);
        return cost;
    }

    /** Returns each recipient's state and remaining seconds. */
    private List<String> progress() {
        return cluster.router
                .client()
                .getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$currentOp: {allUsers: true}}"),
                        Document.parse("{$match: {recipientState: {$exists: true}}}")))
                .map(row -> row.get("recipientState") + " " + row.get("remainingOperationTimeEstimatedSecs"))
                .into(new ArrayList<>());
    }

    /** The CPU time is that of the shards, and includes the compaction that follows. */
    private Cost measure(String name, Runnable step) throws IOException {
        ShardedCluster.Usage before = cluster.usage();
        long start = System.nanoTime();
        step.run();
        double seconds = SizeBench.secondsSince(start);
        cluster.onMembers("{fsync: 1}");
        cluster.awaitIdle();
        ShardedCluster.Usage after = cluster.usage();
        Cost cost = new Cost(seconds, (after.cpuMillis() - before.cpuMillis()) / 1e3);
        SizeBench.print(
                "  %s: %.0f s, %.0f CPU seconds, %.1f GB written",
                name, seconds, cost.cpuSeconds, (after.writtenBytes() - before.writtenBytes()) / 1e9);
        return cost;
    }
}
