package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes an operation that computes for long take turns with others like it, so that short requests and heartbeats always
 * find a free thread and core; see decision 47. If threads share an operation, their races only shift a turn.
 */
@NullMarked
final class TimeSlice {
    private static final long SLICE_NANOS = TurnQueue.TURN_NANOS;

    /** Steps between clock reads, which cost as much as a short step. */
    private static final int STEPS = 16;

    /** Cores and carrier threads belong to the JVM, so its servers share these. Initialized by the first long operation. */
    private static final class Shared {
        static final int CORES = Runtime.getRuntime().availableProcessors();
        static final int CARRIERS = Integer.getInteger("jdk.virtualThreadScheduler.parallelism", CORES);
        static final CpuSlots PLATFORM = new CpuSlots(CORES, 0, Clock.SYSTEM);

        /**
         * A server's own JVM has spare carriers. In another, one stays free, and the others are idle between turns. Otherwise no new
         * thread would run while the application blocks the free one, for example by reading a pipe.
         */
        static final CpuSlots VIRTUAL = CARRIERS > CORES
                ? PLATFORM
                : new CpuSlots(Math.max(1, CARRIERS - 1), CARRIERS == 1 ? 500_000 : 100_000, Clock.SYSTEM);

        static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

        private Shared() {}
    }

    /** Until when some workload is overloaded. At other times, a short operation need not look up its own. */
    private static volatile Deadline overload = new Deadline(Clock.SYSTEM, Clock.SYSTEM.nanos());

    private final Clock clock;
    private final long startNanos;
    private long sliceStart;
    private long lastRead;
    private int stride = STEPS;
    private int stepsLeft = STEPS;
    private boolean hasReadClock;
    private boolean holdsLocks;

    /** Null until the operation queues. */
    private TurnQueue.@Nullable Job job;

    // The platform thread whose CPU time is being measured, and that time at its latest slice.
    private long measuredThread;
    private long lastCpuNanos;

    TimeSlice(Clock clock, long startNanos) {
        this.clock = clock;
        this.startNanos = startNanos;
        sliceStart = startNanos;
        lastRead = startNanos;
    }

    /** Counts one step of work. If the slice is used up, it waits for the next turn and returns true. */
    boolean used(Operation operation, KillSignal kill) {
        if (--stepsLeft > 0) {
            return false;
        }
        long now = clock.nanos();
        long sinceRead = now - lastRead;
        int allowed = sinceRead > SLICE_NANOS / STEPS ? 1 : sinceRead > SLICE_NANOS / 100 ? STEPS : 4 * STEPS;
        // Slow steps alternate with fast ones, so one fast step must not allow many.
        stride = Math.min(allowed, 2 * stride);
        stepsLeft = stride;
        lastRead = now;
        boolean first = !hasReadClock;
        hasReadClock = true;
        if (first && isOverloaded(operation, now)) {
            // The first slices of a retry storm would use up the cores.
            awaitTurn(operation, kill);
        } else if (now - sliceStart > SLICE_NANOS) {
            endSlice(operation, kill);
        } else {
            return false;
        }
        sliceStart = clock.nanos();
        lastRead = sliceStart;
        return true;
    }

    private boolean isOverloaded(Operation operation, long now) {
        return now - overload.atNanos() < 0
                && clock.equals(Clock.SYSTEM)
                && slots().isOverloaded(Workload.of(operation));
    }

    private void endSlice(Operation operation, KillSignal kill) {
        boolean virtual = Thread.currentThread().isVirtual();
        if (!clock.equals(Clock.SYSTEM)) {
            if (virtual) {
                clock.pause(1_000); // A simulation schedules its threads itself.
            }
        } else if (virtual || isCpuBound()) {
            awaitTurn(operation, kill);
        } else {
            release();
        }
    }

    private void awaitTurn(Operation operation, KillSignal kill) {
        TurnQueue.Job own = job == null ? new TurnQueue.Job(Workload.of(operation), startNanos) : job;
        job = own;
        var _ = operation.waits().during(Waits.Kind.CORE, "", () -> {
            slots().awaitTurn(own, operation.deadline(), holdsLocks, kill);
            return true;
        });
        if (!Thread.currentThread().isVirtual()) {
            var _ = isCpuBound(); // Starts the measurement of this turn.
        }
    }

    /** Whether an operation of this workload has just missed its deadline or lost its client, after waiting for a core. */
    static boolean isAbandoning(Workload workload) {
        return Shared.PLATFORM.isOverloaded(workload) || Shared.VIRTUAL.isOverloaded(workload);
    }

    private static CpuSlots slots() {
        return Thread.currentThread().isVirtual() ? Shared.VIRTUAL : Shared.PLATFORM;
    }

    /** A thread that mostly waits for the disk or a shard would waste its slot. The first call only starts measuring. */
    private boolean isCpuBound() {
        long cpu = Shared.THREADS.getCurrentThreadCpuTime();
        boolean bound = measuredThread == Thread.currentThread().threadId() && cpu - lastCpuNanos > SLICE_NANOS / 4;
        measuredThread = Thread.currentThread().threadId();
        lastCpuNanos = cpu;
        return bound;
    }

    /** Sets whether the operation holds document locks, and returns the previous value. */
    boolean setHoldsLocks(boolean holds) {
        boolean previous = holdsLocks;
        holdsLocks = holds;
        return previous;
    }

    /** Passes the turn on before a wait. */
    void release() {
        if (job != null) {
            slots().release();
        }
    }

    /** Starts a new slice after a wait. */
    void restart() {
        sliceStart = clock.nanos();
        measuredThread = 0;
    }

    /** Passes the turn on at the end of an operation. */
    void end(Operation operation) {
        TurnQueue.Job own = job;
        if (own == null) {
            return;
        }
        boolean abandoned = operation.isAbandoned();
        if (abandoned) {
            overload = new Deadline(clock, clock.nanos() + TurnQueue.OVERLOAD_NANOS);
        }
        slots().ended(own, abandoned);
    }
}
