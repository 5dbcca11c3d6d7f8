package io.ostraka.bench.network;

import static io.ostraka.bench.processes.ProcessCluster.admin;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateManyModel;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.processes.ProcessCluster;
import io.ostraka.core.check.Check;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Times writes and data movement on two shards that have a member at each of three sites. The client, the router, the config
 * server and the first shard's primary share a site. It fails on a wrong result or an election.
 */
@NullMarked
final class DistantCluster {
    private static final int WRITERS = 4;

    private final ProcessCluster processes;
    private final EmulatedNetwork network;
    private final String router;
    private final MongoClient client;
    private final List<MongoClient> primaries = new ArrayList<>();
    private final MongoCollection<Document> events;
    private final int documents;
    private final AtomicInteger increments = new AtomicInteger();

    DistantCluster(ProcessCluster processes, EmulatedNetwork network, EmulatedNetwork.Link link) throws IOException {
        this.processes = processes;
        this.network = network;
        documents = link.lossPercent() > 0 ? 2_000 : Math.clamp((long) (400 * link.megabits()), 2_000, 20_000);
        router = processes.spawn(
                "mongos", List.of("--configdb", startReplicaSet("cfg", "--configsvr", 0, 1)), network.host(0));
        client = processes.connect(router + "/?w=majority&");
        for (int shard = 0; shard < 2; shard++) {
            admin(client, "{addShard: '" + startReplicaSet("shard" + shard, "--shardsvr", shard, 3) + "'}");
        }
        admin(client, "{balancerStop: 1}");
        admin(client, "{enableSharding: 'd', primaryShard: 'shard0'}");
        admin(client, "{shardCollection: 'd.events', key: {_id: 1}}");
        if (processes.runsMongodb()) {
            admin(primaries.getFirst(), "{setParameter: 1, reshardingMinimumOperationDurationMillis: 0}");
        }
        events = client.getDatabase("d").getCollection("events");
    }

    private String startMember(String set, String role, int site) throws IOException {
        Path data = Files.createTempDirectory(processes.directory(), set);
        return processes.spawn(
                "mongod",
                List.of(role, "--replSet", set, "--dbpath", data.toString(), "--oplogSize", "990"),
                network.host(site));
    }

    private MongoClient connect(String member) {
        MongoClient direct = processes.connect(member + "/?directConnection=true&");
        admin(direct, "{ping: 1}");
        return direct;
    }

