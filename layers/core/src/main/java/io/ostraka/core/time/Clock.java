package io.ostraka.core.time;

import java.util.concurrent.CompletableFuture;

/** Where time comes from, and what waits go by. Passed in, so that a test can move it. */
public interface Clock {
    /** Milliseconds since 1970-01-01T00:00Z. May jump, forwards and backwards. */
    long wallMillis();

    /** Nanoseconds since an arbitrary moment. Never goes back; only differences mean something. */
    long nanos();

    /**
     * Waits until a future is done, well or not, at most so long. Leaves nothing behind on a future that outlives the wait.
     *
     * @param nanosAtMost {@link Long#MAX_VALUE} for as long as it takes
     * @return whether it is done
     */
    boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException;

    /** Steps back for so long, or a little longer: whoever else wants to run does meanwhile. */
    void pause(long nanos);

    /** The machine's own clocks. */
    Clock SYSTEM = new SystemClock();
}
