package io.ostraka.core.time;

import io.ostraka.core.Allowed;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;

@Allowed("the one place that reads the machine's clocks")
final class SystemClock implements Clock {
    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public long nanos() {
        return System.nanoTime();
    }

    /** Parks, however short the time is: a wait for a future that is over by the time it would begin lets nobody run. */
    @Override
    public void pause(long nanos) {
        LockSupport.parkNanos(nanos);
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        try {
            if (nanosAtMost == Long.MAX_VALUE) {
                Object unused = future.get(); // a timer for each wait would cost more than the wait
            } else {
                Object unused = future.get(nanosAtMost, TimeUnit.NANOSECONDS);
            }
            return true;
        } catch (TimeoutException over) {
            return future.isDone();
        } catch (ExecutionException | CancellationException failed) {
            return true;
        }
    }

    /** Parks until the future wakes it. A timed {@code get} would build an exception with a stack trace for each timeout. */
    @Override
    public boolean awaitOwn(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        // A pool must be told when one of its few workers waits.
        if (nanosAtMost == Long.MAX_VALUE || ForkJoinTask.inForkJoinPool()) {
            return await(future, nanosAtMost);
        }
        long start = nanos();
        Waker waker = new Waker();
        var _ = future.handle(waker);
        try {
            for (long left = nanosAtMost; left > 0 && !future.isDone(); left = nanosAtMost - (nanos() - start)) {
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

    private static final class Waker implements BiFunction<Object, Throwable, Object> {
        volatile Thread thread = Thread.currentThread();

        @Override
        public Object apply(Object result, Throwable failure) {
            LockSupport.unpark(thread);
            return null;
        }
    }

    @Override
    public long untilNextRound(long intervalNanos) {
        long grid = Math.clamp(intervalNanos, 1, TimeUnit.SECONDS.toNanos(1));
        long earliest = intervalNanos - grid / 2;
        return earliest + Math.floorMod(-(nanos() + earliest), grid);
    }
}
