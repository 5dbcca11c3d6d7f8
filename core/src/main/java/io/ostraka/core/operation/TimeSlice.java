package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;

/**
 * Makes CPU-bound virtual threads yield. They are not preempted, so a few heavy queries could otherwise occupy every
 * carrier. Races between threads only shift a yield slightly.
 */
final class TimeSlice {
    /** The time between yields. */
    private static final long NANOS = 5_000_000;

    /** Any pause moves the thread to the back of the queue. */
    private static final long PAUSE_NANOS = 1_000;

    /** Steps between clock reads, which cost as much as a short step. */
    private static final int STEPS = 16;

    private final Clock clock;
    private long since;
    private int left = STEPS;

    TimeSlice(Clock clock, long since) {
        this.clock = clock;
        this.since = since;
    }

    void used() {
        if (--left > 0) {
            return;
        }
        long used = clock.nanos() - since;
        left = !Thread.currentThread().isVirtual() ? STEPS * STEPS : used > 2 * NANOS ? 1 : STEPS;
        if (used > NANOS) {
            if (!Thread.currentThread().isVirtual()) {
                since = clock.nanos(); // The operating system preempts platform threads.
                return;
            }
            // Thread.yield() would resume this thread before newly submitted tasks.
            clock.pause(PAUSE_NANOS);
            since = clock.nanos();
        }
    }
}
