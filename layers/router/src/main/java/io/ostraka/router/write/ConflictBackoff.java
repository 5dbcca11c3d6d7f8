package io.ostraka.router.write;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Paces the attempts of a single-document write that conflicts with concurrent writes. One thread. */
@NullMarked
public final class ConflictBackoff {
    /** Longer than the default lifetime of a transaction that may hold the document. */
    private static final long TIMEOUT_MILLIS = 90_000;

    private static final int MAX_PAUSE_MILLIS = 50;

    private final Ids random;
    private final Operation operation;
    private @Nullable Deadline deadline;
    private int conflicts;

    public ConflictBackoff(Ids random, Operation operation) {
        this.random = random;
        this.operation = operation;
    }

    /** Waits before the next attempt. Throws WriteConflict after the timeout. */
    public void pause() {
        if (deadline == null) {
            deadline = Deadline.in(operation.deadline().clock(), TIMEOUT_MILLIS);
        }
        if (deadline.hasPassed()) {
            throw ErrorCode.WRITE_CONFLICT.because(
                    "%s failed repeatedly because matching documents were modified concurrently. Retry the operation.",
                    operation.command());
        }
        operation.sleep(
                Duration.ofNanos((long) (random.fraction() * Math.min(conflicts++, MAX_PAUSE_MILLIS) * 1_000_000)));
    }

    void reset() {
        deadline = null;
        conflicts = 0;
    }
}
