package io.ostraka.core.memory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one request's query that no operator reserves itself: the parsed request, expanded variables and views,
 * and small operators. A cursor takes over the charge when the request ends. Thread-safe.
 */
@NullMarked
public final class QueryMemory implements AutoCloseable {
    /** Smaller amounts are not reserved while the request runs. */
    private static final long STEP_BYTES = 256 << 10;

    private static final int FEW_ITEMS = 128;
    private static final long HANDSHAKE_BYTES = 48 << 10;
    private static final long EXEMPT_OPERATOR_BYTES = 4 * STEP_BYTES;

    private final MemoryBudget budget;
    private MemoryBudget.@Nullable Reservation request;
    private MemoryBudget.@Nullable Reservation operators;
    private volatile long parsedBytes;
    private volatile long admissionNanos;
    private long heldBytes;
    private long expandedBytes;
    private volatile boolean closed;
    private volatile Runnable interruption = () -> {};

    QueryMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Returns the instance of this thread's request. Outside a request it charges nothing. */
    public static QueryMemory current() {
        return RequestMemory.current().query();
    }

    /** Whether a request is being charged, as opposed to background work or the loading of stored data. */
    public boolean isCharged() {
        return !closed;
    }

    /** Sets the check that {@link #checkInterrupted} runs. */
    public void interruptWith(Runnable check) {
        if (!closed) {
            interruption = check;
        }
    }

    /** Lets a parser, which has no operation, end a request that was killed or has timed out. */
    public void checkInterrupted() {
        interruption.run();
    }

    /** Checks for interruption before planning work on this many items, unless they are few. */
    public static void checkInterruptedBefore(int items) {
        if (items > FEW_ITEMS) {
            current().checkInterrupted();
        }
    }

    /**
     * Waits for room to parse the request. Throws ExceededMemoryLimit at once if it could never fit.
     *
     * @param inTransaction whether the holders of a stalled share may be waiting for this request
     */
    public void reserveParsed(
            MemoryBudget.Use use, long bytes, BooleanSupplier inTransaction, Clock clock, long timeoutNanos) {
        if (bytes > budget.limit(use)) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "Parsing the request needs about %d bytes, but the limit is %d. Split the request, or give the server a larger heap.",
                    bytes, budget.limit(use));
        }
        if (closed) {
            return;
        }
        parsedBytes = bytes;
        if (bytes > (use == MemoryBudget.Use.UNAUTHENTICATED ? HANDSHAKE_BYTES : STEP_BYTES)
                && !awaitAdmission(
                        requestReservation(use),
                        bytes,
                        () -> inTransaction.getAsBoolean()
                                && requestReservation(use).tryBypass(bytes),
                        clock,
                        timeoutNanos)) {
            throw RequestMemory.exhausted("build a parsed request", bytes);
        }
    }

    /**
     * Waits for memory that the request needs before its operation starts. Returns false after the timeout.
     *
     * @param whenStalled polled while the share is stalled; returns true to end the wait
     */
    public boolean awaitAdmission(
            MemoryBudget.Reservation reservation,
            long bytes,
            BooleanSupplier whenStalled,
            Clock clock,
            long timeoutNanos) {
        long start = clock.nanos();
        boolean granted = reservation.growUnless(
                () -> reservation.isStalled(clock) && whenStalled.getAsBoolean(), bytes, clock, timeoutNanos, () -> {});
        synchronized (this) {
            admissionNanos += clock.nanos() - start;
        }
        return granted;
    }

    /** The time spent in {@link #awaitAdmission}, which counts towards {@code maxTimeMS}. */
    public long admissionNanos() {
        return admissionNanos;
    }

    /** Whether the request's own estimate covers a decoded value. Internal commands have no estimate and never wait. */
    boolean coversDecoding(long bytes) {
        return parsedBytes == 0 || bytes <= parsedBytes;
    }

    private synchronized MemoryBudget.Reservation requestReservation(MemoryBudget.Use use) {
        if (request == null) {
            request = budget.open(use);
        }
        return request;
    }

    /** Changes the bytes that small operators hold. Returns false and changes nothing if they do not fit. */
    public synchronized boolean tryAdd(long bytes) {
        if (closed) {
            return true;
        }
        long reserved = Math.max(0, heldBytes + bytes - EXEMPT_OPERATOR_BYTES) / STEP_BYTES * STEP_BYTES;
        if (operators == null && reserved > 0) {
            operators = budget.open(MemoryBudget.Use.OPERATORS);
        }
        if (operators != null) {
            if (!operators.tryGrowTo(reserved)) {
                return false;
            }
            operators.shrinkTo(reserved);
        }
        heldBytes += bytes;
        return true;
    }

    /** Holds room for the largest expansion of variables, views or plans, which a request may repeat for each statement. */
    public synchronized void holdExpansion(long bytes) {
        if (bytes > expandedBytes && !closed) {
            if (!tryAdd(bytes - expandedBytes)) {
                throw RequestMemory.exhausted("build a query plan or index keys", bytes);
            }
            expandedBytes = bytes;
        }
    }

    /** Holds room for an expansion that the request can do without. It leaves half of the operators' share to others. */
    public synchronized boolean tryHoldExpansion(long bytes) {
        if (bytes <= expandedBytes || closed) {
            return true;
        }
        long more = Math.max(bytes - expandedBytes, STEP_BYTES);
        boolean granted =
                budget.reserved(MemoryBudget.Use.OPERATORS) + more <= budget.limit(MemoryBudget.Use.OPERATORS) / 2
                        && tryAdd(more);
        if (granted) {
            expandedBytes += more;
        }
        return granted;
    }

    public synchronized long expandedBytes() {
        return expandedBytes;
    }

    /** The part of the parsed request that outlives planning. */
    public long retainedRequestBytes() {
        return ParsedSize.retained(parsedBytes);
    }

    /** The change in operators' memory during this request. It is negative if a {@code getMore} has released some. */
    public synchronized long operatorBytes() {
        return heldBytes - expandedBytes;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (request != null) {
            request.close();
        }
        if (operators != null) {
            operators.close();
        }
    }
}
