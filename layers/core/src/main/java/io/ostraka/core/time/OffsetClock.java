package io.ostraka.core.time;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** The system clock with an offset to its wall time, for tests with real threads. Waits take their real time. */
@NullMarked
public record OffsetClock(LongSupplier offsetMillis) implements Clock {
    @Override
    public long wallMillis() {
        return SYSTEM.wallMillis() + offsetMillis.getAsLong();
    }

    @Override
    public long nanos() {
        return SYSTEM.nanos();
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        return SYSTEM.await(future, nanosAtMost);
    }

    @Override
    public void pause(long nanos) {
        SYSTEM.pause(nanos);
    }
}
