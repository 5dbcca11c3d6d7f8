package io.ostraka.bench.cluster;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** One process of Ostraka or MongoDB, with a direct client. Its directory outlasts it. */
@NullMarked
public final class Server implements AutoCloseable {
    private static final long TICK_MILLIS = 10;
    private static final long POLL_NANOS = 50_000_000;
    private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(3);

    public final Path directory;
    public final String host;
    private final ProcessBuilder builder;
    private final List<String> options;
    private volatile Process process;
    private volatile MongoClient client;
    private final Map<Path, Long> compilerNanos = new HashMap<>();
    private final Set<Path> examinedThreads = new HashSet<>();

    /** Starts a host if the options have {@code --join}, a router with {@code --configdb}, and a member otherwise. Waits until it replies. */
    public Server(Installation installation, Path directory, int port, List<String> options) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.options = options;
        host = "127.0.0.1:" + port;
        // Fails if the port is taken, so that the client cannot reach another server.
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
        boolean isRouter = options.contains("--configdb");
        boolean isHost = options.contains("--join");
        List<String> command = installation.command(isHost ? "start" : isRouter ? "mongos" : "mongod", options);
        command.addAll(List.of("--bind_ip", "127.0.0.1", "--port", Integer.toString(port)));
        if (!isRouter) {
            command.addAll(List.of(isHost ? "--data" : "--dbpath", directory.toString()));
        }
        builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        Path.of(directory + ".log").toFile()));
        process = builder.start();
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> process.destroyForcibly()));
        client = MongoClients.create(uri("", host, "directConnection=true&appName=directShardOperations"));
        admin("{ping: 1}");
    }

    /** Returns a connection string for hosts that are configured like this one. */
    String uri(String credentials, String hosts, String query) {
        return "mongodb://" + (credentials.isEmpty() ? "" : credentials + "@") + hosts
                + "/?w=majority&serverSelectionTimeoutMS=180000&tls=" + options.contains("--tlsMode")
                + (query.isEmpty() ? "" : "&" + query);
    }

    void logIn(String credentials) {
        client.close();
        client = MongoClients.create(uri(credentials, host, "directConnection=true&appName=directShardOperations"));
    }

    public MongoClient client() {
        return client;
    }

    /** Forms a replica set of this server alone. */
    public void initiate() {
        var _ = initiate(List.of(this), 1);
    }

    /** Forms a replica set, and returns its primary. The other members have priority 1. */
    static Server initiate(List<Server> members, int firstPriority) {
        List<String> options = members.getFirst().options;
        List<String> entries = IntStream.range(0, members.size())
                .mapToObj(id -> "{_id: " + id + ", host: '" + members.get(id).host + "', priority: "
                        + (id == 0 ? firstPriority : 1) + "}")
                .toList();
        members.getFirst()
                .admin("{replSetInitiate: {_id: '" + options.get(options.indexOf("--replSet") + 1) + "', members: "
                        + entries + "}}");
        return awaitPrimary(members);
    }

    public static Server awaitPrimary(List<Server> members) {
        long start = System.nanoTime();
        while (true) {
            Optional<Server> primary =
                    members.stream().filter(Server::isPrimary).findFirst();
            if (primary.isPresent()) {
                return primary.get();
            }
            Check.that(System.nanoTime() - start < ELECTION_TIMEOUT.toNanos(), "the replica set elects a primary");
            Clock.SYSTEM.pause(POLL_NANOS);
        }
    }

    public boolean isPrimary() {
        return admin("{hello: 1}").getBoolean("isWritablePrimary");
    }

    public Document admin(String command) {
        return ProcessCluster.admin(client, command);
    }

    public MongoCollection<BsonDocument> collection(String name) {
        return client.getDatabase("bench").getCollection(name, BsonDocument.class);
    }

    public long rocksdb(String figure) {
        return admin("{serverStatus: 1}")
                .getEmbedded(List.of("rocksdb", figure), Number.class)
                .longValue();
    }

    public long cpuMillis() {
        return process.info().totalCpuDuration().orElseThrow().toMillis();
    }

    /** Returns the CPU time without that of the JIT compilers. Not thread-safe. */
    long requestCpuNanos() {
        try {
            for (Path task : Directories.list(proc("task"), ".*")) {
                try {
                    if (compilerNanos.containsKey(task)
                            || (examinedThreads.add(task)
                                    && Files.readString(task.resolve("comm")).contains(" CompilerThre"))) {
                        compilerNanos.put(
                                task,
                                Long.valueOf(Files.readString(task.resolve("schedstat"))
                                        .split(" ", 2)[0]));
                    }
                } catch (IOException _) {
                    // The thread has ended.
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return CpuClock.nanos(process.pid())
                - compilerNanos.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the CPU time of each live thread, by its ID and name. */
    public Map<String, Long> threadMillis() throws IOException {
        Map<String, Long> times = new HashMap<>();
        for (Path task : Directories.list(proc("task"), ".*")) {
            try {
                String stat = Files.readString(task.resolve("stat"));
                int end = stat.lastIndexOf(')') + 1;
                String[] fields = stat.substring(end + 1).split(" ", -1);
                times.put(
                        stat.substring(0, end),
                        (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_MILLIS);
            } catch (IOException _) {
                // The thread has ended.
            }
        }
        return times;
    }

    /** Returns the ID of a Java thread by the end of its name, which Linux truncates. */
    public String threadId(String name) throws IOException {
        Process dump = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        Long.toString(process.pid()),
                        "Thread.print")
                .start();
        return Pattern.compile(name + "\".* nid=(\\d+)")
                .matcher(new String(dump.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    public long peakResidentMegabytes() throws IOException {
        return counter("status", "VmHWM:") >> 10;
    }

    public long residentMegabytes() throws IOException {
        return counter("status", "VmRSS:") >> 10;
    }

    public long deviceReadBytes() throws IOException {
        return counter("io", "read_bytes:");
    }

    public long deviceWrittenBytes() throws IOException {
        return counter("io", "write_bytes:");
    }

    private long counter(String file, String name) throws IOException {
        return Files.readAllLines(proc(file)).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    /** Returns a path in the process's directory under {@code /proc}. */
    public Path proc(String file) {
        return Path.of("/proc", Long.toString(process.pid()), file);
    }

    /** Returns the size of the files. A file that is deleted meanwhile counts as empty, and each link counts. */
    public long diskBytes() {
        return sizeOf(directory.toFile());
    }

    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(Server::sizeOf).sum();
    }

    /** Waits until compaction or eviction has ended, for at most ten minutes. */
    public void awaitIdle() {
        for (int second = 0; second < 600; second++) {
            long before = cpuMillis();
            Clock.SYSTEM.pause(1_000_000_000);
            if (cpuMillis() - before < 100) {
                return;
            }
        }
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    public void killAndRestart() throws IOException {
        kill();
        process = builder.start();
    }

    @Override
    public void close() {
        client.close();
        process.destroy();
        process.onExit().completeOnTimeout(process, 2, TimeUnit.MINUTES).join();
        kill();
    }
}
