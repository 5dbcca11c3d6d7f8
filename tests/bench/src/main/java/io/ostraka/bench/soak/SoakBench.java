package io.ostraka.bench.soak;

import static io.ostraka.bench.processes.ProcessCluster.admin;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.bench.processes.ProcessCluster;
import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Runs two shards of three members with a key file and TLS under {@link SoakLoad}, migrations and backups. Only the first shard's
 * members are killed, so that leaks show in the other processes. Linux only.
 */
@NullMarked
public final class SoakBench {
    private static final long SAMPLE_NANOS = 30_000_000_000L;
    private static final int SAMPLES_PER_CYCLE = 9;

    private record Server(String name, MongoClient client) {}

    private final ProcessCluster cluster;
    private final String password = Ids.system().uuid().toString().replace("-", "");
    private final Path keyFile;
    private final SoakCertificate certificate;
    private int failures;
    private final List<Server> servers = new ArrayList<>();
    private final SoakReport report = new SoakReport();

    private SoakBench(ProcessCluster cluster) throws IOException {
        this.cluster = cluster;
        certificate = SoakCertificate.createAndTrust(cluster.directory());
        keyFile = Files.writeString(
                Files.createTempFile(cluster.directory(), "cluster", ".key"),
                Ids.system().uuid().toString().replace("-", ""));
    }

    public static void run(List<String> arguments) throws IOException {
        Path output = Files.createDirectories(Path.of(arguments.size() < 2 ? "target/soak" : arguments.get(1)));
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            new SoakBench(cluster)
                    .soak(Duration.ofMinutes(arguments.isEmpty() ? 120 : Long.parseLong(arguments.getFirst())), output);
        }
        System.out.println("All checks passed. The charts are in " + output.resolve("soak.html"));
    }

    private String start(String name, String program, String... options) throws IOException {
        String address = cluster.spawn(
                program,
                Stream.of(List.of(options), List.of("--keyFile", keyFile.toString()), certificate.serverOptions())
                        .flatMap(List::stream)
                        .toList());
        servers.add(new Server(
                name, cluster.connect("root:" + password + "@" + address + "/?directConnection=true&tls=true&")));
        return address;
    }

    private String startReplicaSet(String name, String role, int size) throws IOException {
        List<String> hosts = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            hosts.add(start(
                    name + i,
                    "mongod",
                    role,
                    "--replSet",
                    name,
                    "--oplogSize",
                    "16",
                    "--wiredTigerCacheSizeGB",
                    "0.25",
                    "--dbpath",
                    Files.createDirectory(cluster.directory().resolve(name + i)).toString()));
        }
        List<MongoClient> anonymous = hosts.stream()
                .map(host -> cluster.connect(host + "/?directConnection=true&tls=true&"))
                .toList();
        anonymous.forEach(member -> admin(member, "{ping: 1}"));
        admin(
                anonymous.getFirst(),
                "{replSetInitiate: {_id: '" + name + "', members: "
                        + IntStream.range(0, size)
                                .mapToObj(i -> "{_id: " + i + ", host: '" + hosts.get(i) + "'}")
                                .toList()
                        + "}}");
        admin(anonymous.getFirst(), "{createUser: 'root', pwd: '" + password + "', roles: ['root']}");
        return name + "/" + String.join(",", hosts);
    }

    private void soak(Duration duration, Path output) throws IOException {
        List<String> shards =
                List.of(startReplicaSet("east", "--shardsvr", 3), startReplicaSet("west", "--shardsvr", 3));
        String address = start("router", "mongos", "--configdb", startReplicaSet("config", "--configsvr", 1));
        MongoClient router = servers.getLast().client();
        shards.forEach(shard -> admin(router, "{addShard: '" + shard + "'}"));
        admin(router, "{shardCollection: 'soak.accounts', key: {_id: 'hashed'}, numInitialChunks: 8}");
        try (SoakLoad load = new SoakLoad(router)) {
            long start = System.nanoTime();
            for (int round = 0; System.nanoTime() - start < duration.toNanos(); round++) {
                try {
                    disturb(round, address, load);
                    Clock.SYSTEM.pause(SAMPLE_NANOS);
                    sample(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start), load.takeLatencies());
                } catch (MongoException | IOException e) {
                    failures++;
                    System.out.println("Round " + round + " failed: " + e.getMessage());
                }
                report.write(output);
            }
        }
        Check.that(failures == 0, "every migration, backup and check succeeds");
    }

    private void disturb(int round, String router, SoakLoad load) throws IOException {
        int cycle = round / SAMPLES_PER_CYCLE;
        switch (round % SAMPLES_PER_CYCLE) {
            case 1 ->
                admin(
                        servers.getLast().client(),
                        "{moveChunk: 'soak.accounts', find: {_id: 0}, to: '" + (cycle % 2 == 0 ? "east" : "west")
                                + "'}");
            case 4 -> cluster.killAndRestart(cycle % 3);
            case 7 -> backUp(router);
            default -> load.check();
        }
    }

    private void backUp(String router) throws IOException {
        Process backup = new ProcessBuilder(
                        System.getProperty("ostraka.launcher", "./ostraka"),
                        "backup",
                        "--tlsCAFile",
                        certificate.authority(),
                        "--keep",
                        "1",
                        "--uri",
                        "mongodb://root:" + password + "@" + router + "/?tls=true",
                        "--to",
                        cluster.directory().resolve("backup").toString())
                .inheritIO()
                .start();
        if (backup.onExit().join().exitValue() != 0) {
            throw new IOException("The backup exited with status " + backup.exitValue());
        }
    }

    private void sample(long second, List<Long> latencies) throws IOException {
        if (!latencies.isEmpty()) {
            report.add(second, "latency ms", "median", latencies.get(latencies.size() / 2) / 1_000_000);
            report.add(second, "latency ms", "p99", latencies.get(latencies.size() * 99 / 100) / 1_000_000);
        }
        for (int i = 0; i < servers.size(); i++) {
            String name = servers.get(i).name();
            Document memory =
                    admin(servers.get(i).client(), "{serverStatus: 1}").get("mem", Document.class);
            Path process = Path.of("/proc", Long.toString(cluster.process(i).pid()));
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
                    Directories.list(process.resolve("fd"), ".*").size());
            report.add(
                    second,
                    "threads",
                    name,
                    Directories.list(process.resolve("task"), ".*").size());
            report.add(
                    second,
                    "disk MB",
                    name,
                    size(cluster.directory().resolve(name).toFile()) >> 20);
        }
    }

    /** Tolerates files that disappear. A checkpoint's links count again. */
    private static long size(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(SoakBench::size).sum();
    }
}
