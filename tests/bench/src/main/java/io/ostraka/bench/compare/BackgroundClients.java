package io.ostraka.bench.compare;

import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A reader and a writer of random orders, which pause 2 ms after each request and leave the orders unchanged. */
@NullMarked
final class BackgroundClients {
    private static final long PAUSE_NANOS = 2_000_000;

    /** The duration of a job, and the clients' p99 during it. */
    record Result(long nanos, double readMillis, double writeMillis) {}

    private final AtomicBoolean stopped = new AtomicBoolean();
    private final int size;

    private BackgroundClients(int size) {
        this.size = size;
    }

    static Result during(Deployment on, int size, Runnable job) {
        BackgroundClients clients = new BackgroundClients(size);
        CompletableFuture<Double> reads = clients.start(
                1,
                List.of(filter ->
                        Comparison.checkEqual("find", on.orders().find(filter).first() != null, true)));
        CompletableFuture<Double> writes = clients.start(
                2,
                List.of(
                        filter -> on.orders().updateOne(filter, Document.parse("{$set: {flag: 1}}")),
                        filter -> on.orders().updateOne(filter, Document.parse("{$unset: {flag: 1}}"))));
        long start = System.nanoTime();
        try {
            job.run();
        } finally {
            clients.stopped.set(true);
        }
        return new Result(System.nanoTime() - start, reads.join(), writes.join());
    }

    /** Sends the requests in turn for each order, and returns their p99 in milliseconds. */
    private CompletableFuture<Double> start(long seed, List<Consumer<Document>> requests) {
        return CompletableFuture.supplyAsync(
                () -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Histogram latencies = new Histogram(3);
                    while (!stopped.get()) {
                        Document filter = new Document("_id", random.nextInt(size));
                        for (Consumer<Document> request : requests) {
                            long start = System.nanoTime();
                            request.accept(filter);
                            latencies.recordValue(System.nanoTime() - start);
                            LockSupport.parkNanos(PAUSE_NANOS);
                        }
                    }
                    return latencies.getValueAtPercentile(99) / 1e6;
                },
                task -> Thread.ofPlatform().start(task));
    }
}
