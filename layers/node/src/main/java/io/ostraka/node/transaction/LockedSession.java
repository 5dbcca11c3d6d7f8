package io.ostraka.node.transaction;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.Proposer;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import io.ostraka.replication.Fate;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A transaction's session lock while the transaction ends. A proposal keeps it until its outcome is known. */
@NullMarked
final class LockedSession implements AutoCloseable {
    private final Proposer proposer;
    private final TransactionId id;
    private final Operation operation;
    private final Term term;
    private final LockSet lock;
    private boolean proposed;

    LockedSession(WriteParts parts, TransactionId id, Operation operation) {
        this.id = id;
        this.operation = operation;
        proposer = parts.proposer();
        term = parts.terms().current();
        try {
            lock = term.locks().begin().session(id.lsid(), operation);
        } catch (CommandException error) {
            // The holder may be committing this transaction, and LockTimeout would make a driver run it again.
            throw error.code() == ErrorCode.LOCK_TIMEOUT
                    ? ErrorCode.EXCEEDED_TIME_LIMIT.because(
                            "Timed out waiting for an earlier command of this session. Retry the command.")
                    : error;
        }
    }

    Term term() {
        return term;
    }

    Optional<PreparedLocks.Held> prepared() {
        return term.prepared().find(id.lsid(), id.number());
    }

    /** Required before concluding anything from a missing record: a deposed primary lacks its successor's writes. */
    void confirmLeadership() {
        proposer.confirmLeadership(term.locks(), operation);
    }

    /** Proposes changes and waits. {@code onOutcome} learns under the lock whether they were applied. */
    void propose(ChangeList changes, Consumer<Boolean> onOutcome) {
        proposed = true;
        proposer.propose(lock, changes, operation, fate -> onOutcome.accept(fate instanceof Fate.Applied));
    }

    @Override
    public void close() {
        if (!proposed) {
            lock.close();
        }
    }
}
