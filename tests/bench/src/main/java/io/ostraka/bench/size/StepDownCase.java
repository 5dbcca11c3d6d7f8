package io.ostraka.bench.size;

import com.mongodb.MongoNodeIsRecoveringException;
import com.mongodb.MongoNotPrimaryException;
import com.mongodb.MongoWriteConcernException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Accumulators;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Sorts;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Measures the speed of a mixed load just after a step-down, as a share of its speed before. */
@NullMarked
final class StepDownCase {
    private static final int THREADS = 8;
    private static final int BEFORE_SECONDS = 20;
    private static final int AFTER_SECONDS = 25;

    /** Four times the cache of {@link #UNCACHED_GB}. */
    private static final int UNCACHED_EVENTS = 1_000_000;

    private static final String UNCACHED_GB = "0.25";

    private StepDownCase() {}

    static void run(Path mongodb, boolean uncached) throws IOException {
        for (Installation side : SizeBench.sides(mongodb)) {
            try (ProcessCluster cluster = new ProcessCluster(side)) {
                MongoClient client =
                        cluster.startUnsharded(3, "--wiredTigerCacheSizeGB", uncached ? UNCACHED_GB : "0.5");
                measure(side, client, cluster.members(), uncached);
            }
        }
    }

    private static void measure(Installation side, MongoClient client, List<Server> members, boolean uncached) {
        int warmSeconds = uncached ? 60 : 120;
        int count = uncached ? UNCACHED_EVENTS : 50_000;
        MongoCollection<BsonDocument> events = client.getDatabase("bench").getCollection("events", BsonDocument.class);
        Events.createIndexes(events);
        Events.load(events, 0, count);
        try (PageCacheEvictor _ = new PageCacheEvictor(uncached ? members.toArray(Server[]::new) : new Server[0])) {
            AtomicLongArray perSecond = new AtomicLongArray(warmSeconds + AFTER_SECONDS + 10);
            long start = System.nanoTime();
            CompletableFuture<?> stepDown = CompletableFuture.runAsync(
                    () -> members.stream()
                            .filter(Server::isPrimary)
                            .findFirst()
                            .orElseThrow()
                            .admin("{replSetStepDown: 60}"),
                    CompletableFuture.delayedExecutor(warmSeconds, TimeUnit.SECONDS));
            var _ = Clients.run(THREADS, warmSeconds + AFTER_SECONDS, 1, random -> {
                operate(events, random, (long) (count * Math.pow(random.nextDouble(), uncached ? 8 : 1)));
                perSecond.incrementAndGet(Math.min(perSecond.length() - 1, (int) SizeBench.secondsSince(start)));
            });
            stepDown.join();
            double before = mean(perSecond, warmSeconds - BEFORE_SECONDS, warmSeconds);
            SizeBench.print(
                    "%s: %.0f operations a second before the step-down; seconds 3 to 10 after it: %.2f of that; seconds 11 to 25: %.2f",
                    side.name(),
                    before,
                    mean(perSecond, warmSeconds + 2, warmSeconds + 10) / before,
                    mean(perSecond, warmSeconds + 10, warmSeconds + AFTER_SECONDS) / before);
        }
    }

    private static double mean(AtomicLongArray counts, int from, int to) {
        return IntStream.range(from, to).mapToLong(counts::get).average().orElseThrow();
    }

    private static void operate(MongoCollection<BsonDocument> events, SplittableRandom random, long number) {
        BsonDocument tenant = new BsonDocument("tenant", Events.key(number).get("tenant"));
        try {
            switch (random.nextInt(5)) {
                case 0 -> Events.find(events, number);
                case 1 ->
                    events.find(tenant).sort(Sorts.descending("_id")).limit(10).forEach(_ -> {});
                case 2 ->
                    events.aggregate(List.of(
                                    Aggregates.match(tenant),
                                    Aggregates.limit(10),
                                    Aggregates.group("$status", Accumulators.sum("views", "$views"))))
                            .forEach(_ -> {});
                case 3 -> events.countDocuments(tenant);
                default -> Events.update(events, number);
            }
        } catch (MongoNotPrimaryException
                | MongoNodeIsRecoveringException
                | MongoWriteConcernException duringStepDown) {
            SizeBench.pause(10);
        }
    }
}
