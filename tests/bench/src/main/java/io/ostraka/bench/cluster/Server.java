package io.ostraka.bench.size;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.bench.processes.ProcessCluster;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A member or router of Ostraka or MongoDB whose directory can outlast its process. Linux only. */
@NullMarked
final class Server implements AutoCloseable {

    private static final long TICK_MILLIS = 10;

    final Path directory;
    final String host;
    final MongoClient client;
    private final Process process;
    private final String replicaSet;

    Server(List<String> program, Path directory, int port, String... options) throws IOException {
        this.directory = Files.createDirectories(directory);
        host = "127.0.0.1:" + port;
        // Fails if the port is taken, so that the client cannot reach another server.
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("--bind_ip", "127.0.0.1", "--port", Integer.toString(port)));
        command.addAll(List.of(options));
        if (!command.contains("--configdb")) {
            command.addAll(List.of("--dbpath", directory.toString(), "--oplogSize", "990"));
            Map.of("--replSet", "rs", "--wiredTigerCacheSizeGB", "0.5").forEach((option, value) -> {
                if (!command.contains(option)) {
                    command.addAll(List.of(option, value));
                }
            });
        }
        replicaSet = command.contains("--replSet") ? command.get(command.indexOf("--replSet") + 1) : "";
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(Path.of(directory + ".log").toFile());

        process = builder.start();
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(process::destroyForcibly));
        client = MongoClients.create(
                "mongodb://" + host + "/?directConnection=true&w=majority&serverSelectionTimeoutMS=180000");
        admin("{ping: 1}");
    }

    /** Forms a replica set of this server and the others. */
    void initiate(Server... others) {
        admin("{replSetInitiate: " + configuration(1, others) + "}");
        SizeBench.await(() -> isPrimary() || Stream.of(others).anyMatch(Server::isPrimary));
    }

    String configuration(int version, Server... others) {
        return "{_id: '" + replicaSet + "', version: " + version + ", members: "
                + IntStream.rangeClosed(0, others.length)
                        .mapToObj(id -> "{_id: " + id + ", host: '" + (id == 0 ? host : others[id - 1].host) + "'}")
                        .toList()
                + "}";
    }

    boolean isPrimary() {
        return admin("{hello: 1}").getBoolean("isWritablePrimary");
    }

    Document admin(String command) {
        return ProcessCluster.admin(client, command);
    }

    MongoCollection<BsonDocument> collection(String name) {
        return client.getDatabase("bench").getCollection(name, BsonDocument.class);
    }

    long rocksdb(String figure) {
        return admin("{serverStatus: 1}")
                .getEmbedded(List.of("rocksdb", figure), Number.class)
                .longValue();
    }

    long cpuMillis() {
        return process.info().totalCpuDuration().orElseThrow().toMillis();
    }

    /** Returns the CPU time of each live thread, by its ID and name. */
    Map<String, Long> threadMillis() throws IOException {
        Map<String, Long> times = new HashMap<>();
        for (Path task : Directories.list(proc("task"), ".*")) {
            try {
                String stat = Files.readString(task.resolve("stat"));
                int end = stat.lastIndexOf(')') + 1;
                String[] fields = stat.substring(end + 1).split(" ", -1);
                times.put(
                        stat.substring(0, end),
                        (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_MILLIS);
            } catch (NoSuchFileException e) {
                // The thread has ended.
            }
        }
        return times;
    }

    /** Returns the ID of a Java thread by the end of its name, which Linux truncates. */
    String threadId(String name) throws IOException {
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

    long peakResidentMegabytes() throws IOException {
        return counter("status", "VmHWM:") >> 10;
    }

    long deviceReadBytes() throws IOException {
        return counter("io", "read_bytes:");
    }

    long deviceWrittenBytes() throws IOException {
        return counter("io", "write_bytes:");
    }

    private long counter(String file, String name) throws IOException {
        return Files.readAllLines(proc(file)).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    private Path proc(String file) {
        return Path.of("/proc", Long.toString(process.pid()), file);
    }

    /** Waits until compaction or eviction has ended. */
    void awaitIdle() {
        SizeBench.await(() -> {
            long before = cpuMillis();
            SizeBench.pause(1_000);
            return cpuMillis() - before < 100;
        });
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        client.close();
        process.destroy();
        process.onExit().completeOnTimeout(process, 2, TimeUnit.MINUTES).join();
        kill();
    }
}
