package io.ostraka.sync.client;

import com.mongodb.MongoException;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Runs work in parallel, throttles it, retries it and stops it on request. Thread-safe. */
@NullMarked
public final class Workers {
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Ends a run that was asked to stop. */
    public static final class StoppedException extends SyncException {
        StoppedException() {
            super("Stopped. Repeat the command to resume.");
        }
    }

    private final int threads;
    private final double bytesPerSecond;
    private final CompletableFuture<?> stop;
    private final Output output;
    private final AtomicLong throttledUntil = new AtomicLong(Clock.SYSTEM.nanos());
    private final AtomicLong progress = new AtomicLong();

    public Workers(int threads, double bytesPerSecond, CompletableFuture<?> stop, Output output) {
        this.threads = threads;
        this.bytesPerSecond = bytesPerSecond;
        this.stop = stop;
        this.output = output;
    }

    /** Returns whether the future completed in time. */
    public static boolean await(CompletableFuture<?> future, Duration timeout) {
        try {
            return Clock.SYSTEM.await(future, timeout.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SyncException("Interrupted", e);
        }
    }

    public void checkRunning() {
        if (stop.isDone()) {
            throw new StoppedException();
        }
    }

    public void pause(Duration duration) {
        await(stop, duration);
        checkRunning();
    }

    /** Waits until the rate limit allows these bytes. */
    public void throttle(long bytes) {
        checkRunning();
        if (Double.isFinite(bytesPerSecond)) {
            long now = Clock.SYSTEM.nanos();
            long cost = (long) (1e9 * bytes / bytesPerSecond);
            pause(Duration.ofNanos(throttledUntil.updateAndGet(until -> Math.max(until, now) + cost) - now));
        }
    }

    /** Starts no task after a failure, and throws that failure when the running ones have ended. */
    public <T> void forEach(Collection<T> items, Consumer<T> task) {
        Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            items.forEach(item -> pool.execute(() -> {
                try {
                    if (failures.isEmpty()) {
                        checkRunning();
                        task.accept(item);
                    }
                } catch (RuntimeException e) {
                    failures.add(e);
                } catch (Error e) {
                    failures.add(new SyncException("A worker failed: " + e, e));
                }
            }));
        }
        if (!failures.isEmpty()) {
            throw failures.remove();
        }
    }

    /** Reports stored progress, which restarts the timeout of {@link #retry}. */
    public void progressed() {
        progress.incrementAndGet();
    }

    /** Repeats idempotent work after transient errors, until it has made no progress for ten minutes. */
    public <T> T retry(Supplier<T> work) {
        long seen = -1;
        long since = 0;
        while (true) {
            try {
                return work.get();
            } catch (MongoException e) {
                if (seen != progress.get()) {
                    seen = progress.get();
                    since = Clock.SYSTEM.nanos();
                }
                if (!Failures.isTransient(e) || Clock.SYSTEM.nanos() - since > RETRY_TIMEOUT.toNanos()) {
                    throw e;
                }
                output.warn("Retrying: " + Failures.describe(e));
                pause(RETRY_INTERVAL);
            }
        }
    }

    public void retryStep(Runnable work) {
        var _ = retry(() -> {
            work.run();
            return true;
        });
    }
}
