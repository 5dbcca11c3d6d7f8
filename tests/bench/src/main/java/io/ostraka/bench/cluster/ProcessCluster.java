package io.ostraka.bench.processes;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** A config server, shards and a router of Ostraka or MongoDB, each in its own process on loopback. */
@NullMarked
public final class ProcessCluster implements AutoCloseable {
    /** With {@code ostraka.firstPort}, processes get consecutive ports instead of arbitrary free ones. */
    private static final AtomicInteger NEXT_PORT = new AtomicInteger(Integer.getInteger("ostraka.firstPort", 0));

    private final Optional<Path> installation;
    private final Path directory = Files.createTempDirectory("ostraka-bench");
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private final List<ProcessBuilder> builders = new ArrayList<>();
    private final List<MongoClient> clients = new ArrayList<>();
    private final List<MongoClient> shardMembers = new ArrayList<>();

    /** Uses a directory with {@code mongod} and {@code mongos}, an {@code ostraka} launcher, or else this build. */
    public ProcessCluster(Optional<Path> installation) throws IOException {
        this.installation = installation;
        // The driver logs every command by default, which would dominate the measurements.
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger("ROOT")).setLevel(ch.qos.logback.classic.Level.OFF);
    }

    /** Starts the processes and returns a client of the router. */
    public MongoClient start(int shards, int members, String... shardOptions) throws IOException {
        return start(Collections.nCopies(shards, members), shardOptions);
    }

    /** Starts a cluster whose shards have these numbers of members. */
    public MongoClient start(List<Integer> members, String... shardOptions) throws IOException {
        String config = startReplicaSet("cfg", 1, List.of("--configsvr"));
        shardMembers.clear();
        MongoClient router = connect(spawn("mongos", List.of("--configdb", config)) + "/?");
        for (int i = 0; i < members.size(); i++) {
            admin(
                    router,
                    "{addShard: '"
                            + startReplicaSet(
                                    "shard" + i,
                                    members.get(i),
                                    Stream.concat(Stream.of("--shardsvr"), Stream.of(shardOptions))
                                            .toList())
                            + "'}");
        }
        admin(router, "{balancerStop: 1}");
        return router;
    }

    public List<MongoClient> shardMembers() {
        return shardMembers;
    }

    /** Starts an unsharded replica set and returns its client. */
    public MongoClient startUnsharded(int members, String... options) throws IOException {
        var _ = startReplicaSet("rs", members, List.of(options));
        return clients.getLast();
    }

    /** Returns the sum of the processes' peak resident memory. Linux only. */
    public long peakResidentMegabytes() throws IOException {
        long kilobytes = 0;
        for (Process process : processes) {
            kilobytes += Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status")).stream()
                    .filter(line -> line.startsWith("VmHWM:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        }
        return kilobytes >> 10;
    }

    public long cpuNanos() {
        return processes.stream()
                .mapToLong(process ->
                        process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
                .sum();
    }

    public static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }

    private String startReplicaSet(String name, int size, List<String> role) throws IOException {
        List<String> hosts = new ArrayList<>();
        List<String> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            List<String> options = new ArrayList<>(role);
            options.addAll(List.of(
                    "--replSet",
                    name,
                    "--dbpath",
                    Files.createDirectory(directory.resolve(name + "-" + i)).toString(),
                    "--oplogSize",
                    "990"));
            hosts.add(spawn("mongod", options));
            members.add("{_id: " + i + ", host: '" + hosts.getLast() + "'}");
            shardMembers.add(connect(hosts.getLast() + "/?directConnection=true&"));
            admin(shardMembers.getLast(), "{ping: 1}");
        }
        admin(shardMembers.getLast(), "{replSetInitiate: {_id: '" + name + "', members: " + members + "}}");
        admin(connect(String.join(",", hosts) + "/?replicaSet=" + name + "&"), "{ping: 1}");
        return name + "/" + String.join(",", hosts);
    }

    /** Returns a client for the hosts and options of a connection string, which end with {@code ?} or {@code &}. */
    public MongoClient connect(String prefix) {
        clients.add(MongoClients.create("mongodb://" + prefix + "serverSelectionTimeoutMS=120000"));
        return clients.getLast();
    }

    /** Starts a process and returns its address. */
    public String spawn(String program, List<String> options) throws IOException {
        return spawn(program, options, new Host("127.0.0.1", List.of()));
    }

    /** An IP address, and the command that runs a program there. */
    public record Host(String address, List<String> runner) {}

    public String spawn(String program, List<String> options, Host host) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(
                NEXT_PORT.getAndUpdate(next -> next == 0 ? 0 : next + 1), 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        List<String> command = new ArrayList<>(installation
                .map(path -> Files.isDirectory(path)
                        ? List.of(path.resolve(program).toString())
                        : List.of(path.toString(), program))
                .orElseGet(() -> List.of(System.getProperty("ostraka.launcher", "./ostraka"), program)));
        command.addAll(List.of("--port", Integer.toString(port), "--bind_ip", host.address()));
        command.addAll(0, host.runner());
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command);

        builders.add(builder);
        processes.add(builder.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(port + ".log").toFile()))
                .start());
        return host.address() + ":" + port;
    }

    @Override
    public void close() throws IOException {
        clients.forEach(MongoClient::close);
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Returns a process by its position in the order of starts. */
    public ProcessHandle process(int number) {
        return processes.get(number).toHandle();
    }

    public void killAndRestart(int number) throws IOException {
        processes.get(number).destroyForcibly().onExit().join();
        processes.set(number, builders.get(number).start());
    }

    public boolean runsThisBuild() {
        return installation.isEmpty();
    }

    public boolean runsMongodb() {
        return installation.filter(Files::isDirectory).isPresent();
    }

    public Path directory() {
        return directory;
    }

    public MongoClient configServer() {
        return clients.getFirst();
    }

    /** Waits up to two minutes for background work, such as compaction, to end. */
    public void awaitIdle() {
        for (int round = 0; round < 60; round++) {
            long before = cpuNanos();
            Clock.SYSTEM.pause(2_000_000_000);
            if (cpuNanos() - before < 500_000_000) {
                return;
            }
        }
    }
}
