package io.ostraka.core.time;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes the waits on the machine's clock cheap. Any other clock, such as a simulation's, keeps its exact behavior. */
@NullMarked
public final class Waiting {
    private static final long MAX_GRID_NANOS = TimeUnit.SECONDS.toNanos(1);

    private Waiting() {}

    /**
     * Returns how long periodic work waits for its next round. The rounds of all such work fall on common instants, so that a process
     * wakes once for them and not once for each. The result differs from the interval by at most half of it, and by at most half a
     * second.
     */
    public static long untilNextRound(Clock clock, long intervalNanos) {
        if (!clock.equals(Clock.SYSTEM)) {
            return intervalNanos;
        }
        long grid = Math.clamp(intervalNanos, 1, MAX_GRID_NANOS);
        long earliest = intervalNanos - grid / 2;
        return earliest + Math.floorMod(-(clock.nanos() + earliest), grid);
    }

    /**
     * Waits like {@link Clock#await}, for a future that the caller completes or discards afterwards, because a callback can stay on it.
     * It parks, since a timed {@code get} would build an exception with a stack trace for each timeout.
     */
    public static boolean awaitOwn(Clock clock, CompletableFuture<?> future, long nanosAtMost)
            throws InterruptedException {
        // A pool must be told when one of its few workers waits.
        if (!clock.equals(Clock.SYSTEM) || nanosAtMost == Long.MAX_VALUE || ForkJoinTask.inForkJoinPool()) {
            return clock.await(future, nanosAtMost);
        }
        long start = clock.nanos();
        Waker waker = new Waker();
        var _ = future.handle(waker);
        try {
            for (long left = nanosAtMost; left > 0 && !future.isDone(); left = nanosAtMost - (clock.nanos() - start)) {
                LockSupport.parkNanos(future, left);
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
        } finally {
            waker.thread = null;
        }
        return future.isDone();
    }

    private static final class Waker implements BiFunction<@Nullable Object, @Nullable Throwable, Boolean> {
        volatile @Nullable Thread thread = Thread.currentThread();

        @Override
        public Boolean apply(@Nullable Object result, @Nullable Throwable failure) {
            Thread waiting = thread;
            if (waiting != null) {
                LockSupport.unpark(waiting);
            }
            return true;
        }
    }
}
