package io.ostraka.sync.client;

import com.mongodb.MongoException;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs work in parallel, throttles it, retries it and stops it on request. Thread-safe. */
@NullMarked
public final class Workers {
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Longer than TCP takes to give up on a dead host, after which the write is retried. */
    private static final Duration SILENT_WRITE_TIMEOUT = Duration.ofMinutes(20);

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
    private volatile Duration silentWriteTimeout = SILENT_WRITE_TIMEOUT;
    private volatile @Nullable String failure;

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

    /** Returns threads whose requests the {@link RequestWatchdog} can interrupt. */
    public static ExecutorService newPool(int threads) {
        return Executors.newFixedThreadPool(
                threads, Thread.ofVirtual().name("sync-worker").factory());
    }

    /** Waits for a task, and throws its own exception. */
    public static <T> T join(CompletableFuture<T> task) {
        try {
            return task.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    public int threads() {
        return threads;
    }

    /** Runs urgent work, which fails if a write waits this long for a silent server. */
    public void withSilentWriteTimeout(Duration timeout, Runnable work) {
        silentWriteTimeout = timeout;
        try {
            work.run();
        } finally {
            silentWriteTimeout = SILENT_WRITE_TIMEOUT;
        }
    }

    Duration silentWriteTimeout() {
        return silentWriteTimeout;
    }

    /** Ends the run with an error at its next check. */
    void fail(String reason) {
        failure = reason;
    }

    public void checkRunning() {
        String reason = failure;
        if (reason != null) {
            throw new SyncException(reason);
        }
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
        try (ExecutorService pool = newPool(threads)) {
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
                checkRunning();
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
