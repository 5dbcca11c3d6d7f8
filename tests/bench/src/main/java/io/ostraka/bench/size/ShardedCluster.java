package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A cluster of Ostraka or MongoDB whose shards all start at once, and join when they are added. */
@NullMarked
final class ShardedCluster implements AutoCloseable {
    /** As with the defaults, the snapshot history has passed a migration when its cleanup starts. */
    private static final int HISTORY_SECONDS = 5;

    /** Totals of all shard members. */
    record Usage(long readBytes, long writtenBytes, long cpuMillis) {}

    final MoveSettings settings;
    final String system;
    final Server router;
    private final ProcessCluster processes;
    private final Queue<String> unaddedShards = new ArrayDeque<>();
    private final Server[] members;

    ShardedCluster(MoveSettings settings, String system, int shards) throws IOException {
        this.settings = settings;
        this.system = system;
        processes = new ProcessCluster(isMongodb() ? Installation.at(settings.mongodb()) : SizeBench.SMALLEST);
        router = processes.startRouter();
        for (int shard = 0; shard < shards; shard++) {
            unaddedShards.add(processes.startShard(shard, settings.members(), memberOptions()));
        }
        members = processes.members().toArray(Server[]::new);
        Server config = processes.configServer();
        if (isMongodb()) {
            // Its pause of a second between rounds would weigh more with smaller chunks.
            config.admin("{setParameter: 1, balancerMigrationsThrottlingMs: " + 1_000 * settings.chunkMegabytes() / 128
                    + "}");
            // On two cores, its resharding never gets within the default of half a second of the donors.
            config.admin("{setParameter: 1, remainingReshardingOperationTimeThresholdMillis: 60000}");
            config.admin("{setParameter: 1, reshardingCriticalSectionTimeoutMillis: 120000}");
        }
        config("settings")
                .updateOne(
                        Filters.eq("chunksize"),
                        Updates.set("value", settings.chunkMegabytes()),
                        new UpdateOptions().upsert(true));
    }

    boolean isMongodb() {
        return system.equals("mongodb");
    }

    private List<String> memberOptions() {
        List<String> options = new ArrayList<>(
                List.of("--wiredTigerCacheSizeGB", Double.toString(settings.cacheMegabytes() / 1024.0)));
        List<String> parameters = new ArrayList<>(isMongodb() ? List.of() : settings.parameters());
        parameters.add("orphanCleanupDelaySecs=" + settings.cleanupDelay());
        parameters.add("minSnapshotHistoryWindowInSeconds=" + HISTORY_SECONDS);
        parameters.forEach(parameter -> options.addAll(List.of("--setParameter", parameter)));
        return options;
    }

    void addShards(int count) {
        for (int i = 0; i < count; i++) {
            router.admin("{addShard: '" + unaddedShards.remove() + "'}");
        }
    }

    MongoCollection<Document> config(String name) {
        return router.client().getDatabase("config").getCollection(name);
    }

    void onMembers(String command) {
        Stream.of(members).forEach(member -> member.admin(command));
    }

    PageCacheEvictor evictPages() {
        return new PageCacheEvictor(members);
    }

    void awaitIdle() {
        Clients.inParallel(members.length, i -> members[i].awaitIdle());
    }

    long rangeDeletions() {
        return Stream.of(members)
                .filter(Server::isPrimary)
                .mapToLong(member -> member.client()
                        .getDatabase("config")
                        .getCollection("rangeDeletions")
                        .countDocuments())
                .sum();
    }

    Usage usage() throws IOException {
        long read = 0;
        long written = 0;
        for (Server member : members) {
            read += member.deviceReadBytes();
            written += member.deviceWrittenBytes();
        }
        return new Usage(
                read, written, Stream.of(members).mapToLong(Server::cpuMillis).sum());
    }

    /** Returns the size of each member's files. */
    long[] diskBytes() {
        return Stream.of(members).mapToLong(Server::diskBytes).toArray();
    }

    List<Long> peakResidentMegabytes() throws IOException {
        List<Long> peaks = new ArrayList<>();
        for (Server member : members) {
            peaks.add(member.peakResidentMegabytes());
        }
        return peaks;
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
