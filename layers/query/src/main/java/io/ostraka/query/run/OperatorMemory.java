package io.ostraka.query.run;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Charges the bytes that one operator holds to the running request, whose cursor takes them over. Not thread-safe. It must be
 * closed, and can be used again afterwards.
 */
@NullMarked
public final class OperatorMemory implements AutoCloseable {
    /** Transient values below this size need not be charged. */
    public static final long STEP_BYTES = MemoryAccount.STEP_BYTES;

    /** The copies of a document that exist at once while it is encoded into a growing buffer. */
    public static final int ENCODING_COPIES = 3;

    /** Smaller runs are written only if the pool is exhausted. */
    private static final long MIN_RUN_BYTES = 1 << 20;

    private static final long PRECISION_BYTES = 4 << 10;

    private final String operator;
    private final RunContext context;

    /** The account of an operator in background work, which has no request. */
    private @Nullable MemoryAccount own;

    private long charged;

    public OperatorMemory(String operator, RunContext context) {
        this.operator = operator;
        this.context = context;
    }

    /** Sets the charge for memory that the operator can do without. Returns false and changes nothing if it does not fit. */
    public boolean tryHold(long bytes) {
        long more = growthTo(bytes);
        if (more != 0 && !account().tryAdd(MemoryUse.OPERATORS, more)) {
            return false;
        }
        charged += more;
        return true;
    }

    /** Sets the charge, or fails with {@code ExceededMemoryLimit}. */
    public void hold(long bytes) {
        long more = growthTo(bytes);
        if (more != 0) {
            try {
                account().add(MemoryUse.OPERATORS, more);
            } catch (CommandException refused) {
                throw refused.withMessage(
                        operator + " needs " + bytes + " bytes that cannot spill to disk. " + refused.getMessage());
            }
            charged += more;
        }
    }

    /** Like {@link #hold}, for a value that is being built from many parts. A small one is not charged. */
    public void holdIfLarge(long bytes) {
        if (bytes >= STEP_BYTES) {
            hold(bytes);
        }
    }

    /** Sets the charge for data that can move to disk. Returns true if the caller must spill it instead. */
    public boolean mustSpill(long bytes) {
        long more = growthTo(bytes);
        if (more <= 0 || !context.spill().isThere()) {
            hold(bytes);
            return false;
        }
        return (bytes > MIN_RUN_BYTES && !account().pool().hasSpare(more)) || !tryHold(bytes);
    }

    private long growthTo(long bytes) {
        return bytes - bytes % PRECISION_BYTES - charged;
    }

    private MemoryAccount account() {
        MemoryAccount request = MemoryAccount.current();
        if (own == null && !request.isCharged()) {
            own = new MemoryAccount(context.limits().pool(), Ceiling.CLIENT);
        }
        return own == null ? request : own;
    }

    @Override
    public void close() {
        if (own != null) {
            own.close();
            own = null;
        } else if (charged != 0) {
            MemoryAccount.current().add(MemoryUse.OPERATORS, -charged);
        }
        charged = 0;
    }
}
