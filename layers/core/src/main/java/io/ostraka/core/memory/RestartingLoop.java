package io.ostraka.core.memory;

import io.ostraka.core.time.Clock;
import org.jspecify.annotations.NullMarked;

/**
 * Restarts a background loop after an {@link OutOfMemoryError}, because the host of an embedded cluster can fill the heap
 * for a while. The thread's uncaught exception handler receives the error first, so a server process still exits.
 */
@NullMarked
public record RestartingLoop(Clock clock, Runnable loop) implements Runnable {
    private static final long RESTART_DELAY_NANOS = 100_000_000;

    @Override
    public void run() {
        OutOfMemoryError failure = null;
        while (true) {
            // Reporting and pausing can run out of memory too.
            try {
                if (failure != null) {
                    reportAndPause(failure);
                }
                loop.run();
                return;
            } catch (OutOfMemoryError e) {
                failure = e;
            }
        }
    }

    private void reportAndPause(OutOfMemoryError failure) {
        try {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        } finally {
            clock.pause(RESTART_DELAY_NANOS);
        }
    }
}
