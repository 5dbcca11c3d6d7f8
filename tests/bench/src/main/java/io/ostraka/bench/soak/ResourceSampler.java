package io.ostraka.bench.soak;

import com.mongodb.client.MongoClient;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import io.ostraka.bench.cluster.ThreeHosts;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Adds the clients' latencies and each process's resource use to a report. Not thread-safe. */
@NullMarked
final class ResourceSampler {
    private final ThreeHosts cluster;
    private final SoakReport report;
    private final Map<String, Long> previousCpuMillis = new HashMap<>();

    ResourceSampler(ThreeHosts cluster, SoakReport report) {
        this.cluster = cluster;
        this.report = report;
    }

    /** Takes the sorted latencies of all operations since the previous sample. */
    void sample(long second, List<Long> latencies) throws IOException {
        if (latencies.isEmpty()) {
            throw new IOException("No operation has finished since the previous sample");
        }
        report.add(second, "latency ms", "median", latencies.get(latencies.size() / 2) / 1_000_000);
        report.add(second, "latency ms", "p99", latencies.get(latencies.size() * 99 / 100) / 1_000_000);
        sampleEvents(second);
        cluster.shards().forEach(shard -> sampleShard(second, shard.getString("_id")));
        for (Server server :
                cluster.processes().servers().stream().filter(Server::isRunning).toList()) {
            String name = server.directory.getFileName().toString();
            long cpuMillis = server.cpuMillis();
            Long previous = previousCpuMillis.put(name, cpuMillis);
            // A restart resets the counter.
            if (previous != null && previous <= cpuMillis) {
                report.add(
                        second,
                        "CPU microseconds per operation",
                        name,
                        (cpuMillis - previous) * 1_000 / latencies.size());
            }
            Document memory = ProcessCluster.admin(cluster.member(server.host), "{serverStatus: 1}")
                    .get("mem", Document.class);
            report.add(
                    second,
                    "heap MB",
                    name,
                    memory.get("heapUsed", Number.class).longValue());
            report.add(
                    second,
                    "resident MB",
                    name,
                    memory.get("resident", Number.class).longValue());
            report.add(
                    second,
                    "open files",
                    name,
                    Directories.list(server.proc("fd"), ".*").size());
            report.add(
                    second,
                    "threads",
                    name,
                    Directories.list(server.proc("task"), ".*").size());
            report.add(second, "disk MB", name, server.diskBytes() >> 20);
        }
    }

    private void sampleShard(long second, String shard) {
        cluster.findPrimary(shard).ifPresent(primary -> {
            Document storage =
                    ProcessCluster.admin(primary, "{serverStatus: 1}").get("rocksdb", Document.class);
            // The oplog grows until it reaches its default size, which takes longer than a run.
            report.add(second, "oplog MB", shard, oplogBytes(primary) >> 20);
            report.add(
                    second,
                    "history MB",
                    shard,
                    storage.get("historyBytes", Number.class).longValue() >> 20);
            report.add(second, "history minutes", shard, historyMinutes(primary));
        });
    }

    private void sampleEvents(long second) {
        MongoClient router = cluster.client();
        Document distribution = Objects.requireNonNull(router.getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$shardedDataDistribution: {}}"),
                        Document.parse("{$match: {ns: 'soak.events'}}")))
                .first());
        for (Document shard : distribution.getList("shards", Document.class)) {
            String name = shard.getString("shardName");
            report.add(
                    second,
                    "owned events",
                    name,
                    shard.get("numOwnedDocuments", Number.class).longValue());
            report.add(
                    second,
                    "orphaned events",
                    name,
                    shard.get("numOrphanedDocs", Number.class).longValue());
        }
        report.add(
                second,
                "chunks",
                "all",
                router.getDatabase("config").getCollection("chunks").countDocuments());
    }

    /** Returns how far back the member's snapshot history reaches. */
    static long historyMinutes(MongoClient member) {
        Document status = ProcessCluster.admin(member, "{serverStatus: 1}");
        return Duration.between(
                        status.get("snapshotHistory", Document.class)
                                .getDate("readableFrom")
                                .toInstant(),
                        status.getDate("localTime").toInstant())
                .toMinutes();
    }

    private static long oplogBytes(MongoClient member) {
        return member.getDatabase("local")
                .runCommand(new Document("collStats", "oplog.rs"))
                .get("storageSize", Number.class)
                .longValue();
    }
}
