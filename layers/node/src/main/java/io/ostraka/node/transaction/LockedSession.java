package io.ostraka.node.transaction;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A transaction's session lock while the transaction ends. A proposal keeps it until its outcome is known. */
@NullMarked
final class LockedSession implements AutoCloseable {
    private final WriteUnits units;
    private final TransactionId id;
    private final Operation operation;
    private final WriteUnit unit;

    LockedSession(WriteUnits units, TransactionId id, Operation operation) {
        this.id = id;
        this.operation = operation;
        this.units = units;
        unit = units.begin();
        try {
            unit.locks().session(id.lsid(), operation);
        } catch (CommandException error) {
            // The holder may be committing this transaction, and LockTimeout would make a driver run it again.
            throw error.code() == ErrorCode.LOCK_TIMEOUT
                    ? ErrorCode.EXCEEDED_TIME_LIMIT.because(
                            "Timed out waiting for an earlier command of this session. Retry the command.")
                    : error;
        }
    }

    /** The unit that holds the session lock. */
    WriteUnit unit() {
        return unit;
    }

    Optional<PreparedLocks.Held> prepared() {
        return unit.primary().prepared().find(id.lsid(), id.number());
    }

    /** Required before concluding anything from a missing record: a deposed primary lacks its successor's writes. */
    void confirmLeadership() {
        units.confirmLeadership(unit.primary(), operation);
    }

    /** Commits the changes of this unit or of the transaction's. {@code onOutcome} learns under the lock whether they were applied. */
    void commit(WriteUnit source, Consumer<Boolean> onOutcome) {
        unit.commitChangesOf(source, onOutcome, operation);
    }

    @Override
    public void close() {
        unit.close();
    }
}
