package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.LOCK_TIMEOUT;

import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.Leadership;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Where every write of a leader passes. An operator closes it ({@code fsync} with {@code lock}) so that nothing changes while
 * files are copied; who comes meanwhile waits. Safe for many threads.
 */
public final class WriteGate {
    /** Between two looks of one who waits at whether his leadership is over. */
    private static final long LOOKS_NANOS = 500_000_000;

    private long locks;
    private int inside;
    private volatile Optional<LockHolder> holder = Optional.empty();
    private CompletableFuture<Void> open = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> empty = CompletableFuture.completedFuture(null);

    /** Passes in, as soon as it is open. After the end of the leadership it is of no use to wait. */
    void enter(Leadership leadership, Operation operation) {
        while (true) {
            CompletableFuture<Void> opened;
            synchronized (this) {
                if (locks == 0 || leadership.isOver()) {
                    inside++;
                    return;
                }
                opened = open;
            }
            boolean unused =
                    operation.waits().forLock("fsync", () -> holder, () -> operation.waitFor(opened, LOOKS_NANOS));
        }
    }

    /** Passes out: the fate of the write is known. */
    synchronized void leave() {
        inside--;
        if (inside == 0) {
            empty.complete(null);
        }
    }

    /**
     * Closes it once more, and waits until nobody is inside.
     *
     * @return how often it is closed now
     * @throws io.ostraka.core.error.CommandException 24 LockTimeout if writes do not end in time; it is as before then
     */
    public long lock(Operation operation, long nanosAtMost) {
        long count;
        CompletableFuture<Void> emptied;
        synchronized (this) {
            count = ++locks;
            if (locks == 1) {
                open = new CompletableFuture<>();
                holder = Optional.of(new LockHolder(LockHolder.Kind.FSYNC, operation, Optional.empty()));
            }
            if (inside > 0 && empty.isDone()) {
                empty = new CompletableFuture<>();
            }
            emptied = inside > 0 ? empty.copy() : CompletableFuture.completedFuture(null);
        }
        boolean locked = false;
        try {
            Void unused = operation
                    .waits()
                    .forLock(
                            "fsync",
                            Optional::empty,
                            () -> operation.await(
                                    emptied,
                                    nanosAtMost,
                                    () -> LOCK_TIMEOUT.because(
                                            "Fsync lock timed out waiting for running writes. Retry the command.")));
            locked = true;
            return count;
        } finally {
            if (!locked) {
                long unused = unlock();
            }
        }
    }

    /**
     * Opens it once.
     *
     * @return how often it is closed still
     * @throws io.ostraka.core.error.CommandException 20 IllegalOperation if it is open
     */
    public synchronized long unlock() {
        if (locks == 0) {
            throw ILLEGAL_OPERATION.because("fsyncUnlock called when not locked");
        }
        locks--;
        if (locks == 0) {
            holder = Optional.empty();
            open.complete(null);
        }
        return locks;
    }

    /** How often it is closed. */
    public synchronized long locks() {
        return locks;
    }
}
