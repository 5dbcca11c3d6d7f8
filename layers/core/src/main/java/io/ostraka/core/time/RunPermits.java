package io.ostraka.core.time;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Permits that threads hold only while they work. A thread lends its permit out during a wait. It takes the permit back
 * without queueing, even beyond the limit, because it may hold locks. Thread-safe.
 */
@NullMarked
public final class RunPermits extends Semaphore {
    private static final long serialVersionUID = 1;
    private static final ScopedValue<RunPermits> HELD = ScopedValue.newInstance();

    public RunPermits(int permits) {
        super(permits, true);
    }

    /** Runs work under a permit that the caller has acquired, and then releases it. */
    public <T> T runAndRelease(Supplier<T> work) {
        try {
            return ScopedValue.where(HELD, this).call(work::get);
        } finally {
            release();
        }
    }

    /** Lends out the current thread's permit, if it has one. Pair it with {@link #endWait} in a finally block. */
    public static void beginWait() {
        if (HELD.isBound()) {
            HELD.get().release();
        }
    }

    public static void endWait() {
        if (HELD.isBound()) {
            HELD.get().reducePermits(1);
        }
    }
}
