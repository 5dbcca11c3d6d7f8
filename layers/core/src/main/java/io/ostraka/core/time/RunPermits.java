package io.ostraka.core.time;

import io.ostraka.core.thread.RequestLocal;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Permits that threads hold only while they work. A thread lends its permit out during a wait. It takes the permit back
 * without queueing, even beyond the limit, because it may hold locks. Thread-safe.
 */
@NullMarked
public final class RunPermits extends Semaphore {
    private static final long serialVersionUID = 1;
    private static final RequestLocal<RunPermits> HELD = new RequestLocal<>();

    public RunPermits(int permits) {
        super(permits, true);
    }

    /** Binds a permit that the caller has acquired to its thread, until {@link #unbindAndRelease}. Returns that of an enclosing request. */
    public @Nullable RunPermits bind() {
        return HELD.swap(this);
    }

    public void unbindAndRelease(@Nullable RunPermits enclosing) {
        var _ = HELD.swap(enclosing);
        release();
    }

    /** Lends out the current thread's permit, if it has one. Pair it with {@link #endWait} in a finally block. */
    public static void beginWait() {
        RunPermits held = HELD.get();
        if (held != null) {
            held.release();
        }
    }

    public static void endWait() {
        RunPermits held = HELD.get();
        if (held != null) {
            held.reducePermits(1);
        }
    }
}
