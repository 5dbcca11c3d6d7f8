package io.ostraka.console;

import io.ostraka.core.error.ErrorCode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Limits how many HTTP tasks run at once, so that they cannot take the database's CPU time. Thread-safe. */
@NullMarked
final class RequestLimit {
    private static final long QUEUE_TIMEOUT_SECONDS = 10;

    private record SourceQueue(RequestLimit turn, int tasks) {}

    private final Semaphore permits;
    private final Map<Object, SourceQueue> sources = new ConcurrentHashMap<>();

    RequestLimit(int concurrent) {
        permits = new Semaphore(concurrent, true);
    }

    /** Runs the tasks of equal sources one at a time, so that one source's backlog does not delay the others. */
    <T> T runInTurn(Object source, Supplier<T> task) {
        SourceQueue queue = sources.merge(
                source,
                new SourceQueue(new RequestLimit(1), 1),
                (known, _) -> new SourceQueue(known.turn(), known.tasks() + 1));
        try {
            return queue.turn().run(() -> run(task));
        } finally {
            sources.computeIfPresent(
                    source, (_, known) -> known.tasks() == 1 ? null : new SourceQueue(known.turn(), known.tasks() - 1));
        }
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