    private String startReplicaSet(String name, String role, int primarySite, int size) throws IOException {
        List<String> hosts = new ArrayList<>();
        List<String> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            hosts.add(startMember(name, role, primarySite + i));
            members.add("{_id: " + i + ", host: '" + hosts.getLast() + "', priority: " + (i == 0 ? 2 : 1) + "}");
        }
        primaries.add(hosts.stream().map(this::connect).toList().getFirst());
        admin(primaries.getLast(), "{replSetInitiate: {_id: '" + name + "', members: " + members + "}}");
        awaitState(primaries.getLast(), "isWritablePrimary");
        return name + "/" + String.join(",", hosts);
    }

    private static void awaitState(MongoClient member, String field) {
        Deadline deadline = Deadline.in(Clock.SYSTEM, 600_000);
        while (!admin(member, "{hello: 1}").getBoolean(field, false)) {
            Check.that(!deadline.hasPassed(), "a member becomes ready");
            Clock.SYSTEM.pause(100_000_000);
        }
    }

    void run() throws IOException {
        List<Object> terms = terms();
        Random random = new Random(1);
        List<Document> data =
                IntStream.range(0, documents).mapToObj(id -> event(id, random)).toList();
        warmUp(data);
        time("insert " + documents + " documents of 1 KB", () -> events.insertMany(data));
        latency(1);
        latency(16);
        time(
                "bulkWrite of 20 updateMany",
                () -> events.bulkWrite(IntStream.range(0, 20)
                        .mapToObj(i ->
                                new UpdateManyModel<Document>(Filters.in("_id", i, i + 20), Updates.set("seen", true)))
                        .toList()));
        underWrites("migration", "{moveChunk: 'd.events', find: {_id: 0}, to: 'shard1'}");
        underWrites("resharding", "{reshardCollection: 'd.events', key: {_id: 'hashed'}, numInitialChunks: 2}");
        addMember();
        if (!processes.runsMongodb()) {
            EmulatedNetwork.run(List.of(
                    System.getProperty("ostraka.launcher", "./ostraka"),
                    "backup",
                    "--network-only",
                    "--uri",
                    "mongodb://" + router,
                    "--to",
                    processes.directory().resolve("backup").toString()));
        }
        Document totals = events.aggregate(
                        List.of(Document.parse("{$group: {_id: 0, count: {$sum: 1}, n: {$sum: '$n'}}}")))
                .first();
        Check.that(
                new Document("_id", 0)
                        .append("count", documents)
                        .append("n", increments.get())
                        .equals(totals),
                "each write is stored once");
        Check.that(terms.equals(terms()), "no election happens without a failure");
        System.out.println("No election, and each write is stored once");
    }

    /** Loads and drops the same data, so that code is compiled and congestion windows are open. */
    private void warmUp(List<Document> data) {
        MongoCollection<Document> scratch = client.getDatabase("d").getCollection("scratch");
        for (int round = 0; round < 2; round++) {
            scratch.insertMany(data);
            scratch.drop();
        }
    }

    /** Half of each document is incompressible. */
    private static Document event(int id, Random random) {
        byte[] payload = new byte[500];
        random.nextBytes(payload);
        return new Document("_id", id).append("payload", payload).append("text", "status ok ".repeat(48));
    }

    private List<Object> terms() {
        return primaries.stream()
                .map(member -> admin(member, "{replSetGetStatus: 1}").get("term"))
                .toList();
    }

    private long increment(int id) {
        long start = System.nanoTime();
        events.updateOne(Filters.eq(id), Updates.inc("n", 1));
        increments.incrementAndGet();
        return System.nanoTime() - start;
    }

    /** Starts clients that each update a document of their own, and returns a call that waits for their sorted latencies. */
    private Supplier<List<Long>> startWriters(int clients, IntPredicate anotherRound) {
        List<CompletableFuture<List<Long>>> writers = IntStream.range(0, clients)
                .mapToObj(id -> CompletableFuture.supplyAsync(
                        () -> IntStream.iterate(0, anotherRound, round -> round + 1)
                                .mapToObj(_ -> increment(id))
                                .toList(),
                        Thread.ofPlatform().daemon()::start))
                .toList();
        return () -> writers.stream()
                .flatMap(writer -> writer.join().stream())
                .sorted()
                .toList();
    }

    private void latency(int clients) {
        List<Long> nanos = startWriters(clients, round -> round < 30).get();
        report("median majority write, clients: " + clients, nanos.get(nanos.size() / 2));
    }

    private void underWrites(String name, String command) {
        AtomicBoolean done = new AtomicBoolean();
        Supplier<List<Long>> latencies = startWriters(WRITERS, _ -> !done.get());
        try {
            time(name + " under writes", () -> admin(client, command));
        } finally {
            done.set(true);
        }
        report("  slowest write", latencies.get().getLast());
    }

    private void addMember() throws IOException {
        String host = startMember("shard1", "--shardsvr", 2);
        MongoClient added = connect(host);
        Document config = admin(primaries.getLast(), "{replSetGetConfig: 1}").get("config", Document.class);
        config.getList("members", Document.class).add(new Document("_id", 3).append("host", host));
        config.append("version", config.getInteger("version") + 1);
        time("initial sync", () -> {
            primaries.getLast().getDatabase("admin").runCommand(new Document("replSetReconfig", config));
            awaitState(added, "secondary");
        });
    }

    private static void time(String name, Runnable work) {
        long start = System.nanoTime();
        work.run();
        report(name, System.nanoTime() - start);
    }

    private static void report(String name, long nanos) {
        System.out.printf(Locale.ROOT, "%-40s %9.1f ms%n", name, nanos / 1e6);
    }
}
