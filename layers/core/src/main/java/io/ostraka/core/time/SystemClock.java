package io.ostraka.core.time;

import io.ostraka.core.Allowed;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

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
}
