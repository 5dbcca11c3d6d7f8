package io.ostraka.acceptance.reference;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.Document;

/** Provides the servers to compare: each is started on first use, unless a system property gives its URI. */
public final class ReferenceServers implements AutoCloseable {
    private static final int SHARDS = 3;

    private final Path directory;
    private final List<String> commonOptions;
    private final Map<String, String> uris = new HashMap<>();
    private final Deque<Runnable> shutdown = new ArrayDeque<>();

    /** @param directory receives the data and logs of the servers started here */
    public ReferenceServers(Path directory, String... commonOptions) {
        this.commonOptions = List.of(commonOptions);
        this.directory = directory;
    }

    /** Returns the URI of a MongoDB router with three shards, or of a replica set primary. */
    public String mongodb(boolean sharded) {
        return sharded
                ? uri("reference.mongodb.sharded", this::startCluster)
                : uri("reference.mongodb.set", () -> "mongodb://" + startReplicaSet("rs0"));
    }

    /** Returns the URI of an Ostraka router, which serves both the sharded and the unsharded cases. */
    public String ostraka() {
        return uri("reference.ostraka", () -> {
            EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(SHARDS));
            shutdown.push(cluster::close);
            return cluster.connectionString();
        });
    }

    private String uri(String property, Supplier<String> start) {
        return uris.computeIfAbsent(
                property,
                key -> Optional.ofNullable(System.getProperty(key))
                        .filter(_ -> commonOptions.isEmpty())
                        .orElseGet(start));
    }

    private String startCluster() {
        String router = spawn("mongos", List.of("--configdb", "cfg/" + startReplicaSet("cfg", "--configsvr")));
        try (MongoClient client = connect(router)) {
            for (int i = 0; i < SHARDS; i++) {
                String name = "shard" + i;
                client.getDatabase("admin")
                        .runCommand(new Document("addShard", name + "/" + startReplicaSet(name, "--shardsvr")));
            }
        }
        return "mongodb://" + router;
    }

    private String startReplicaSet(String name, String... role) {
        List<String> options = new ArrayList<>(List.of(role));
        try {
            options.addAll(List.of(
                    "--dbpath", Files.createDirectories(directory.resolve(name)).toString()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        options.addAll(List.of("--replSet", name, "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "990"));
        String host = spawn("mongod", options);
        try (MongoClient client = connect(host)) {
            client.getDatabase("admin")
                    .runCommand(new Document(
                            "replSetInitiate",
                            new Document("_id", name)
                                    .append("members", List.of(new Document("_id", 0).append("host", host)))));
        }
        // Server selection waits for the election.
        try (MongoClient client = MongoClients.create("mongodb://" + host + "/?replicaSet=" + name)) {
            client.getDatabase("admin").runCommand(new Document("ping", 1));
        }
        return host;
    }

    private static MongoClient connect(String host) {
        return MongoClients.create("mongodb://" + host + "/?directConnection=true&serverSelectionTimeoutMS=120000");
    }

    private String spawn(String program, List<String> options) {
        String binaries = Objects.requireNonNull(
                System.getProperty("ostraka.reference"),
                "Set the system property ostraka.reference to the directory that holds mongod and mongos");
        String port = Integer.toString(ChildProcess.freePorts(1));
        List<String> command =
                new ArrayList<>(List.of(Path.of(binaries, program).toString(), "--port", port));
        command.addAll(List.of("--bind_ip", "127.0.0.1", "--nounixsocket", "--setParameter", "enableTestCommands=1"));
        command.addAll(options);
        command.addAll(commonOptions);
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve(port + ".log").toFile())
                    .start();
            shutdown.push(() -> process.destroyForcibly().onExit().join());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "127.0.0.1:" + port;
    }

    @Override
    public void close() {
        shutdown.forEach(Runnable::run);
    }
}
