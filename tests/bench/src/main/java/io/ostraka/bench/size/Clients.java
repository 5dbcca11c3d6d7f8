package io.ostraka.bench.size;

import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.NullMarked;

/** Runs an operation from several threads, without pauses. A failed operation fails the benchmark. */
@NullMarked
final class Clients {
    record Result(double perSecond, double p99Millis, double maxMillis) {}

    private Clients() {}

    static Result run(int threads, int seconds, long seed, Consumer<SplittableRandom> operation) {
        Histogram latencies = new ConcurrentHistogram(3);
        long start = System.nanoTime();
        inParallel(threads, thread -> {
            SplittableRandom random = new SplittableRandom(seed * threads + thread);
            while (SizeBench.secondsSince(start) < seconds) {
                long before = System.nanoTime();
                operation.accept(random);
                latencies.recordValue(System.nanoTime() - before);
            }
        });
        return new Result(
                latencies.getTotalCount() / SizeBench.secondsSince(start),
                latencies.getValueAtPercentile(99) / 1e6,
                latencies.getMaxValue() / 1e6);
    }

    static void inParallel(int threads, IntConsumer work) {
        CompletableFuture.allOf(IntStream.range(0, threads)
                        .mapToObj(thread ->
                                CompletableFuture.runAsync(() -> work.accept(thread), Thread.ofPlatform()::start))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}
