package io.ostraka.bench.soak;

import com.mongodb.client.MongoClient;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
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
    private final ProcessCluster cluster;
    private final SoakReport report;
    private final Map<String, Long> previousCpuMillis = new HashMap<>();

    ResourceSampler(ProcessCluster cluster, SoakReport report) {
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
        for (Server server : cluster.servers()) {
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
            Document memory = server.admin("{serverStatus: 1}").get("mem", Document.class);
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
            if (!server.equals(cluster.router())) {
                // The cache includes the write buffers. Resident memory grows until they are full, which takes a config
                // server longer than a run.
                report.add(second, "cache MB", name, server.rocksdb("blockCacheBytes") >> 20);
                report.add(second, "disk MB", name, server.diskBytes() >> 20);
                // The oplog grows until it reaches its default size, which takes longer than a run.
                report.add(second, "oplog MB", name, oplogBytes(server) >> 20);
                report.add(second, "history MB", name, server.rocksdb("historyBytes") >> 20);
                report.add(second, "history minutes", name, historyMinutes(server));
            }
        }
    }

    private void sampleEvents(long second) {
        MongoClient router = cluster.router().client();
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
    static long historyMinutes(Server member) {
        Document status = member.admin("{serverStatus: 1}");
        return Duration.between(
                        status.get("snapshotHistory", Document.class)
                                .getDate("readableFrom")
                                .toInstant(),
                        status.getDate("localTime").toInstant())
                .toMinutes();
    }

    private static long oplogBytes(Server member) {
        return member.client()
                .getDatabase("local")
                .runCommand(new Document("collStats", "oplog.rs"))
                .get("storageSize", Number.class)
                .longValue();
    }
}
