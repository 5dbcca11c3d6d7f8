package io.ostraka.node.collection;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.write.PrimaryState;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the step that finishes or rolls back an interrupted DDL operation, independently of its caller. */
@NullMarked
public final class Cleanup {
    private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);

    /** An attempt that waits for an exclusive lock blocks other writers, so it is short. */
    private static final long ATTEMPT_MILLIS = 2_000;

    private static final long RETRY_NANOS = 1_000_000_000;

    private Cleanup() {}

    /**
     * Tries an idempotent step once. If an open transaction or {@code fsyncLock} delays it, it is retried in the background
     * until it succeeds or the term ends.
     */
    public static void run(Clock clock, PrimaryState primary, Consumer<Operation> step) {
        if (!attempt(clock, primary, step)) {
            Async.start("ddl-cleanup", () -> {
                do {
                    clock.pause(RETRY_NANOS);
                } while (!attempt(clock, primary, step));
            });
        }
    }

    private static boolean attempt(Clock clock, PrimaryState primary, Consumer<Operation> step) {
        try {
            if (!primary.leadership().isOver()) {
                step.accept(Operation.ofProcess("cleanup", "admin", Deadline.in(clock, ATTEMPT_MILLIS)));
            }
            return true;
        } catch (CommandException e) {
            LOG.debug("The cleanup of a DDL operation will be retried: {}", e.getMessage());
            return false;
        }
    }
}
