package io.ostraka.node.transaction;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.PREPARED_TRANSACTION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_COMMITTED;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import io.ostraka.replication.Fate;
import java.util.Optional;
import org.bson.BsonTimestamp;

/** How clients' transactions end. Everything here may be asked again, and answers the same. Safe for many threads. */
public final class TransactionEnds {
    private final WriteParts parts;
    private final Transactions transactions;
    private final SessionWriter sessions;
    private final PreparedWriter writer;

    TransactionEnds(WriteParts parts, Transactions transactions) {
        this.parts = parts;
        this.transactions = transactions;
        sessions = new SessionWriter(parts);
        writer = new PreparedWriter(parts);
    }

    /**
     * Prepares: whatever happens to this member, the transaction can be committed and can be aborted until somebody who knows
     * of all its parts decides.
     *
     * @return the cluster time it has been prepared at
     * @throws CommandException as {@link #commit}; 112 where a document of it is about to go to another shard
     */
    public BsonTimestamp prepare(Operation operation) {
        writer.makeCollections(operation);
        Term term = parts.terms().current();
        LockSet session = session(term, operation);
        boolean handedOn = false;
        try {
            if (held(term, operation).isEmpty()) {
                Transaction transaction = transactions.goOn(sessions, operation);
                ChangeList changes = preparing(term, transaction);
                transactions.prepare(transaction);
                handedOn = true;
                parts.proposer()
                        .propose(
                                session, changes, operation, fate -> settle(transaction, fate instanceof Fate.Applied));
            }
        } finally {
            if (!handedOn) {
                session.close();
            }
        }
        return held(term, operation)
                .map(writer::time)
                .orElseThrow(() -> Transactions.none(Transactions.number(operation)));
    }

    private ChangeList preparing(Term term, Transaction transaction) {
        try {
            return writer.preparing(term, transaction);
        } catch (CommandException refused) {
            transactions.end(transaction, false);
            throw refused;
        }
    }

    /** Its preparation has come to its fate. */
    private void settle(Transaction transaction, boolean applied) {
        if (applied) {
            transaction.term().prepared().add(transaction.lsid(), transaction.number(), transaction.locks());
            transactions.counters().prepared();
        } else {
            transaction.unprepare();
            transactions.counters().aborted();
        }
    }

    private static LockSet session(Term term, Operation operation) {
        return term.locks().begin().session(Transactions.lsid(operation), operation);
    }

    private static Optional<PreparedLocks.Held> held(Term term, Operation operation) {
        return term.prepared().find(Transactions.lsid(operation), Transactions.number(operation));
    }

    /**
     * Commits: proposes everything at once.
     *
     * @param time for a prepared one, which is committed at this cluster time or later; empty for others
     * @throws CommandException 251 NoSuchTransaction if it has been aborted or is not known, 225 if the session has gone on, 72 for
     *     a prepared one without a time or another one with it
     */
    public void commit(Optional<BsonTimestamp> time, Operation operation) {
        Term term = parts.terms().current();
        LockSet session = session(term, operation);
        boolean handedOn = false;
        try {
            Optional<PreparedLocks.Held> held = held(term, operation);
            if (held.isPresent()) {
                BsonTimestamp decided = time.orElseThrow(() -> INVALID_OPTIONS.because(
                        "commitTransaction command must have its 'commitTimestamp' field set when committing a "
                                + "prepared transaction"));
                ChangeList changes = writer.committing(term, held.get(), decided);
                handedOn = true;
                decide(term, held.get(), true, changes, session, operation);
                return;
            }
            long number = Transactions.number(operation);
            Optional<Transaction> known = transactions.known(Transactions.lsid(operation));
            known.ifPresent(last -> Transactions.checkNotOlder(number, last.number()));
            if (Transactions.isCommitted(sessions, operation, known)) {
                known.ifPresent(last -> last.become(Transaction.State.COMMITTED));
                return;
            }
            Transaction transaction = known.filter(
                            last -> last.number() == number && last.state() == Transaction.State.IN_PROGRESS)
                    .orElseThrow(() -> Transactions.none(number));
            if (time.isPresent()) {
                throw INVALID_OPTIONS.because("'commitTimestamp' is for prepared transactions, and this one is not");
            }
            if (transaction.changes().isEmpty()) {
                transactions.close(transaction, Transaction.State.COMMITTED);
                transaction.locks().close();
                return;
            }
            sessions.commit(term, transaction.lsid(), number, transaction.collections(), transaction.changes());
            handedOn = true;
            propose(transaction, session, operation);
        } finally {
            if (!handedOn) {
                session.close();
            }
        }
    }

    private void propose(Transaction transaction, LockSet session, Operation operation) {
        transactions.close(transaction, Transaction.State.COMMITTING);
        // Whoever asks again waits until the fate is known, and finds it in the record.
        transaction.locks().whenClosed(session::close);
        transaction.changes().whenRefused(() -> transaction.become(Transaction.State.ABORTED));
        parts.proposer().propose(transaction.locks(), transaction.changes(), operation);
        transaction.become(Transaction.State.COMMITTED);
    }

    /** A decision that is refused changes nothing, and is sent again. */
    private void decide(
            Term term,
            PreparedLocks.Held held,
            boolean commits,
            ChangeList changes,
            LockSet session,
            Operation operation) {
        parts.proposer().propose(session, changes, operation, fate -> {
            if (fate instanceof Fate.Applied) {
                term.prepared().decided(held);
                transactions.counters().decided(commits);
            }
        });
    }

    /**
     * Aborts.
     *
     * @param decided whether who coordinates a prepared one asks for it: nobody else can know that it is not committed elsewhere
     * @throws CommandException 251 NoSuchTransaction, 256 TransactionCommitted, 267 for a prepared one that is not decided
     */
    public void abort(boolean decided, Operation operation) {
        Term term = parts.terms().current();
        LockSet session = session(term, operation);
        boolean handedOn = false;
        try {
            Optional<PreparedLocks.Held> held = held(term, operation);
            if (held.isPresent()) {
                if (!decided) {
                    throw PREPARED_TRANSACTION_IN_PROGRESS.because(
                            "The transaction is prepared; only its coordinator can commit or abort it");
                }
                ChangeList changes = writer.aborting(term, held.get());
                handedOn = true;
                decide(term, held.get(), false, changes, session, operation);
                return;
            }
            abort(operation);
        } finally {
            if (!handedOn) {
                session.close();
            }
        }
    }

    private void abort(Operation operation) {
        long number = Transactions.number(operation);
        Optional<Transaction> known = transactions.known(Transactions.lsid(operation));
        known.ifPresent(last -> Transactions.checkNotOlder(number, last.number()));
        if (Transactions.isCommitted(sessions, operation, known)) {
            throw TRANSACTION_COMMITTED.because("Transaction with { txnNumber: %d } has been committed.", number);
        }
        Optional<Transaction> own = known.filter(last -> last.number() == number);
        if (own.isPresent() && own.get().isAbortedByClient()) {
            return;
        }
        transactions.end(
                own.filter(last -> last.state() == Transaction.State.IN_PROGRESS)
                        .orElseThrow(() -> Transactions.none(number)),
                true);
    }
}
