package io.ostraka.node.lock;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One collection's lock: shared by its writers, and exclusive for DDL. Waiters are served in order, with two exceptions while a DDL operation has to wait for transactions anyway. Plain writes pass it. New transactions pass it between its attempts.
 * Thread-safe.
 */
@NullMarked
final class SharedLock {
    /** How long the first attempt of a DDL operation keeps new transactions out. */
    static final long FIRST_ATTEMPT_NANOS = 100_000_000;

    private static final String LABEL = "collection";

    enum Mode {
        /** A write outside a transaction, which holds the lock for one commit. */
        WRITE,
        TRANSACTION,
        /** Keeps transactions out, but not plain writes. DDL holds it while it waits for its other collections. */
        NO_TRANSACTIONS,
        EXCLUSIVE;

        boolean isDdl() {
            return this == NO_TRANSACTIONS || this == EXCLUSIVE;
        }
    }

    /** The transactions that held the lock at one time, until they have ended. */
    private record Holders(Set<LockSet> remaining, CompletableFuture<Void> ended) {}

    private static final class Waiter {
        final Mode mode;
        final LockSet set;
        final CompletableFuture<Void> granted = new CompletableFuture<>();

        /** The transactions that outlasted this waiter's last attempt. */
        @Nullable
        Holders awaited;

        Waiter(Mode mode, LockSet set) {
            this.mode = mode;
            this.set = set;
        }

        boolean isBetweenAttempts() {
            return awaited != null && !awaited.remaining().isEmpty();
        }
    }

    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private final Set<LockSet> transactions = new HashSet<>();
    private final List<Holders> watched = new ArrayList<>();
    private final Set<LockSet> writes = new HashSet<>();
    private final Set<LockSet> exclusions = new HashSet<>();
    private @Nullable LockSet exclusive;
    private boolean retired;

    synchronized boolean tryAcquire(Mode mode, LockSet set) {
        boolean free = !retired && waiters.isEmpty() && isFree(mode);
        if (free) {
            take(mode, set);
        }
        return free;
    }

    /**
     * Waits for the lock, or throws LockTimeout. Returns false at once if it was retired, so that another lock has its name.
     *
     * @param over completed when the leadership ends
     */
    boolean acquire(Mode mode, LockSet set, CompletableFuture<Void> over, Operation operation, long timeoutNanos) {
        if (tryAcquire(mode, set)) {
            return true;
        }
        Waiter waiter = new Waiter(mode, set);
        synchronized (this) {
            if (retired) {
                return false;
            }
            waiters.add(waiter);
            grant();
        }
        boolean granted = false;
        try {
            CompletableFuture<Object> done = CompletableFuture.anyOf(waiter.granted, over);
            var _ = operation
                    .waits()
                    .forLock(
                            LABEL,
                            () -> oldest(blockers(waiter)),
                            () -> mode.isDdl() && isPatient(operation, timeoutNanos)
                                    ? awaitInAttempts(waiter, done, operation)
                                    : operation.await(done, timeoutNanos, () -> timeout(timeoutNanos)));
            granted = waiter.granted.isDone();
            if (!granted) {
                throw LockTables.over();
            }
            return true;
        } finally {
            if (!granted) {
                withdraw(waiter);
                // This removes the callback from the leadership's future.
                waiter.granted.complete(null);
            }
        }
    }

    /** Returns the sets that keep a waiter out. */
    private synchronized List<LockSet> blockers(Waiter waiter) {
        if (!waiters.contains(waiter)) {
            return List.of();
        }
        if (exclusive != null) {
            return List.of(exclusive);
        }
        if (waiter.mode.isDdl()) {
            return List.copyOf(transactions.isEmpty() ? writes : transactions);
        }
        return waiter.mode == Mode.TRANSACTION && !exclusions.isEmpty()
                ? List.copyOf(exclusions)
                : waiters.stream()
                        .filter(other -> other.mode.isDdl())
                        .limit(1)
                        .map(other -> other.set)
                        .toList();
    }

    private synchronized List<LockSet> transactions() {
        return List.copyOf(transactions);
    }

    private static Optional<LockHolder> oldest(List<LockSet> sets) {
        return sets.stream().flatMap(set -> set.holder().stream()).max(Comparator.comparingLong(LockHolder::ageNanos));
    }

    /** A waiter with a time limit keeps transactions out from the start, because it may have no time for a second attempt. */
    static boolean isPatient(Operation operation, long timeoutNanos) {
        return Math.min(timeoutNanos, operation.deadline().nanosLeft()) >= Timeouts.LOCK.nanos();
    }

    private static CommandException timeout(long nanos) {
        return nanos >= Timeouts.LOCK.nanos()
                ? LockTables.tooLong()
                : ErrorCode.LOCK_TIMEOUT.because(
                        "Unable to acquire the collection lock within %d ms: a DDL operation holds it",
                        nanos / 1_000_000);
    }

