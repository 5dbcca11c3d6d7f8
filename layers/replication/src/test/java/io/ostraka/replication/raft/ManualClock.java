package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;

/** A clock that advances only in {@link #pause}. */
final class ManualClock implements Clock {
    private long now;

    @Override
    public long wallMillis() {
        return now / 1_000_000;
    }

    @Override
    public long nanos() {
        return now;
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) {
        return future.isDone();
    }

    @Override
    public void pause(long nanos) {
        now += nanos;
    }
}
