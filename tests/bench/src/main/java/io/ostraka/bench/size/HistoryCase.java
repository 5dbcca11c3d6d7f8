package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.DeleteOneModel;
import com.mongodb.client.model.InsertOneModel;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.WriteModel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Sends the same writes to two members, of which one keeps their whole history, and compares space and speed. */
@NullMarked
final class HistoryCase {
    private static final int MAX_ROUND_SECONDS = 10;
    private static final int ROUNDS = 3;

    private HistoryCase() {}

    /** One write in ten deletes an event and inserts it again. The others change a counter. */
    static void run(int seconds, int rate, long events) throws IOException {
        try (Server keeping = SizeBench.ostraka(
                        0, "--setParameter", "minSnapshotHistoryWindowInSeconds=" + (2L * seconds + 600));
                Server plain = SizeBench.ostraka(1, "--setParameter", "minSnapshotHistoryWindowInSeconds=5")) {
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
            SizeBench.print(
                    "A scan takes %.2f s at the oldest time, and %.2f s now",
                    scanSeconds(keeping, first), scanSeconds(keeping, now(keeping)));
            int roundSeconds = Math.min(seconds, MAX_ROUND_SECONDS);
            compare("Finds", both, roundSeconds, events, Events::find);
            compare("Updates", both, roundSeconds, events, Events::update);
        }
    }

    private static List<WriteModel<BsonDocument>> writes(long seed, int count, long events) {
        List<WriteModel<BsonDocument>> writes = new ArrayList<>();
        new SplittableRandom(seed).longs(count, 0, events).forEach(number -> {
            if (number % 10 == 0) {
                writes.add(new DeleteOneModel<>(Events.key(number)));
                writes.add(new InsertOneModel<>(Events.event(number)));
            } else {
                writes.add(new UpdateOneModel<>(Events.key(number), Updates.inc("views", 1)));
            }
        });
        return writes;
    }

    static BsonTimestamp now(Server server) {
        return server.client
                .getDatabase("bench")
                .runCommand(new BsonDocument("snapshotCatalog", new BsonInt32(1)), BsonDocument.class)
                .getTimestamp("atClusterTime");
    }

    private static double scanSeconds(Server server, BsonTimestamp time) {
        BsonDocument find =
                BsonDocument.parse("{find: 'events', filter: {views: -1}, readConcern: {level: 'snapshot'}}");
        find.getDocument("readConcern").put("atClusterTime", time);
        long start = System.nanoTime();
        server.client.getDatabase("bench").runCommand(find);
        return SizeBench.secondsSince(start);
    }

    private static void compare(
            String name,
            List<Server> both,
            int seconds,
            long events,
            ObjLongConsumer<MongoCollection<BsonDocument>> operation) {
        double[][] rates = new double[2][ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < 2; i++) {
                MongoCollection<BsonDocument> collection = both.get(i).collection("events");
                rates[i][round] = Clients.run(
                                8, seconds, round, random -> operation.accept(collection, random.nextLong(events)))
                        .perSecond();
            }
        }
        SizeBench.print(
                "%s a second: %.0f with that history, %.0f without",
                name, SizeBench.median(rates[0]), SizeBench.median(rates[1]));
    }
}
