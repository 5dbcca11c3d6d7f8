package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import io.ostraka.core.check.Check;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Undoes mistakes on three shards, with the tool in a heap of 256 MB. */
@NullMarked
final class UndoCases implements AutoCloseable {
    private static final int TENANTS = 1_000;
    private static final int SHARDS = 3;
    private static final int ROUNDS = 3;

    private final ProcessCluster processes = new ProcessCluster(SizeBench.SMALLEST);
    private final Server router;
    private final MongoCollection<BsonDocument> events;
    private final long ownEvents;
    private int undos;

    /** The first {@code ownEvents} belong to tenant 0. */
    private UndoCases(long ownEvents, long count) throws IOException {
        this.ownEvents = ownEvents;
        var _ = processes.start(SHARDS, 1, "--wiredTigerCacheSizeGB", "0.5");
        router = processes.router();
        router.admin("{enableSharding: 'bench', primaryShard: 'shard0'}");
        router.admin("{shardCollection: 'bench.events', key: {tenant: 1}}");
        for (int i = 1; i < SHARDS; i++) {
            router.admin("{moveRange: 'bench.events', min: {tenant: " + i * TENANTS / SHARDS
                    + "}, max: {tenant: {$maxKey: 1}}, toShard: 'shard" + i + "'}");
        }
        events = router.collection("events");
        for (long first = 0; first < count; first += Events.BATCH) {
            events.insertMany(
                    LongStream.range(first, first + Events.BATCH)
                            .mapToObj(number -> Events.event(number).append("tenant", tenantOf(number)))
                            .toList(),
                    new InsertManyOptions().ordered(false));
        }
    }

    private BsonInt32 tenantOf(long number) {
        return new BsonInt32(number < ownEvents ? 0 : 1 + (int) (number % (TENANTS - 1)));
    }

    /** The first round also warms the servers up. */
    static void tenant(long ownEvents, long count) throws IOException {
        Check.that(ownEvents < count, "the collection is larger than the tenant");
        try (UndoCases cluster = new UndoCases(ownEvents, count);
                SteadyClients others =
                        new SteadyClients(1, random -> cluster.update(random.nextLong(ownEvents, count)))) {
            for (int round = 1; round <= ROUNDS; round++) {
                BsonTimestamp time = cluster.damage(Filters.eq("tenant", 0));
                var _ = others.takeLatencies();
                double seconds = cluster.undo(time, "{tenant: 0}");
                SteadyClients.Latencies during = others.takeLatencies();
                SizeBench.pause((long) (seconds * 1_000));
                SizeBench.print(
                        "Round %d: undid %d events of %d in %.1f s; meanwhile %s; afterwards %s",
                        round, ownEvents, count, seconds, during, others.takeLatencies());
                cluster.check(Filters.eq("tenant", 0), ownEvents);
            }
        }
    }

    /** Times the list of the whole database, after its other collection has been filled. */
    static void list(long count) throws IOException {
        try (UndoCases cluster = new UndoCases(0, count)) {
            MongoCollection<BsonDocument> orders = cluster.router.collection("orders");
            orders.insertMany(Stream.generate(BsonDocument::new).limit(5).toList());
            orders.deleteMany(Filters.empty());
            for (int round = 1; round <= ROUNDS; round++) {
                long start = System.nanoTime();
                Process tool = new ProcessBuilder(cluster.command("--ns", "bench"))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
                try (BufferedReader output = tool.inputReader(StandardCharsets.UTF_8)) {
                    Check.that(
                            output.lines().anyMatch(line -> line.contains("delete bench.orders, 5 documents")),
                            "the mistake is listed");
                    double lineSeconds = SizeBench.secondsSince(start);
                    var _ = output.transferTo(Writer.nullWriter());
                    Check.that(tool.onExit().join().exitValue() == 0, "the list succeeds");
                    SizeBench.print(
                            "Round %d: after %d other writes, the mistake's line took %.1f s and the whole list %.1f s",
                            round, count, lineSeconds, SizeBench.secondsSince(start));
                }
            }
        }
    }

    private List<String> command(String... options) {
        List<String> command = Installation.THIS_BUILD
                .withMemory("640m")
                .command("undo", List.of("--uri", "mongodb://" + router.host));
        command.addAll(List.of(options));
        return command;
    }

    private void update(long number) {
        Check.that(
                events.updateOne(Events.key(number).append("tenant", tenantOf(number)), Updates.inc("views", 1))
                                .getModifiedCount()
                        == 1,
                "every event is updated");
    }

    /** Changes every document of a scope, and deletes a third. Returns a time before that. */
    private BsonTimestamp damage(Bson scope) {
        BsonTimestamp time = HistoryCase.now(router);
        events.updateMany(scope, Updates.set("views", -1));
        events.deleteMany(Filters.and(scope, Filters.lt("status", 200)));
        return time;
    }

    private void check(Bson scope, long count) {
        Check.that(
                events.countDocuments(Filters.and(scope, Filters.eq("views", 0))) == count, "every event is restored");
    }

    /** Returns the seconds that the tool took, with its start. */
    private double undo(BsonTimestamp time, String filter) throws IOException {
        Path directory = processes.directory().resolve("undo" + undos++);
        List<String> command =
                command("--ns", "bench.events", "--filter", filter, "--dir", directory.toString(), "--apply");
        command.addAll(List.of(
                "--time", Integer.toUnsignedString(time.getTime()) + ":" + Integer.toUnsignedString(time.getInc())));
        long start = System.nanoTime();
        Process tool = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Check.that(tool.onExit().join().exitValue() == 0, "the undo succeeds");
        return SizeBench.secondsSince(start);
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