    /** After a failed attempt, waits for the transactions that outlasted it. The next attempt is twice as long as they took. */
    private Object awaitInAttempts(Waiter waiter, CompletableFuture<Object> done, Operation operation) {
        Clock clock = operation.deadline().clock();
        long left = Timeouts.LOCK.nanos();
        for (long attempt = FIRST_ATTEMPT_NANOS; !operation.waitFor(done, Math.min(attempt, left)); ) {
            left -= attempt;
            if (left <= 0) {
                throw LockTables.tooLong();
            }
            long start = clock.nanos();
            awaitEnd(pause(waiter), done, operation);
            attempt = 2 * (attempt + clock.nanos() - start);
        }
        return done.join();
    }

    private synchronized Holders pause(Waiter waiter) {
        Holders holders = watchTransactions();
        waiter.awaited = holders;
        grant();
        return holders;
    }

    /** Waits until the transactions that now hold the lock have ended. It delays nobody else. */
    void awaitTransactions(CompletableFuture<Void> over, Operation operation) {
        var _ = operation.waits().forLock(LABEL, () -> oldest(transactions()), () -> {
            awaitEnd(watchTransactions(), over, operation);
            return true;
        });
    }

    private synchronized Holders watchTransactions() {
        Holders holders = new Holders(new HashSet<>(transactions), new CompletableFuture<>());
        if (transactions.isEmpty()) {
            holders.ended().complete(null);
        }
        watched.add(holders);
        return holders;
    }

    private void awaitEnd(Holders holders, CompletableFuture<?> unless, Operation operation) {
        try {
            var _ = operation.await(
                    CompletableFuture.anyOf(holders.ended(), unless), Timeouts.LOCK.nanos(), LockTables::tooLong);
        } finally {
            synchronized (this) {
                watched.remove(holders);
            }
            holders.ended().complete(null);
        }
    }

    /** Ends the use of this lock if nobody holds or awaits it, and returns whether it has ended. */
    synchronized boolean retire() {
        retired |= isFree(Mode.EXCLUSIVE) && exclusions.isEmpty() && waiters.isEmpty();
        return retired;
    }

    private synchronized void withdraw(Waiter waiter) {
        if (waiters.remove(waiter)) {
            grant();
        } else {
            release(waiter.mode, waiter.set);
        }
    }

    synchronized LockTables.Use use(String name) {
        int alone = (int) waiters.stream().filter(waiter -> waiter.mode.isDdl()).count();
        return new LockTables.Use(
                name, writes.size() + transactions.size(), exclusive != null, waiters.size() - alone, alone);
    }

    private boolean isFree(Mode mode) {
        return exclusive == null
                && switch (mode) {
                    case WRITE -> true;
                    case TRANSACTION -> exclusions.isEmpty();
                    case NO_TRANSACTIONS -> transactions.isEmpty();
                    case EXCLUSIVE -> writes.isEmpty() && transactions.isEmpty();
                };
    }

    private void take(Mode mode, LockSet set) {
        switch (mode) {
            case WRITE -> writes.add(set);
            case TRANSACTION -> transactions.add(set);
            case NO_TRANSACTIONS -> exclusions.add(set);
            case EXCLUSIVE -> exclusive = set;
        }
    }

    synchronized void release(Mode mode, LockSet set) {
        switch (mode) {
            case WRITE -> writes.remove(set);
            case TRANSACTION -> {
                transactions.remove(set);
                for (Holders holders : watched) {
                    if (holders.remaining().remove(set) && holders.remaining().isEmpty()) {
                        holders.ended().complete(null);
                    }
                }
            }
            case NO_TRANSACTIONS -> exclusions.remove(set);
            case EXCLUSIVE -> exclusive = null;
        }
        grant();
    }

    private void grant() {
        boolean behindDdl = false;
        boolean behindAttempt = false;
        for (Iterator<Waiter> queue = waiters.iterator(); queue.hasNext() && exclusive == null; ) {
            Waiter waiter = queue.next();
            boolean admitted = switch (waiter.mode) {
                case WRITE -> !behindDdl || !transactions.isEmpty();
                case TRANSACTION -> !behindAttempt && isFree(waiter.mode);
                case NO_TRANSACTIONS -> isFree(waiter.mode);
                case EXCLUSIVE -> !behindDdl && isFree(Mode.EXCLUSIVE);
            };
            if (admitted) {
                queue.remove();
                take(waiter.mode, waiter.set);
                // A waiter that has just given up releases the lock in withdraw.
                waiter.granted.complete(null);
            } else if (waiter.mode.isDdl()) {
                behindDdl = true;
                behindAttempt |= !waiter.isBetweenAttempts();
            }
        }
    }
}
