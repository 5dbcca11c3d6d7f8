package io.ostraka.sharding.mover;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Signal;
import io.ostraka.node.change.DocumentSum;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** What a donor knows of its recipient from what it asked for last. Safe for many threads. */
final class Pull {
    private final ReentrantLock lock = new ReentrantLock();
    private final Signal change = new Signal();
    private boolean caughtUp;
    private long heardNanos;
    private long blockedAt = -1;
    /** What the recipient holds once it has everything. */
    private DocumentSum drained;

    private CommandException failure;
    private CompletableFuture<Void> next = new CompletableFuture<>();

    private void locked(Runnable body) {
        CompletableFuture<Void> told;
        lock.lock();
        try {
            body.run();
            told = next;
            next = new CompletableFuture<>();
        } finally {
            lock.unlock();
        }
        change.signalAll();
        told.complete(null);
    }

    /**
     * For what requests for rows say themselves: the donor hears it, {@link #nextChange} does not, or a waiting request
     * would wake itself again and again.
     */
    private void toDonor(Runnable body) {
        lock.lock();
        try {
            body.run();
        } finally {
            lock.unlock();
        }
        change.signalAll();
    }

    /** The recipient was heard. */
    void heard(long nanos) {
        toDonor(() -> heardNanos = nanos);
    }

    /** Records whether the donor may enter the critical section. */
    void caughtUp(boolean is) {
        toDonor(() -> caughtUp = is);
    }

    /** Writers are blocked: the last row of the range is at or below this cluster time. */
    void blockAt(long time) {
        locked(() -> {
            blockedAt = time;
            drained = null;
        });
    }

    /** Writers go on. */
    void unblock() {
        locked(() -> {
            blockedAt = -1;
            drained = null;
            caughtUp = false;
        });
    }

    /** The recipient has everything up to the block. */
    void drained(DocumentSum all) {
        locked(() -> drained = all);
    }

    /** The recipient cannot go on. */
    void failed(CommandException why) {
        locked(() -> failure = why);
    }

    void changed() {
        locked(() -> {});
    }

    boolean isCaughtUp() {
        lock.lock();
        try {
            return caughtUp;
        } finally {
            lock.unlock();
        }
    }

    long heardNanos() {
        lock.lock();
        try {
            return heardNanos;
        } finally {
            lock.unlock();
        }
    }

    /** The cluster time writers were blocked at, or -1. */
    long blockedAt() {
        lock.lock();
        try {
            return blockedAt;
        } finally {
            lock.unlock();
        }
    }

    Optional<DocumentSum> drained() {
        lock.lock();
        try {
            return Optional.ofNullable(drained);
        } finally {
            lock.unlock();
        }
    }

    Optional<CommandException> failure() {
        lock.lock();
        try {
            return Optional.ofNullable(failure);
        } finally {
            lock.unlock();
        }
    }

    /** Completed with the next change that the donor makes after this call. Ask first, then look, then wait. */
    CompletableFuture<Void> nextChange() {
        lock.lock();
        try {
            return next.copy();
        } finally {
            lock.unlock();
        }
    }

    /** Waits until something holds, at most so long. */
    void await(BooleanSupplier holds, Clock clock, long millis) {
        try {
            boolean unused = change.await(holds, clock, TimeUnit.MILLISECONDS.toNanos(millis));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
