package io.ostraka.bench.scale;

import static io.ostraka.bench.processes.ProcessCluster.admin;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.processes.ProcessCluster;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Reports each role's CPU time and received messages per operation, background work included, as shards are added. Linux only. */
@NullMarked
public final class ShardCountBench {
    private static final int KEYS = 2_000;
    private static final long ROUND_NANOS = 4_000_000_000L;

    private record Role(ProcessHandle process, List<MongoClient> servers) {
        /** Excludes the JIT compilers, which stay busy for minutes. */
        long cpuMillis() {
            return process.info().totalCpuDuration().orElseThrow().toMillis()
                    - threads().stream().mapToLong(Role::compilerMillis).sum();
        }

        List<Path> threads() {
            try {
                return Directories.list(Path.of("/proc", Long.toString(process.pid()), "task"), ".*");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static long compilerMillis(Path thread) {
            try {
                return Files.readString(thread.resolve("comm")).contains("CompilerThre")
                        ? Long.parseLong(Files.readString(thread.resolve("schedstat"))
                                        .split(" ", 2)[0])
                                / 1_000_000
                        : 0;
            } catch (IOException ended) {
                return 0;
            }
        }

        long messages() {
            return servers.stream()
                    .mapToLong(server -> admin(server, "{serverStatus: 1}")
                            .getEmbedded(List.of("network", "numRequests"), Number.class)
                            .longValue())
                    .sum();
        }
    }

    private final List<Role> roles;
    private int operations;

    private ShardCountBench(List<Role> roles) {
        this.roles = roles;
    }

    public static void run(List<String> arguments) throws IOException {
        for (String shards : arguments.isEmpty() ? List.of("1", "4", "16", "50") : arguments) {
            try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
                MongoClient router = cluster.start(0, 1);
                Process host = new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/java",
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                ShardHost.class.getName(),
                                cluster.directory().toString(),
                                shards)
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
                try {
                    List<MongoClient> members = new ArrayList<>();
                    for (String address : host.inputReader(StandardCharsets.UTF_8)
                            .lines()
                            .limit(Integer.parseInt(shards))
                            .toList()) {
                        admin(router, "{addShard: 'shard" + members.size() + "/" + address + "'}");
                        members.add(cluster.connect(address + "/?directConnection=true&heartbeatFrequencyMS=600000&"));
                    }
                    admin(router, "{balancerStart: 1}");
                    System.out.println(members.size()
                            + " shards: CPU ms and messages of the router, the config server and all shards");
                    new ShardCountBench(List.of(
                                    new Role(cluster.process(1), List.of(router)),
                                    new Role(cluster.process(0), List.of(cluster.configServer())),
                                    new Role(host.toHandle(), members)))
                            .workloads(router);
                } finally {
                    host.destroyForcibly().onExit().join();
                }
            }
        }
    }

    private void workloads(MongoClient router) {
        admin(router, "{shardCollection: 'd.c', key: {k: 'hashed'}}");
        MongoCollection<Document> data = router.getDatabase("d").getCollection("c");
        data.insertMany(documents(0, KEYS));
        measure(
                "find by key",
                10 * KEYS,
                i -> data.find(Filters.eq("k", i % KEYS)).first());
        try (ClientSession session = router.startSession()) {
            measure(
                    "transaction on two documents",
                    2 * KEYS,
                    i -> session.withTransaction(() -> {
                        data.updateOne(session, Filters.eq("k", i % KEYS), Updates.inc("n", 1));
                        return data.updateOne(session, Filters.eq("k", (i + 1) % KEYS), Updates.inc("n", 1));
                    }));
        }
        try (var stream = data.watch().cursor()) {
            measure("watched insert", 400, i -> {
                data.insertOne(new Document("k", i));
                stream.next();
            });
        }
        measure("ordered insert of 100", 100, i -> data.insertMany(documents(100 * i, 100)));
        IntStream.range(1, 100).forEach(i -> admin(router, "{shardCollection: 'd.c" + i + "', key: {k: 'hashed'}}"));
        measure("idle second, 100 collections", 8, _ -> Clock.SYSTEM.pause(1_000_000_000));
        System.out.println(
                "threads " + roles.stream().map(role -> role.threads().size()).toList());
    }

    private static List<Document> documents(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(key -> new Document("k", key))
                .toList();
    }

    private int repeat(IntConsumer operation) {
        int before = operations;
        for (long start = System.nanoTime(); System.nanoTime() - start < ROUND_NANOS; ) {
            operation.accept(operations++);
        }
        return operations - before;
    }

    private void measure(String name, int warmUp, IntConsumer operation) {
        for (int i = 0; i < warmUp; i++) {
            operation.accept(operations++);
        }
        List<Long> messages = roles.stream()
                .map(role -> role.messages() + role.servers().size())
                .toList();
        List<Long> before = roles.stream().map(Role::cpuMillis).toList();
        double count = repeat(operation);
        List<Long> after = roles.stream().map(Role::cpuMillis).toList();
        System.out.printf(Locale.ROOT, "%-30s", name);
        for (int i = 0; i < roles.size(); i++) {
            System.out.printf(
                    Locale.ROOT,
                    " | %7.2f %6.1f",
                    (after.get(i) - before.get(i)) / count,
                    (roles.get(i).messages() - messages.get(i)) / count);
        }
        System.out.println();
    }
}
