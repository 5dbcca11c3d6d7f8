package io.ostraka.node.view;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.LOCK_TIMEOUT;

import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.Progress;

/**
 * Looks at the catalog again and again until it is as an operation needs it: {@link #note} first, then look, then
 * {@link #await} the next change. So no change falls between, and a wait never ends without one. One operation, one
 * thread.
 */
public final class CatalogWatch {
    /** Within which a range that is being handed over has an owner again, all waits of the operation together. */
    private static final long LONGEST_NANOS = 60_000_000_000L;

    /** A rename blocks its collection on one shard while it waits for the transactions on another. */
    private static final long TRANSACTION_TIMEOUT_NANOS = 5_000_000_000L;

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
                    TRANSACTION_TIMEOUT_NANOS - (now - since),
                    () -> LOCK_TIMEOUT.because(
                            "Timed out waiting for the critical section of a migration or DDL operation. Retry the transaction."));
            return;
        }
        operation.await(
                progress.catalogChangeAfter(noted),
                LONGEST_NANOS - (now - since),
                () -> EXCEEDED_TIME_LIMIT.because(
                        "Timed out after %d seconds waiting for the critical section of a migration or DDL "
                                + "operation. Check the config servers and retry.",
                        LONGEST_NANOS / 1_000_000_000L));
    }
}
