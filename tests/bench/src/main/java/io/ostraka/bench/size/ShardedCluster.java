package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.core.file.Directories;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A cluster of Ostraka or MongoDB whose shards all start at once, and join when they are added. */
@NullMarked
final class ShardedCluster implements AutoCloseable {
    /** As with the defaults, the snapshot history has passed a migration when its cleanup starts. */
    private static final int HISTORY_SECONDS = 5;

    private static final Path ROOT = SizeBench.ROOT.resolve("cluster");

    /** Totals of all shard members. */
    record Usage(long readBytes, long writtenBytes, long cpuMillis) {}

    final MoveSettings settings;
    final String system;
    final Server router;
    private final Server config;
    private final Server[] members;
    private int added;

    ShardedCluster(MoveSettings settings, String system, int shards) throws IOException {
        this.settings = settings;
        this.system = system;
        Directories.delete(ROOT);
        int size = settings.members();
        members = new Server[shards * size];
        Clients.inParallel(shards, shard -> {
            Clients.inParallel(size, i -> members[shard * size + i] = startMember(shard, shard * size + i));
            members[shard * size].initiate(Arrays.copyOfRange(members, shard * size + 1, (shard + 1) * size));
        });
        config = start("mongod", 0, List.of("--configsvr", "--replSet", "cfg"));
        config.initiate();
        if (isMongodb()) {
            // Its pause of a second between rounds would weigh more with smaller chunks.
            config.admin("{setParameter: 1, balancerMigrationsThrottlingMs: " + 1_000 * settings.chunkMegabytes() / 128
                    + "}");
            // On two cores, its resharding never gets within the default of half a second of the donors.
            config.admin("{setParameter: 1, remainingReshardingOperationTimeThresholdMillis: 60000}");
            config.admin("{setParameter: 1, reshardingCriticalSectionTimeoutMillis: 120000}");
        }
        router = start("mongos", 1, List.of("--configdb", "cfg/" + config.host));
        router.admin("{balancerStop: 1}");
        config("settings")
                .updateOne(
                        Filters.eq("chunksize"),
                        Updates.set("value", settings.chunkMegabytes()),
                        new UpdateOptions().upsert(true));
    }

    boolean isMongodb() {
        return system.equals("mongodb");
    }

    private Server startMember(int shard, int number) {
        List<String> options = new ArrayList<>(List.of(
                "--shardsvr",
                "--replSet",
                "shard" + shard,
                "--wiredTigerCacheSizeGB",
                Double.toString(settings.cacheMegabytes() / 1024.0)));
        List<String> parameters = new ArrayList<>(isMongodb() ? List.of() : settings.parameters());
        parameters.add("orphanCleanupDelaySecs=" + settings.cleanupDelay());
        parameters.add("minSnapshotHistoryWindowInSeconds=" + HISTORY_SECONDS);
        parameters.forEach(parameter -> options.addAll(List.of("--setParameter", parameter)));
        return start("mongod", 2 + number, options);
    }

    private Server start(String program, int number, List<String> options) {
        try {
            return new Server(
                    isMongodb()
                            ? List.of(settings.mongodb().resolve(program).toString())
                            : SizeBench.launcher("1280m", program),
                    ROOT.resolve(Integer.toString(number)),
                    SizeBench.port(number),
                    options.toArray(String[]::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void addShards(int count) {
        for (int end = added + count; added < end; added++) {
            String hosts = Stream.of(members)
                    .skip((long) added * settings.members())
                    .limit(settings.members())
                    .map(member -> member.host)
                    .collect(Collectors.joining(","));
            router.admin("{addShard: 'shard" + added + "/" + hosts + "'}");
        }
    }

    MongoCollection<Document> config(String name) {
        return router.client.getDatabase("config").getCollection(name);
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
                .mapToLong(member -> member.client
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
        return Stream.of(members)
                .mapToLong(member -> sizeOf(member.directory.toFile()))
                .toArray();
    }

    /** A file that is deleted meanwhile counts as empty. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(ShardedCluster::sizeOf).sum();
    }

    List<Long> peakResidentMegabytes() throws IOException {
        List<Long> peaks = new ArrayList<>();
        for (Server member : members) {
            peaks.add(member.peakResidentMegabytes());
        }
        return peaks;
    }

    /** Deletes the data and keeps the logs. */
    @Override
    public void close() throws IOException {
        for (Server server :
                Stream.concat(Stream.of(router, config), Stream.of(members)).toList()) {
            server.client.close();
            server.kill();
            Directories.delete(server.directory);
        }
    }
}
