package io.ostraka.server.cli;

import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.BsonMaxKey;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the same inserts and queries to a collection with a good shard key and to one with a bad key. */
@NullMarked
final class DemoWorkload implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final String DATABASE = "demo";
    private static final String GOOD = "events_by_device";
    private static final String BAD = "events_by_time";
    private static final int DEVICES = 5_000;
    private static final int PRELOADED = 900;
    private static final int INSERTS_PER_ROUND = 10;
    private static final int QUERIES_PER_ROUND = 2;
    private static final long ROUND_NANOS = 100_000_000;
    private static final long PRELOADED_MILLIS = 60_000;
    private static final int RETENTION_SECONDS = 3_600;

    private final LocalConnection connection;
    private final Clock clock;
    private final DemoTenants tenants;
    private final SplittableRandom random = new SplittableRandom(1);
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final CompletableFuture<Void> running;

    DemoWorkload(Dispatcher router, int shards, Clock clock) {
        this.clock = clock;
        connection = new LocalConnection(router, new Client(0, "demo", Optional.empty(), User.NOBODY, false));
        long first = clock.wallMillis() - PRELOADED_MILLIS;
        admin(new Document("enableSharding", DATABASE).append("primaryShard", "shard0"));
        create(GOOD, new Document("deviceId", "hashed"));
        create(BAD, new Document("createdAt", 1));
        for (int shard = 1; shard < shards; shard++) {
            admin(new Document("moveRange", DATABASE + "." + BAD)
                    .append(
                            "min",
                            new Document("createdAt", new BsonDateTime(first + shard * PRELOADED_MILLIS / shards)))
                    .append("max", new Document("createdAt", new BsonMaxKey()))
                    .append("toShard", "shard" + shard)
                    .append("waitForDelete", true));
        }
        insert(IntStream.range(0, PRELOADED)
                .mapToObj(i -> event(first + i * PRELOADED_MILLIS / PRELOADED))
                .toList());
        tenants = new DemoTenants(connection);
        running = Async.run("demo", this::run);
    }

    private void create(String collection, Document key) {
        admin(new Document("shardCollection", DATABASE + "." + collection).append("key", key));
        // These collections show the effect of the key alone.
        admin(new Document("configureCollectionBalancing", DATABASE + "." + collection).append("balanceByLoad", false));
        var _ = connection.run(
                DATABASE,
                new Document("createIndexes", collection)
                        .append(
                                "indexes",
                                List.of(
                                        new Document("name", "latest")
                                                .append("key", new Document("deviceId", 1).append("createdAt", -1)),
                                        new Document("name", "expiry")
                                                .append("key", new Document("createdAt", -1))
                                                .append("expireAfterSeconds", RETENTION_SECONDS))));
        admin(new Document("configureQueryAnalyzer", DATABASE + "." + collection)
                .append("mode", "full")
                .append("samplesPerSecond", 5));
    }

    private void admin(Document command) {
        var _ = connection.run("admin", command);
    }

    private Document event(long millis) {
        return new Document("deviceId", random.nextInt(DEVICES))
                .append("createdAt", new BsonDateTime(millis))
                .append("temperature", random.nextInt(15, 30));
    }

    private void insert(List<Document> events) {
        for (String collection : List.of(GOOD, BAD)) {
            var _ = connection.run(
                    DATABASE,
                    new Document("insert", collection)
                            .append("documents", events)
                            .append("ordered", false));
        }
    }

    private void run() {
        while (!stopped.isDone()) {
            long started = clock.nanos();
            try {
                round();
                tenants.round();
            } catch (CommandException error) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_483,
                        "A demo request failed: {reason}",
                        String.valueOf(error.getMessage()));
            }
            clock.pause(Math.max(0, ROUND_NANOS - (clock.nanos() - started)));
        }
    }

    private void round() {
        insert(IntStream.range(0, INSERTS_PER_ROUND)
                .mapToObj(i -> event(clock.wallMillis() + i))
                .toList());
        for (int i = 0; i < QUERIES_PER_ROUND; i++) {
            Document device = new Document("deviceId", random.nextInt(DEVICES));
            for (String collection : List.of(GOOD, BAD)) {
                var _ = connection.run(
                        DATABASE,
                        new Document("find", collection)
                                .append("filter", device)
                                .append("sort", new Document("createdAt", -1))
                                .append("limit", 1));
            }
        }
    }

    @Override
    public void close() {
        stopped.complete(null);
        running.join();
    }
}
