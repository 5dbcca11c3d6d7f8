package io.ostraka.core.time;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The clock of unit tests. It starts at the epoch, and advances only when a test or a wait advances it. It is here, and not in
 * the test support module, because that module cannot depend on this one. Thread-safe.
 */
@NullMarked
public class ManualClock implements Clock {
    private final AtomicLong now = new AtomicLong();

    public final void advance(Duration time) {
        now.addAndGet(time.toNanos());
    }

    @Override
    public long wallMillis() {
        return now.get() / 1_000_000;
    }

    @Override
    public long nanos() {
        return now.get();
    }

    /** Returns at once. If the future is not done, the whole timeout has passed. */
    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        if (!future.isDone()) {
            pause(nanosAtMost);
        }
        return future.isDone();
    }

    @Override
    public void pause(long nanos) {
        now.addAndGet(nanos);
    }
}
