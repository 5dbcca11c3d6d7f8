package io.ostraka.core.memory;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes one request through the pool's queue, which is the only place where it waits for memory: before its message is read,
 * before it is parsed, after a refusal that came before any effect, and after it has waited unsent. Used by the request's own thread.
 */
@NullMarked
public final class MemoryAdmission {

    private static final long POLL_NANOS = 1_000_000_000;

    /** Waits for a future for at most some time. It throws if the request is killed or times out. */
    @FunctionalInterface
    public interface Waiter {
        void waitFor(CompletableFuture<?> future, long nanos);
    }

    private final MemoryAccount account;
    private MemoryUse messageUse = MemoryUse.CLIENT_REQUESTS;
    private long messageBytes;
    private long waitedNanos;
    private long nanosSinceAdvance;

    MemoryAdmission(MemoryAccount account) {
        this.account = account;
    }

    /** The time spent in the queue, which counts towards {@code maxTimeMS}. */
    public long waitedNanos() {
        return waitedNanos;
    }

    /** Admits a message by its size, before it is read. Returns false if it was rejected. */
    public boolean receive(MemoryUse use, long bytes, boolean mayWait, Clock clock) {
        messageUse = use;
        messageBytes = bytes;
        if (!mayWait) {
            return account.tryHoldExceeding(use, bytes);
        }
        try {
            await(use, account.enter(account.ceiling(), use, bytes), clock, (future, nanos) -> {
                try {
                    var _ = clock.await(future, nanos);
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                    throw ErrorCode.INTERRUPTED.because("The connection's thread received an interrupt");
                }
            });
            return true;
        } catch (CommandException _) {
            return false;
        }
    }

    /** Admits the request to work on its message and its parsed form. Throws ExceededMemoryLimit if it is rejected. */
    public void start(Ceiling ceiling, MemoryUse parsedUse, long parsedBytes, Clock clock, Waiter waiter) {
        MemoryPool pool = account.pool();
        long limit = ceiling.queues() ? pool.maxQueryBytes() : pool.limit(ceiling);
        if (parsedBytes > limit) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "Parsing the request needs about %d bytes, but the limit is %d. Split the request, or give the server a larger heap.",
                    parsedBytes, limit);
        }
        if (!account.isCharged()) {
            return; // Nothing would release the reservation of a request that has come through no connection.
        }
        var _ = account.enter(ceiling, messageUse, MemoryAccount.COPIES * messageBytes);
        long size = account.enter(ceiling, parsedUse, account.held(parsedUse) + parsedBytes);
        await(messageBytes > 0 ? messageUse : parsedUse, size, clock, waiter);
    }

    /**
     * Runs an attempt. If that is refused memory and can be repeated, releases its memory, queues for the size that is now
     * known, and runs it again. The attempt must release its locks and values when it throws.
     *
     * @param repeatable whether the attempt has had no effect so far; otherwise it grows under the urgent ceiling
     */
    public <T> T repeating(BooleanSupplier repeatable, Clock clock, Waiter waiter, Supplier<T> attempt) {
        try (Attempts attempts = attempts(repeatable)) {
            while (true) {
                try {
                    return attempt.get();
                } catch (CommandException error) {
                    attempts.awaitNext(error, clock, waiter);
                }
            }
        }
    }

    /** Starts the loop of {@link #repeating}, for a caller that runs the attempts itself and closes the result. */
    public Attempts attempts(BooleanSupplier repeatable) {
        return new Attempts(repeatable);
    }

    /** The attempts of one piece of work. */
    public final class Attempts implements AutoCloseable {
        private final BooleanSupplier repeatable;

        // Both are null for work that is not charged.
        private final MemoryAccount.@Nullable Savepoint start;
        private final @Nullable BooleanSupplier enclosing;

        private long size;

        private Attempts(BooleanSupplier repeatable) {
            this.repeatable = repeatable;
            start = account.isCharged() ? account.savepoint() : null;
            enclosing = start == null ? null : account.repeatableWhile(repeatable);
        }

        /** Waits for the memory that the last attempt was refused. Throws its error if it failed otherwise or cannot be repeated. */
        public void awaitNext(CommandException error, Clock clock, Waiter waiter) {
            if (start == null || !error.isOverload() || !repeatable.getAsBoolean()) {
                throw error;
            }
            MemoryAccount.Refusal refusal = account.takeRefusal();
            if (refusal == null || !account.ceiling().queues()) {
                throw error;
            }
            account.rollBack(start);
            // Doubling bounds the attempts of an operator that grows in small steps.
            size = Math.max(refusal.bytes(), Math.min(2 * size, account.pool().capacity()));
            await(refusal.use(), size, clock, waiter);
            account.admitted(size);
        }

        @Override
        public void close() {
            if (enclosing != null) {
                var _ = account.repeatableWhile(enclosing);
            }
        }
    }

    /** The size of the request's message, or 0 if that is exempt. */
    public long messageBytes() {
        return messageBytes;
    }

    /**
     * Gives up the room for encoding and sending the message during a wait, and then queues for it ahead of new requests.
     *
     * @param copiedBytes the parts of the message that have been copied
     */
    public void whileUnsent(long copiedBytes, Runnable wait, Clock clock, Waiter waiter) {
        if (messageBytes == 0) {
            wait.run();
            return;
        }
        account.reduce(messageUse, messageBytes + copiedBytes);
        wait.run();
        await(
                messageUse,
                account.enter(account.ceiling().urgent(), messageUse, MemoryAccount.COPIES * messageBytes),
                clock,
                waiter);
    }

    private void await(MemoryUse use, long size, Clock clock, Waiter waiter) {
        MemoryPool.Ticket ticket = account.requestAdmission(use, size);
        if (ticket == null) {
            return;
        }
        try {
            for (long seen = 0; !ticket.admitted.isDone(); ) {
                if (ticket.advances != seen) {
                    seen = ticket.advances;
                    nanosSinceAdvance = 0;
                }
                if (hasTimedOut()) {
                    throw MemoryAccount.overloaded(use, size);
                }
                long start = clock.nanos();
                try {
                    waiter.waitFor(ticket.admitted, POLL_NANOS);
                } finally {
                    long waited = clock.nanos() - start;
                    waitedNanos += waited;
                    nanosSinceAdvance += waited;
                }
            }
        } finally {
            account.pool().leave(ticket);
        }
    }

    /**
     * The time counts from the last admission of an older request. It is shorter while messages cannot be read: the running
     * requests may be waiting for a transaction whose next statement is among those, so the queued ones make room.
     */
    private boolean hasTimedOut() {
        Ceiling ceiling = account.ceiling();
        boolean makesRoom = messageBytes > 0 && (ceiling == Ceiling.CLIENT || ceiling == Ceiling.CLUSTER);
        return !ceiling.queues()
                || nanosSinceAdvance >= Timeouts.ADMISSION.nanos()
                || (nanosSinceAdvance >= Timeouts.STALLED_ADMISSION.nanos()
                        && makesRoom
                        && account.pool().hasUnreadMessages());
    }
}
