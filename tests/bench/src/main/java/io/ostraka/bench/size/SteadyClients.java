package io.ostraka.bench.size;

import io.ostraka.core.time.Clock;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.NullMarked;

/** Starts 150 operations a second. Latency counts from the scheduled start, so a stall delays every operation that was due. */
@NullMarked
final class SteadyClients implements AutoCloseable {
    private static final long INTERVAL_NANOS = 1_000_000_000 / 150;
    private static final int THREADS = 16;

    private final Recorder latencies = new Recorder(3);
    private final CompletableFuture<?> task;
    private volatile boolean closed;

    SteadyClients(long seed, Consumer<SplittableRandom> operation) {
        AtomicLong next = new AtomicLong(System.nanoTime());
        task = CompletableFuture.runAsync(
                () -> Clients.inParallel(THREADS, thread -> {
                    SplittableRandom random = new SplittableRandom(seed * THREADS + thread);
                    while (!closed) {
                        long due = next.addAndGet(INTERVAL_NANOS);
                        Clock.SYSTEM.pause(Math.max(0, due - System.nanoTime()));
                        operation.accept(random);
                        latencies.recordValue(Math.max(0, System.nanoTime() - due));
                    }
                }),
                Thread.ofPlatform()::start);
    }

    record Latencies(double p50Millis, double p99Millis, double maxMillis) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT, "clients' p50 %.1f ms, p99 %.1f ms, max %.0f ms", p50Millis, p99Millis, maxMillis);
        }
    }

    /** Returns the latencies since the last call. */
    Latencies takeLatencies() {
        Histogram taken = latencies.getIntervalHistogram();
        return new Latencies(
                taken.getValueAtPercentile(50) / 1e6, taken.getValueAtPercentile(99) / 1e6, taken.getMaxValue() / 1e6);
    }

    @Override
    public void close() {
        closed = true;
        task.join();
    }
}
