package io.ostraka.bench.size;

import com.mongodb.MongoException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Accumulators;
import com.mongodb.client.model.Aggregates;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.ThreeHosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** One run of {@link HostsBench}: full load, the loss of a host under it, and the same loss at a fixed rate. */
@NullMarked
final class HostsRun {
    private static final int EVENTS = 20_000;
    private static final int THREADS = 16;
    private static final int WINDOW_SECONDS = 20;
    private static final int AFTER_KILL_SECONDS = 10;

    /** The fixed rate starts this long before the kill. */
    private static final int LEAD_SECONDS = 3;

    /** Twice MongoDB's election timeout. */
    private static final int FAILOVER_SECONDS = 20;

    private static final int RETRY_SECONDS = 120;

    /**
     * The first three are operations per second.
     *
     * @param pauseMillis the longest wait of a request, from the time at which it was due
     */
    record Result(double first, double last, double afterKill, long megabytes, double p99Millis, double pauseMillis) {}

    private final ThreeHosts hosts;
    private final MongoCollection<BsonDocument> events;
    private final AtomicLong nextEvent = new AtomicLong(EVENTS);

    HostsRun(ThreeHosts hosts) {
        this.hosts = hosts;
        events = hosts.client().getDatabase("bench").getCollection("events", BsonDocument.class);
    }

    /** Returns the length of the first and the last period of a run. */
    static int window(int seconds) {
        return Math.min(WINDOW_SECONDS, seconds / 2);
    }

    Result measure(int seconds) throws IOException {
        ProcessCluster.admin(hosts.client(), "{shardCollection: 'bench.events', key: {tenant: 'hashed'}}");
        Events.createIndexes(events);
        Events.load(events, 0, EVENTS);

        AtomicLongArray before = fullLoad(seconds, 1, () -> {});
        long megabytes = hosts.residentMegabytes();
        AtomicLongArray after = fullLoad(AFTER_KILL_SECONDS, 2, hosts::killHost);
        hosts.restartHost();
        double last = mean(before, seconds - window(seconds), seconds);
        double[] millis = failover(Math.max(1, last / 2));
        return new Result(
                mean(before, 0, window(seconds)),
                last,
                mean(after, 2, AFTER_KILL_SECONDS),
                megabytes,
                millis[millis.length * 99 / 100],
                millis[millis.length - 1]);
    }

    /** Returns the operations that finished in each second after {@code first} has run. */
    private AtomicLongArray fullLoad(int seconds, long seed, Runnable first) {
        AtomicLongArray counts = new AtomicLongArray(seconds + 1);
        first.run();
        long start = System.nanoTime();
        var _ = Clients.run(THREADS, seconds, seed, random -> {
            operateUntilDone(random.nextLong());
            counts.incrementAndGet(Math.min(seconds, (int) SizeBench.secondsSince(start)));
        });
        return counts;
    }

    private static double mean(AtomicLongArray counts, int from, int to) {
        return IntStream.range(from, to).mapToLong(counts::get).average().orElseThrow();
    }

    /** Sends requests on schedule, whether or not earlier ones have finished. Returns the sorted milliseconds of those after the kill. */
    private double[] failover(double perSecond) {
        List<CompletableFuture<Double>> requests = new ArrayList<>();
        long start = System.nanoTime();
        CompletableFuture<?> kill = CompletableFuture.runAsync(
                hosts::killHost, CompletableFuture.delayedExecutor(LEAD_SECONDS, TimeUnit.SECONDS));
        for (long number = 0; number < perSecond * (LEAD_SECONDS + FAILOVER_SECONDS); number++) {
            long seed = number;
            long due = start + (long) (number * 1e9 / perSecond);
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            requests.add(CompletableFuture.supplyAsync(
                    () -> {
                        operateUntilDone(seed);
                        return (System.nanoTime() - due) / 1e6;
                    },
                    Thread::startVirtualThread));
        }
        kill.join();
        return requests.stream()
                .mapToDouble(CompletableFuture::join)
                .skip((long) (perSecond * LEAD_SECONDS))
                .sorted()
                .toArray();
    }

    /** Repeats an operation that fails, as an application would. */
    private void operateUntilDone(long seed) {
        long start = System.nanoTime();
        while (true) {
            try {
                operate(new SplittableRandom(seed));
                return;
            } catch (MongoException e) {
                if (SizeBench.secondsSince(start) > RETRY_SECONDS) {
                    throw e;
                }
                SizeBench.pause(50);
            }
        }
    }

    /** Two fifths are finds, and a fifth each are aggregations, inserts and updates. */
    private void operate(SplittableRandom random) {
        long number = random.nextInt(EVENTS);
        switch (random.nextInt(5)) {
            case 0 -> events.insertOne(Events.event(nextEvent.getAndIncrement()));
            case 1 -> Events.update(events, number);
            case 2 ->
                events.aggregate(List.of(
                                Aggregates.match(new BsonDocument(
                                        "tenant", Events.key(number).get("tenant"))),
                                Aggregates.group("$status", Accumulators.sum("views", "$views"))))
                        .forEach(_ -> {});
            default -> Events.find(events, number);
        }
    }
}
