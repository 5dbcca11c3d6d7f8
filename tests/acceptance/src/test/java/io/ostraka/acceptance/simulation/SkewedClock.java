package io.ostraka.acceptance.simulation;

import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** The clock of one simulated process, whose wall time can be wrong. */
record SkewedClock(Scheduler scheduler, LongSupplier offsetMillis) implements Clock {
    @Override
    public long wallMillis() {
        return scheduler.wallMillis() + offsetMillis.getAsLong();
    }

    @Override
    public long nanos() {
        return scheduler.nanos();
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        return scheduler.await(future, nanosAtMost);
    }

    @Override
    public void pause(long nanos) {
        scheduler.pause(nanos);
    }
}
