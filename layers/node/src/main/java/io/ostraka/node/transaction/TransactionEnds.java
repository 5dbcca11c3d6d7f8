package io.ostraka.node.transaction;

import io.ostraka.command.transaction.CommitRequests.DecisionRequest;
import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Prepares, commits and aborts the transactions of one member. All methods are idempotent. Thread-safe. */
@NullMarked
public final class TransactionEnds {
    private final WriteUnits units;
    private final Snapshots snapshots;
    private final Clock clock;
    private final Transactions transactions;
    private final SessionWriter sessions;
    private final PreparedWriter writer;

    public TransactionEnds(
            WriteUnits units,
            Snapshots snapshots,
            Clock clock,
            Transactions transactions,
            SessionWriter sessions,
            CollectionWriter collections) {
        this.units = units;
        this.snapshots = snapshots;
        this.clock = clock;
        this.transactions = transactions;
        this.sessions = sessions;
        writer = new PreparedWriter(snapshots, clock, sessions, collections);
    }

    /** Returns the coordinator's side of two-phase commit. */
    public CommitDecisions decisions() {
        return new CommitDecisions(units, snapshots, transactions, this, writer);
    }

    /** Delays the expiry of an internal transaction whose router is still running it. */
    public void keepAlive(TransactionId id) {
        transactions.findOpen(id).ifPresent(transaction -> transaction.keepAlive(clock.nanos()));
    }

    /** Makes a transaction durable until it is decided, and returns its prepare time. */
    public BsonTimestamp prepare(Optional<ShardId> coordinator, Operation operation) {
        writer.createCollections(operation);
        TransactionId id = TransactionId.of(operation);
        try (LockedSession session = new LockedSession(units, id, operation)) {
            if (session.prepared().isEmpty()) {
                Transaction transaction = transactions.resume(id);
                try {
                    writer.prepare(session.unit(), transaction, coordinator);
                } catch (CommandException error) {
                    transactions.end(transaction, false);
                    throw error;
                }
                transactions.close(transaction, Transaction.State.PREPARED);
                session.commit(session.unit(), applied -> {
                    if (applied) {
                        transaction.primary().prepared().add(id.lsid(), id.number(), transaction.locks());
                        transactions.counters().prepared();
                    } else {
                        transaction.moveTo(Transaction.State.ABORTED);
                        transactions.counters().aborted();
                    }
                });
            }
        }
        return new BsonTimestamp(writer.find(id).time());
    }

    /**
     * Commits a transaction. Throws NoSuchTransaction if it has aborted or is unknown.
     *
     * @param time the commit time, which only a prepared transaction takes
     * @param confirmSnapshot whether other shards have read at this transaction's snapshot time
     */
    public void commit(Optional<BsonTimestamp> time, boolean confirmSnapshot, Operation operation) {
        TransactionId id = TransactionId.of(operation);
        try (LockedSession session = new LockedSession(units, id, operation)) {
            if (session.prepared().isPresent()) {
                if (time.isEmpty()) {
                    throw ErrorCode.INVALID_OPTIONS.because(
                            "commitTransaction command must have its 'commitTimestamp' field set when committing a prepared transaction");
                }
                decide(session, id, time);
                return;
            }
            transactions.checkNotOlder(id);
            if (transactions.isCommitted(id)) {
                return;
            }
            Transaction transaction = transactions.findOpen(id).orElseThrow(() -> {
                session.confirmLeadership();
                return id.notFound();
            });
            if (time.isPresent()) {
                throw ErrorCode.INVALID_OPTIONS.because(
                        "'commitTimestamp' is for prepared transactions, and this one is not");
            }
            if (!transaction.changes().isEmpty()) {
                commitChanges(session, transaction);
                return;
            }
            long assumed = confirmSnapshot
                    ? transaction.snapshotTime()
                    : transaction.routing().map(ParticipantOptions::time).orElse(0L);
            if (Long.compareUnsigned(snapshots.time(), assumed) < 0) {
                session.confirmLeadership();
            }
            transactions.close(transaction, Transaction.State.COMMITTED);
        }
    }

    /** Writes an open transaction's changes together with its session record. */
    void commitChanges(LockedSession session, Transaction transaction) {
        sessions.commit(
                transaction.unit(),
                transaction.lsid(),
                transaction.number(),
                transaction.isInternal() ? Set.of() : transaction.collections());
        transactions.close(transaction, Transaction.State.COMMITTING);
        session.commit(
                transaction.unit(),
                applied -> transaction.moveTo(applied ? Transaction.State.COMMITTED : Transaction.State.ABORTED));
    }

    /** Applies a coordinator's decision. A transaction that is no longer prepared has already received it. */
    public void applyDecision(DecisionRequest request, Operation operation) {
        try (LockedSession session = new LockedSession(units, request.id(), operation)) {
            if (session.prepared().isPresent()) {
                decide(session, request.id(), request.commitTime());
            } else if (request.commitTime().isPresent()) {
                session.confirmLeadership();
            } else {
                transactions.findOpen(request.id()).ifPresent(transaction -> transactions.end(transaction, false));
            }
        }
    }

    private void decide(LockedSession session, TransactionId id, Optional<BsonTimestamp> commitTime) {
        PreparedLocks.Held held = session.prepared().orElseThrow();
        // The parts are read, joined, decoded and encoded again.
        MemoryAccount.current()
                .hold(MemoryUse.PREPARED, MemoryAccount.COPIES * writer.find(id).bytes());
        writer.decide(session.unit(), id, commitTime);
        session.commit(session.unit(), applied -> {
            if (applied) {
                session.unit().primary().prepared().decided(held);
                transactions.counters().decided(commitTime.isPresent());
            }
        });
    }

    /**
     * Aborts a transaction.
     *
     * @param decided whether its coordinator has decided to abort, which a prepared transaction requires
     */
    public void abort(boolean decided, Operation operation) {
        TransactionId id = TransactionId.of(operation);
        try (LockedSession session = new LockedSession(units, id, operation)) {
            if (session.prepared().isPresent()) {
                if (!decided) {
                    throw ErrorCode.PREPARED_TRANSACTION_IN_PROGRESS.because(
                            "The transaction is prepared; only its coordinator can commit or abort it");
                }
                decide(session, id, Optional.empty());
            } else if (transactions
                    .find(id)
                    .filter(status -> status.abortedByClient)
                    .isEmpty()) {
                transactions.end(transactions.resume(id), true);
            }
        }
    }
}
