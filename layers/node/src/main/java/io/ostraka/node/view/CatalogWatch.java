package io.ostraka.node.view;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.LOCK_TIMEOUT;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.apply.Progress;

/**
 * Looks at the catalog again and again until it is as an operation needs it: {@link #note} first, then look, then
 * {@link #await} the next change. So no change falls between, and a wait never ends without one. One operation, one
 * thread.
 */
public final class CatalogWatch {

    private final Progress progress;
    private final Operation operation;
    private final Runnable begins;
    private long noted;
    private long since;
    private boolean hasWaited;

    CatalogWatch(Progress progress, Operation operation, Runnable begins) {
        this.progress = progress;
        this.operation = operation;
        this.begins = begins;
    }

    /** Whatever changes from now on ends the next wait. */
    public void note() {
        noted = progress.catalogChanges();
    }

    /**
     * Waits for a change since {@link #note}.
     *
     * @throws io.ostraka.core.error.CommandException what ended the operation; 262 ExceededTimeLimit after a minute,
     *     or LockTimeout after 5 seconds in a transaction
     */
    public void await() {
        long now = operation.deadline().clock().nanos();
        if (!hasWaited) {
            hasWaited = true;
            since = now;
            begins.run();
        }
        if (operation.isInTransaction()) {
            operation.await(
                    progress.catalogChangeAfter(noted),
                    Timeouts.TRANSACTION_LOCK.nanos() - (now - since),
                    () -> LOCK_TIMEOUT.because(
                            "Timed out waiting for the critical section of a migration or DDL operation. Retry the transaction."));
            return;
        }
        operation.await(
                progress.catalogChangeAfter(noted),
                Timeouts.PLACEMENT.nanos() - (now - since),
                () -> EXCEEDED_TIME_LIMIT.because(
                        "Timed out after %d seconds waiting for the critical section of a migration or DDL "
                                + "operation. Check the config servers and retry.",
                        Timeouts.PLACEMENT.seconds()));
    }
}
