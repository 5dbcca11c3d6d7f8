package io.ostraka.sharding.lock;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Signal;
import io.ostraka.core.time.Timeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Grants the locks of DDL operations and migrations. Thread-safe.
 *
 * <ol>
 *   <li>A request gets all its locks at once, and holds none while it waits.
 *   <li>Conflicting requests are granted in the order of their arrival. A request does not queue behind one that it would abort,
 *       or behind one that waits for a long operation. So the steps of a long operation can take further locks.
 *   <li>A request aborts the holders in its way if it {@linkplain LockRequest#aborts may abort} all of them.
 *   <li>A holder can {@linkplain Ticket#rejectWith reject} the other conflicting requests, so that they fail without a wait.
 * </ol>
 */
@NullMarked
public final class LockTable {

    /** An operation counts as long once it has held its locks for this time. */
    static final Duration LONG_OPERATION = Duration.ofSeconds(2);

    /** A waiter repeats its aborts at this interval, and notices that a holder has become long. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final Clock clock;
    private final Signal changed = new Signal();
    private final List<Ticket> holders = new ArrayList<>();
    private final List<Ticket> waiters = new ArrayList<>();
    private long lastScanNanos;
    private volatile boolean closed;

    public LockTable(Clock clock) {
        this.clock = clock;
        lastScanNanos = clock.nanos();
    }

    /** A request that waits or has been granted. Closing it releases the locks or leaves the queue. */
    public final class Ticket implements AutoCloseable {
        private final LockRequest request;
        private long sinceNanos = clock.nanos();
        private volatile boolean granted;
        private volatile Runnable abort = () -> {};
        private volatile @Nullable Function<LockRequest, CommandException> rejection;
        private volatile @Nullable String stopReason;

        private Ticket(LockRequest request) {
            this.request = request;
        }

        /** Sets the action that makes the holder end soon. Waiting threads call it repeatedly. */
        public void onAbort(Runnable action) {
            abort = action;
        }

        /** Makes conflicting requests fail with the given error, unless they abort the holder. */
        public void rejectWith(Function<LockRequest, CommandException> error) {
            rejection = error;
            changed.signalAll();
        }

        /** Records that the holder cannot continue under this primary. Every conflicting request then fails with LockTimeout. */
        public void markStopped(String reason) {
            stopReason = reason;
            rejectWith(_ -> stoppedError());
        }

        private CommandException stoppedError() {
            return ErrorCode.LOCK_TIMEOUT.because(
                    "Another DDL operation, %s, has stopped. The next config server primary will resume it. Cause: %s",
                    request, stopReason);
        }

        private boolean aborts(Ticket other) {
            return other.stopReason == null && request.aborts(other.request);
        }

        /** Waits for the locks of a stored operation, which must run eventually: it has no timeout and is never rejected. */
        public void awaitGrant(Operation operation) {
            var _ = await(this, operation, Deadline.never(clock), false);
        }

        @Override
        public void close() {
            synchronized (LockTable.this) {
                holders.remove(this);
                waiters.remove(this);
                grantWaiters();
            }
            changed.signalAll();
        }
    }

    /** Waits for the locks for up to {@link Timeouts#LOCK}. The operation's deadline or a kill ends the wait too. */
    public Ticket acquire(LockRequest request, Operation operation) {
        return acquire(request, operation, Timeouts.LOCK.duration());
    }

    public Ticket acquire(LockRequest request, Operation operation, Duration timeout) {
        Ticket ticket = enqueue(request);
        try {
            if (!await(ticket, operation, Deadline.never(clock).atMost(timeout.toMillis()), true)) {
                throw request.timeoutCode()
                        .because(
                                "%s timed out after %d s: %s. Retry when that finishes.",
                                request, timeout.toSeconds(), describeWait(ticket));
            }
            return ticket;
        } catch (RuntimeException e) {
            ticket.close();
            throw e;
        }
    }

    /** Runs an action under locks. */
    public <T> T with(LockRequest request, Operation operation, Supplier<T> action) {
        try (Ticket _ = acquire(request, operation)) {
            return action.get();
        }
    }

    /** Takes the locks if that needs neither a wait nor an abort. */
    public synchronized Optional<Ticket> tryAcquire(LockRequest request) {
        Ticket ticket = enqueue(request);
        waiters.remove(ticket);
        return ticket.granted ? Optional.of(ticket) : Optional.empty();
    }

    /** Queues a request without waiting. The caller must {@linkplain Ticket#awaitGrant await} the ticket. */
    public synchronized Ticket enqueue(LockRequest request) {
        Ticket ticket = new Ticket(request);
        waiters.add(ticket);
        grantWaiters();
        return ticket;
    }

    /** Grants locks regardless of conflicts: those that a holder passes on, or that were held under the previous primary. */
    public synchronized Ticket inherit(LockRequest request) {
        Ticket ticket = new Ticket(request);
        grant(ticket);
        return ticket;
    }

    /** Fails all present and future waits at a step-down. Holders that the next primary resumes never release their locks here. */
    public void close() {
        closed = true;
        changed.signalAll();
    }

    /** Whether an operation holds a conflicting lock. */
    public synchronized boolean isBlocked(LockRequest request) {
        return !conflicting(holders, request).isEmpty();
    }

    /** Counts the operations that keep a shard from being removed. */
    public synchronized long countUsing(ShardId shard) {
        Lock use = Lock.Mode.SHARED.on(Lock.Resource.SHARD, shard.name());
        return holders.stream()
                .filter(holder -> holder.request.locks().contains(use))
                .count();
    }

    /** Throws LockTimeout if a stopped operation holds a lock on the database or on one of its collections. */
    public synchronized void checkNoneStopped(String database) {
        for (Ticket holder : holders) {
            if (holder.stopReason != null
                    && holder.request.locks().stream().anyMatch(lock -> lock.isWithin(database))) {
                throw holder.stoppedError();
            }
        }
    }

    /** Describes the waiting requests for {@code $currentOp}. */
    public synchronized List<BsonDocument> describeWaiters() {
        return waiters.stream()
                .map(waiter -> new BsonDocument("desc", new BsonString("ShardingLockRequest"))
                        .append("op", new BsonString("command"))
                        .append("ns", new BsonString(waiter.request.target()))
                        .append("waitingForLock", BsonBoolean.TRUE)
                        .append("secs_running", new BsonInt64(age(waiter).toSeconds()))
                        .append("msg", new BsonString(waiter.request + " is waiting: " + describeWait(waiter))))
                .toList();
    }

    private synchronized String describeWait(Ticket waiter) {
        return holders.stream()
                .filter(holder -> !holder.equals(waiter))
                .flatMap(holder -> waiter.request.conflict(holder.request).stream()
                        .map(lock -> holder.request + " holds the lock on " + lock))
                .findFirst()
                .orElse("an earlier request needs the same lock");
    }

    /** Returns false if the timeout passes first. */
    private boolean await(Ticket ticket, Operation operation, Deadline timeout, boolean rejectable) {
        while (true) {
            CompletableFuture<Void> change = changed.next();
            List<Ticket> blockers = blockers(ticket);
            if (closed) {
                throw ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                        "The config server primary stepped down before %s could start. Retry the operation.",
                        ticket.request);
            }
            if (ticket.granted) {
                return true;
            }
            for (Ticket blocker : blockers) {
                Function<LockRequest, CommandException> rejection = blocker.rejection;
                if (rejectable && rejection != null && !ticket.aborts(blocker)) {
                    throw rejection.apply(ticket.request);
                }
            }
            if (timeout.hasPassed()) {
                return false;
            }
            if (blockers.stream().allMatch(ticket::aborts)) {
                blockers.forEach(blocker -> blocker.abort.run());
            }
            var _ = operation.waitFor(change, POLL_INTERVAL.toNanos());
        }
    }

    private synchronized List<Ticket> blockers(Ticket ticket) {
        if (clock.nanos() - lastScanNanos >= POLL_INTERVAL.toNanos()) {
            grantWaiters();
        }
        return ticket.granted ? List.of() : conflicting(holders, ticket.request);
    }

    private void grantWaiters() {
        lastScanNanos = clock.nanos();
        List<Ticket> ahead = new ArrayList<>();
        for (Ticket waiter : List.copyOf(waiters)) {
            List<Ticket> blockers = conflicting(holders, waiter.request);
            if (blockers.isEmpty()
                    && conflicting(ahead, waiter.request).stream().allMatch(waiter::aborts)) {
                waiters.remove(waiter);
                grant(waiter);
            } else if (blockers.stream().noneMatch(blocker -> isLong(blocker) && !waiter.aborts(blocker))) {
                ahead.add(waiter);
            }
        }
    }

    private void grant(Ticket ticket) {
        holders.add(ticket);
        ticket.sinceNanos = clock.nanos();
        ticket.granted = true;
    }

    private boolean isLong(Ticket holder) {
        return age(holder).compareTo(LONG_OPERATION) >= 0;
    }

    private Duration age(Ticket ticket) {
        return Duration.ofNanos(clock.nanos() - ticket.sinceNanos);
    }

    private static List<Ticket> conflicting(List<Ticket> tickets, LockRequest request) {
        return tickets.stream()
                .filter(ticket -> request.conflict(ticket.request).isPresent())
                .toList();
    }
}
