package io.ostraka.query.run;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_MEMORY_LIMIT;

import io.ostraka.core.memory.MemoryBudget;
import io.ostraka.core.memory.QueryMemory;
import io.ostraka.core.memory.RequestMemory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One operator's reservation in the memory budget. An operator never waits for memory: it spills or fails. Not
 * thread-safe. It must be closed, and can be used again afterwards.
 */
@NullMarked
public final class OperatorMemory implements AutoCloseable {
    /** Reservations are rounded down to this step. The remainders of a query's operators are charged together. */
    public static final long STEP_BYTES = 256 << 10;

    /** The copies of a document that exist at once while it is encoded into a growing buffer. */
    public static final int ENCODING_COPIES = 3;

    /** Smaller runs are written only if the budget is exhausted. */
    private static final long MIN_RUN_BYTES = 1 << 20;

    /** Operators that can spill leave the rest of the operators' share to those that cannot. */
    private static final int SPILLABLE_PERCENT = 60;

    private static final long REMAINDER_STEP_BYTES = 4 << 10;

    private final String operator;
    private final RunContext context;
    private MemoryBudget.@Nullable Reservation reservation;
    private long reserved;
    private long remainder;
    private long borrowed;

    public OperatorMemory(String operator, RunContext context) {
        this.operator = operator;
        this.context = context;
    }

    /** Sets the reservation to the bytes now held. Returns false and changes nothing if they do not fit. */
    public boolean tryHold(long bytes) {
        long before = remainder;
        long borrowedBefore = borrowed;
        borrowUpTo(bytes < STEP_BYTES ? 0 : bytes);
        if (tryHoldRemainder(bytes - borrowed) && tryReserve(bytes - borrowed)) {
            return true;
        }
        borrowUpTo(borrowedBefore);
        var _ = tryHoldRemainder(before);
        return false;
    }

    private void borrowUpTo(long bytes) {
        if (bytes != borrowed) {
            borrowed += RequestMemory.borrowDecoded(bytes - borrowed);
        }
    }

    private boolean tryHoldRemainder(long bytes) {
        long rounded = Math.min(STEP_BYTES, bytes - bytes % REMAINDER_STEP_BYTES);
        if (rounded != remainder && !QueryMemory.current().tryAdd(rounded - remainder)) {
            return false;
        }
        remainder = rounded;
        return true;
    }

    private boolean tryReserve(long bytes) {
        if (bytes < reserved + STEP_BYTES && bytes >= reserved - STEP_BYTES) {
            return true;
        }
        if (reservation == null) {
            reservation = context.limits().budget().open(MemoryBudget.Use.OPERATORS);
        }
        long rounded = bytes - bytes % STEP_BYTES;
        if (!reservation.tryGrowTo(rounded)) {
            return false;
        }
        reservation.shrinkTo(rounded);
        reserved = rounded;
        return true;
    }

    /** Sets the reservation, or fails with {@code ExceededMemoryLimit}. */
    public void hold(long bytes) {
        if (!tryHold(bytes)) {
            throw EXCEEDED_MEMORY_LIMIT.because(
                    "%s needs %d bytes that cannot spill to disk, but the memory budget of %d bytes for all queries is exhausted."
                            + " Retry with fewer concurrent queries, or increase the server's heap.",
                    operator, bytes, context.limits().budget().limit(MemoryBudget.Use.OPERATORS));
        }
    }

    /** Like {@link #hold}, for a value that is being built from many parts. A small one is not charged. */
    public void holdIfLarge(long bytes) {
        if (bytes >= STEP_BYTES) {
            hold(bytes);
        }
    }

    /** Reserves memory for data that can move to disk. Returns true if the caller must spill it instead. */
    public boolean mustSpill(long bytes) {
        if (bytes >= reserved && bytes < reserved + STEP_BYTES && tryHoldRemainder(bytes)) {
            return false;
        }
        if (!context.spill().isThere()) {
            hold(bytes);
            return false;
        }
        if (bytes > MIN_RUN_BYTES && bytes >= reserved + STEP_BYTES) {
            MemoryBudget budget = context.limits().budget();
            long others = budget.reserved(MemoryBudget.Use.OPERATORS) - reserved;
            if (others + bytes > budget.limit(MemoryBudget.Use.OPERATORS) * SPILLABLE_PERCENT / 100) {
                return true;
            }
        }
        return !tryHold(bytes);
    }

    @Override
    public void close() {
        if (reservation != null) {
            reservation.close();
        }
        reserved = 0;
        borrowUpTo(0);
        var _ = tryHoldRemainder(0);
    }
}
