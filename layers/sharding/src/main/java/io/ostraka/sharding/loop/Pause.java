package io.ostraka.sharding.loop;

import io.ostraka.core.time.Bell;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The pause between two rounds of a background task: it ends by itself, by being woken, or for good by closing. Being
 * woken during a round is not lost, the next pause ends at once. Safe for many threads; one awaits.
 */
public final class Pause implements AutoCloseable {
    private final Clock clock;
    private final Bell bell = new Bell();
    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile boolean closed;

    public Pause(Clock clock) {
        this.clock = clock;
    }

    /** Waits. @return whether there is a next round: false when closed or interrupted */
    public boolean await(Duration atMost) {
        try {
            boolean unused = bell.await(() -> closed || woken.getAndSet(false), clock, atMost.toNanos());
            return !closed;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Ends the pause, or the next one. */
    public void wake() {
        woken.set(true);
        bell.ring();
    }

    public boolean isClosed() {
        return closed;
    }

    /** There is no next round. */
    @Override
    public void close() {
        closed = true;
        bell.ring();
    }
}
