package io.ostraka.bench.size;

import com.mongodb.client.model.DeleteOneModel;
import com.mongodb.client.model.InsertOneModel;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.WriteModel;
import io.ostraka.bench.cluster.Server;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Sends the same writes to two members, of which one keeps their whole history, and compares space and speed. */
@NullMarked
final class HistoryCase {
    private static final int MAX_ROUND_SECONDS = 4;
    private static final int ROUNDS = 7;
    private static final int THREADS = 8;

    private HistoryCase() {}

    /** One write in ten deletes an event and inserts it again. The others change a counter. */
    static void run(int seconds, int rate, long events) throws IOException {
        try (Server keeping = SizeBench.member(
                        SizeBench.SMALLEST,
                        0,
                        "0.5",
                        "--setParameter",
                        "minSnapshotHistoryWindowInSeconds=" + Math.max(3_600, 2L * seconds + 600));
                Server plain = SizeBench.member(
                        SizeBench.SMALLEST, 1, "0.5", "--setParameter", "minSnapshotHistoryWindowInSeconds=5")) {
            List<Server> both = List.of(keeping, plain);
            for (Server server : both) {
                server.initiate();
                Events.createIndexes(server.collection("events"));
                Events.load(server.collection("events"), 0, events);
            }
            BsonTimestamp first = now(keeping);
            long start = System.nanoTime();
            for (int second = 0; second < seconds; second++) {
                int due = second;
                SizeBench.await(() -> SizeBench.secondsSince(start) >= due);
                both.forEach(server -> server.collection("events").bulkWrite(writes(due, rate, events)));
            }
            long bytes = keeping.rocksdb("historyBytes");
            long least = plain.rocksdb("historyBytes");
            SizeBench.print(
                    "%d s of history at %d writes a second take %.1f MB, %d bytes a write; 5 s take %.1f MB",
                    seconds, rate, bytes / 1e6, Math.max(0, bytes - least) / ((long) seconds * rate), least / 1e6);
            both.forEach(Server::awaitIdle);
            int roundSeconds = Math.min(seconds, MAX_ROUND_SECONDS);
            compare(
                    "Finds",
                    both,
                    roundSeconds,
                    server -> random -> Events.find(server.collection("events"), random.nextLong(events)));
            compare(
                    "Updates",
                    both,
                    roundSeconds,
                    server -> random -> Events.update(server.collection("events"), random.nextLong(events)));
            compare("Jobs", both, roundSeconds, server -> {
                JobQueue queue = new JobQueue(server.collection("jobs"));
                return _ -> queue.cycle();
            });
            // This scan comes last, because it would change the cache of only one member.
            SizeBench.print(
                    "A scan takes %.2f s at the oldest time, and %.2f s now",
                    scanSeconds(keeping, first), scanSeconds(keeping, now(keeping)));
        }
    }

    /** Groups the writes by kind, because the driver sends a command for each run of one kind. */
    private static List<WriteModel<BsonDocument>> writes(long seed, int count, long events) {
        long[] numbers = new SplittableRandom(seed).longs(count, 0, events).toArray();
        long[] replaced = Arrays.stream(numbers)
                .filter(number -> number % 10 == 0)
                .distinct()
                .toArray();
        List<WriteModel<BsonDocument>> writes = new ArrayList<>();
        Arrays.stream(replaced).forEach(number -> writes.add(new DeleteOneModel<>(Events.key(number))));
        Arrays.stream(replaced).forEach(number -> writes.add(new InsertOneModel<>(Events.event(number))));
        Arrays.stream(numbers)
                .filter(number -> number % 10 != 0)
                .forEach(number -> writes.add(new UpdateOneModel<>(Events.key(number), Updates.inc("views", 1))));
        return writes;
    }

    static BsonTimestamp now(Server server) {
        return server.client()
                .getDatabase("bench")
                .runCommand(new BsonDocument("snapshotCatalog", new BsonInt32(1)), BsonDocument.class)
                .getTimestamp("atClusterTime");
    }

    private static double scanSeconds(Server server, BsonTimestamp time) {
        BsonDocument find =
                BsonDocument.parse("{find: 'events', filter: {views: -1}, readConcern: {level: 'snapshot'}}");
        find.getDocument("readConcern").put("atClusterTime", time);
        long start = System.nanoTime();
        server.client().getDatabase("bench").runCommand(find);
        return SizeBench.secondsSince(start);
    }

    /** Runs a workload on both members in turn. The first round only warms them up, and the order alternates. */
    private static void compare(
            String name, List<Server> both, int seconds, Function<Server, Consumer<SplittableRandom>> workload) {
        List<Consumer<SplittableRandom>> operations =
                both.stream().map(workload).toList();
        double[][] rates = new double[2][ROUNDS];
        for (int round = -1; round < ROUNDS; round++) {
            for (int turn = 0; turn < 2; turn++) {
                int member = (round + turn) & 1;
                double rate = Clients.run(THREADS, seconds, round, operations.get(member))
                        .perSecond();
                if (round >= 0) {
                    rates[member][round] = rate;
                }
            }
        }
        double[] ratios = new double[ROUNDS];
        Arrays.setAll(ratios, round -> rates[0][round] / rates[1][round]);
        Arrays.sort(ratios);
        SizeBench.print(
                "%s a second: %.0f with that history, %.0f without; ratio %.2f (rounds from %.2f to %.2f)",
                name,
                SizeBench.median(rates[0]),
                SizeBench.median(rates[1]),
                SizeBench.median(ratios),
                ratios[0],
                ratios[ROUNDS - 1]);
    }
}
