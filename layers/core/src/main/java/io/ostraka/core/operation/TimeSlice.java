package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import org.jspecify.annotations.NullMarked;

/**
 * Makes an operation that computes for long take turns with others like it, so that short requests and heartbeats always
 * find a free thread and core; see decision 47. If threads share an operation, their races only shift a turn.
 */
@NullMarked
final class TimeSlice {
    private static final long SLICE_NANOS = 5_000_000;

    /** The operating system preempts a platform thread, so it may compute this long before it queues. */
    private static final long PLATFORM_GRACE_NANOS = 50_000_000;

    /** Steps between clock reads, which cost as much as a short step. */
    private static final int STEPS = 16;

    /** Cores and carrier threads belong to the JVM, so its servers share these. Initialized by the first long operation. */
    private static final class Shared {
        static final int CORES = Runtime.getRuntime().availableProcessors();
        static final int CARRIERS = Integer.getInteger("jdk.virtualThreadScheduler.parallelism", CORES);

        /** A virtual thread that overruns still holds its carrier, so its lease is long. */
        static final CpuSlots VIRTUAL =
                new CpuSlots(Math.clamp(CARRIERS - 1L, 1, CORES), 10_000_000_000L, Clock.SYSTEM);

        /** A platform thread looks runnable while it waits for a socket or the disk, so its lease is short. */
        static final CpuSlots PLATFORM = new CpuSlots(CORES, 4 * SLICE_NANOS, Clock.SYSTEM);

        /** A single carrier must be left idle between turns. */
        static final long GAP_NANOS = CARRIERS == 1 ? 500_000 : 0;

        static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

        private Shared() {}
    }

    private final Clock clock;
    private long sliceStart;
    private long lastRead;
    private int stepsLeft = STEPS;
    private boolean queued;

    // The platform thread whose CPU time is being measured, and that time at its first and latest slice.
    private long measuredThread;
    private long firstCpuNanos;
    private long lastCpuNanos;

    TimeSlice(Clock clock, long startNanos) {
        this.clock = clock;
        sliceStart = startNanos;
        lastRead = startNanos;
    }

    /** Counts one step of work, and waits for the next turn if the slice is used up. */
    void used() {
        if (--stepsLeft > 0) {
            return;
        }
        long now = clock.nanos();
        long sinceRead = now - lastRead;
        stepsLeft = sinceRead > SLICE_NANOS / STEPS ? 1 : sinceRead > SLICE_NANOS / 100 ? STEPS : 4 * STEPS;
        lastRead = now;
        if (now - sliceStart > SLICE_NANOS) {
            awaitTurn();
            sliceStart = clock.nanos();
            lastRead = sliceStart;
        }
    }

    private void awaitTurn() {
        boolean virtual = Thread.currentThread().isVirtual();
        if (!clock.equals(Clock.SYSTEM)) {
            if (virtual) {
                clock.pause(1_000); // A simulation schedules its threads itself.
            }
        } else if (virtual) {
            queued = true;
            Shared.VIRTUAL.awaitTurn(Shared.GAP_NANOS);
        } else if (isCpuBound()) {
            queued = true;
            Shared.PLATFORM.awaitTurn(0);
        } else {
            release();
        }
    }

    private boolean isCpuBound() {
        long cpu = Shared.THREADS.getCurrentThreadCpuTime();
        if (measuredThread != Thread.currentThread().threadId()) {
            measuredThread = Thread.currentThread().threadId();
            firstCpuNanos = cpu;
        }
        long inSlice = cpu - lastCpuNanos;
        lastCpuNanos = cpu;
        // A thread that mostly waits for the disk or a shard would waste its slot.
        return cpu - firstCpuNanos > PLATFORM_GRACE_NANOS && inSlice > SLICE_NANOS / 4;
    }

    /** Passes the turn on, before a wait or at the end of the operation. */
    void release() {
        if (queued) {
            (Thread.currentThread().isVirtual() ? Shared.VIRTUAL : Shared.PLATFORM).release();
        }
    }

    /** Starts a new slice after a wait. */
    void restart() {
        sliceStart = clock.nanos();
        measuredThread = 0;
    }
}
