package io.ostraka.console;

import io.ostraka.core.error.ErrorCode;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Limits how many HTTP tasks run at once, so that they cannot take the database's CPU time. Thread-safe. */
@NullMarked
final class RequestLimit {
    private static final long QUEUE_TIMEOUT_SECONDS = 10;

    private final Semaphore permits;

    RequestLimit(int concurrent) {
        permits = new Semaphore(concurrent, true);
    }

    <T> T run(Supplier<T> task) {
        try {
            if (!permits.tryAcquire(QUEUE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because("Too many HTTP requests are running. Retry later.");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.because("The server is shutting down.");
        }
        try {
            return task.get();
        } finally {
            permits.release();
        }
    }
}
