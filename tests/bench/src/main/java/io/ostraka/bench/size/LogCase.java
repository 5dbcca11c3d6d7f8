package io.ostraka.bench.size;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Compares the disk space of MongoDB's own verbose log, and of {@link Events}, once both servers are idle. */
@NullMarked
final class LogCase {
    private static final int OPERATIONS = 20_000;
    private static final int EVENTS = 200_000;

    private LogCase() {}

    static void run(Path mongodb) throws IOException {
        try (Server ours = SizeBench.ostraka(0);
                Server theirs = SizeBench.emptyMongodb(mongodb)) {
            List<Server> both = List.of(ours, theirs);
            both.forEach(Server::initiate);
            try (Stream<String> lines = Files.lines(recordLog(theirs))) {
                both.forEach(server -> server.collection("log").createIndex(Indexes.ascending("t")));
                lines.filter(line -> line.startsWith("{") && line.endsWith("}"))
                        .map(BsonDocument::parse)
                        .gather(Gatherers.windowFixed(Events.BATCH))
                        .forEach(batch ->
                                both.forEach(server -> server.collection("log").insertMany(batch)));
            }
            compare(both, "log");
            for (Server server : both) {
                Events.createIndexes(server.collection("events"));
                Events.load(server.collection("events"), 0, EVENTS);
            }
            compare(both, "events");
        }
    }

    private static Path recordLog(Server mongodb) {
        mongodb.admin("{setParameter: 1, logLevel: 2}");
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < OPERATIONS; i++) {
            MongoCollection<BsonDocument> shop =
                    mongodb.collection("shop" + random.nextInt(3)).withWriteConcern(WriteConcern.W1);
            int key = random.nextInt(3_000);
            switch (random.nextInt(3)) {
                case 0 -> shop.find(Filters.gt("_id", key)).first();
                case 1 -> shop.countDocuments(Filters.in("_id", key, key + 1));
                default ->
                    shop.updateOne(
                            Filters.eq(key),
                            Updates.inc("total", random.nextDouble()),
                            new UpdateOptions().upsert(true));
            }
        }
        mongodb.admin("{setParameter: 1, logLevel: 0}");
        return Path.of(mongodb.directory + ".log");
    }

    private static void compare(List<Server> both, String name) {
        SizeBench.pause(4_000); // Ostraka merges its files after a pause in the writes.
        List<Document> stats = new ArrayList<>();
        for (Server server : both) {
            server.admin("{fsync: 1}");
            server.awaitIdle();
            stats.add(server.client.getDatabase("bench").runCommand(new Document("collStats", name)));
        }
        for (String figure : List.of("size", "storageSize", "totalSize")) {
            double ours = stats.getFirst().get(figure, Number.class).doubleValue();
            double theirs = stats.getLast().get(figure, Number.class).doubleValue();
            SizeBench.print(
                    "%s, %s: %.1f and %.1f MB, ratio %.2f", name, figure, ours / 1e6, theirs / 1e6, ours / theirs);
        }
    }
}
