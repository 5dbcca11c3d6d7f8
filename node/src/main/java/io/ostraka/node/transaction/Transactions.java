package io.ostraka.node.transaction;

import static io.ostraka.core.error.ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.INCOMPLETE_TRANSACTION_HISTORY;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.PREPARED_TRANSACTION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.RESOURCE_EXHAUSTED;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_COMMITTED;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_EXCEEDED_LIFETIME_LIMIT_SECONDS;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_TOO_OLD;
import static io.ostraka.core.error.ErrorCode.WRITE_CONFLICT;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.View;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.Overlay;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * The multi-document transactions of one member: one a session, known until the session begins another or ends. They live
 * in memory and die with the leadership they began under; that one was committed stands in its session's record. Safe for
 * many threads.
 */
public final class Transactions {
    /** Transactions open at once; each holds a snapshot of the store. */
    private static final int OPEN_MAX = 10_000;

    /** Sessions whose last transaction is known; those that ended longest ago are forgotten first. */
    private static final int KNOWN_MAX = 100_000;

    /** How long one may live unless told otherwise. */
    public static final int LIFETIME_SECONDS = 60;

    private final Map<RawDocument, Transaction> bySession = new LinkedHashMap<>();
    /** By the number of the operation, which the parts of one share. */
    private final Map<Long, Running> running = new ConcurrentHashMap<>();

    private record Running(Operation operation, Transaction transaction) {}

    private Term watched;
    private final TransactionCounters counters = new TransactionCounters();
    private volatile long lifetimeNanos = LIFETIME_SECONDS * 1_000_000_000L;
    private volatile ObjLongConsumer<RawDocument> whenEnded = (_, _) -> {};

    /** From now on a transaction lives at most so long. */
    public void setLifetime(long seconds) {
        lifetimeNanos = seconds * 1_000_000_000L;
    }

    /** From now on told of each transaction that has ended, by session and number: its cursors are closed. */
    public void whenEnded(ObjLongConsumer<RawDocument> told) {
        whenEnded = told;
    }

    /** The transaction a statement is of. */
    public Optional<Transaction> of(Operation operation) {
        return operation.isInTransaction()
                ? Optional.ofNullable(running.get(operation.id())).map(Running::transaction)
                : Optional.empty();
    }

    /** What a statement of a transaction reads; closed with the transaction. Empty where the operation is none. */
    public Optional<View> view(Operation operation) {
        return of(operation).map(transaction -> transaction.view().borrowed());
    }

    synchronized Optional<Transaction> known(RawDocument lsid) {
        return Optional.ofNullable(bySession.get(lsid));
    }

    private synchronized List<Transaction> open() {
        return bySession.values().stream()
                .filter(each -> each.state() == Transaction.State.IN_PROGRESS)
                .toList();
    }

    private synchronized void remember(Transaction transaction) {
        bySession.remove(transaction.lsid());
        bySession.put(transaction.lsid(), transaction);
        if (bySession.size() > KNOWN_MAX) {
            RawDocument eldest = bySession.entrySet().stream()
                    .filter(each -> each.getValue().state() != Transaction.State.IN_PROGRESS)
                    .findFirst()
                    .orElseThrow()
                    .getKey();
            bySession.remove(eldest);
        }
    }

    /**
     * Runs a statement of a transaction, which is begun where it is the first. An error, or an answer with errors, aborts it.
     *
     * @param opening opens what a new transaction sees, with what it will write laid over it
     * @throws io.ostraka.core.error.CommandException 251 NoSuchTransaction, 256 TransactionCommitted, 225 TransactionTooOld, and what the statement throws
     */
    public <T> T statement(
            WriteParts parts, Operation operation, boolean restart, Function<Overlay, View> opening, Supplier<T> body) {
        if (operation.options().writeConcern().isPresent()) {
            throw INVALID_OPTIONS.because(
                    "writeConcern is not allowed within a multi-statement transaction; specify it on commitTransaction");
        }
        SessionWriter sessions = new SessionWriter(parts);
        sessions.prepare(operation);
        Term term = parts.terms().current();
        try (LockSet _ = term.prepared().session(lsid(operation), number(operation), operation)) {
            checkNotPrepared(term, operation);
            Transaction transaction = operation.options().transaction() == Operation.InTransaction.STARTS
                    ? begin(parts, sessions, term, operation, restart, opening)
                    : goOn(sessions, operation);
            running.put(operation.id(), new Running(operation, transaction));
            boolean well = false;
            try {
                T result = body.get();
                operation.checkAlive();
                well = !transaction.hasFailed();
                return result;
            } catch (CommandException refused) {
                // A router has asked for a view, and reads what that shows next. What it began with that, it begins
                // anew.
                well = refused.code() == COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD
                        && operation.options().transaction() == Operation.InTransaction.CONTINUES
                        && !transaction.hasFailed();
                throw refused;
            } finally {
                running.remove(operation.id());
                if (!well) {
                    end(transaction, false);
                }
            }
        }
    }

    private static void checkNotPrepared(Term term, Operation operation) {
        if (term.prepared().find(lsid(operation), number(operation)).isPresent()) {
            throw PREPARED_TRANSACTION_IN_PROGRESS.because(
                    "Cannot call any operation other than abort, prepare or commit on a prepared transaction");
        }
    }

    static RawDocument lsid(Operation operation) {
        return operation.options().lsid().orElseThrow();
    }

    static long number(Operation operation) {
        return operation.options().txnNumber().orElseThrow();
    }

    private Transaction begin(
            WriteParts parts,
            SessionWriter sessions,
            Term term,
            Operation operation,
            boolean restart,
            Function<Overlay, View> opening) {
        RawDocument lsid = lsid(operation);
        long number = number(operation);
        Optional<Transaction> last = known(lsid);
        Optional<SessionRecord> record = sessions.find(lsid);
        long highest = Math.max(
                last.map(Transaction::number).orElse(-1L),
                record.map(SessionRecord::number).orElse(-1L));
        checkNotOlder(number, highest);
        boolean startedAnew =
                last.isPresent() && last.get().number() == number && mayStartAnew(last.get(), restart, operation);
        if (number == highest && !startedAnew) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot start a transaction with txnNumber %d on this session because that number has been used; use a"
                            + " higher one",
                    number);
        }
        last.ifPresent(before -> end(before, false));
        if (open().size() >= OPEN_MAX) {
            throw RESOURCE_EXHAUSTED.because(
                    "Cannot start a transaction: the limit of %d open transactions is reached", OPEN_MAX);
        }
        Transaction transaction = new Transaction(parts, lsid, number, term, opening);
        remember(transaction);
        counters.started();
        watch(term);
        return transaction;
    }

    /** When a leadership ends, so do its transactions: their locks are gone with it. */
    private synchronized void watch(Term term) {
        if (watched != term) {
            watched = term;
            term.leadership()
                    .whenOver(() -> open().stream()
                            .filter(each -> each.term().leadership().isOver())
                            .forEach(each -> end(each, false)));
        }
    }

    /** A router begins anew, under the same number, what has done nothing yet. */
    private static boolean mayStartAnew(Transaction last, boolean restart, Operation operation) {
        return (restart || operation.client().ofCluster())
                && (last.state() == Transaction.State.IN_PROGRESS || last.state() == Transaction.State.ABORTED);
    }

    static void checkNotOlder(long number, long highest) {
        if (number < highest) {
            throw TRANSACTION_TOO_OLD.because(
                    "Cannot start transaction %d on this session because a newer one with txnNumber %d has already started",
                    number, highest);
        }
    }

    Transaction goOn(SessionWriter sessions, Operation operation) {
        if (operation.options().readConcern().isPresent()) {
            throw INVALID_OPTIONS.because("Only the first command in a transaction may specify a readConcern");
        }
        long number = number(operation);
        Optional<Transaction> known = known(lsid(operation));
        known.ifPresent(last -> checkNotOlder(number, last.number()));
        boolean isCommitted = isCommitted(sessions, operation, known);
        if (isCommitted) {
            throw TRANSACTION_COMMITTED.because("Transaction with { txnNumber: %d } has been committed.", number);
        }
        return known.filter(last -> last.number() == number && last.state() == Transaction.State.IN_PROGRESS)
                .orElseThrow(() -> none(number));
    }

    static RuntimeException none(long number) {
        return NO_SUCH_TRANSACTION.because(
                "Transaction with { txnNumber: %d } has been aborted or is unknown. Retry the transaction.", number);
    }

    /** Asked under the session's lock, so the fate of all that was proposed is known. */
    static boolean isCommitted(SessionWriter sessions, Operation operation, Optional<Transaction> known) {
        long number = number(operation);
        if (known.isPresent() && known.get().number() == number) {
            if (known.get().state() == Transaction.State.COMMITTED) {
                return true;
            }
            if (known.get().state() == Transaction.State.IN_PROGRESS
                    || known.get().state() == Transaction.State.ABORTED) {
                return false;
            }
        }
        return sessions.find(lsid(operation))
                .filter(record -> record.number() == number && record.committed())
                .isPresent();
    }

    /** Ends them: by preparation, commit or abort. */
    public TransactionEnds ends(WriteParts parts) {
        return new TransactionEnds(parts, this);
    }

    /** It is about to be proposed, or has nothing to propose. */
    void close(Transaction transaction, Transaction.State next) {
        transaction.become(next);
        counters.committed();
        whenEnded.accept(transaction.lsid(), transaction.number());
        transaction.view().close();
    }

    /** Its statements are over, and it is about to be stored. */
    void prepare(Transaction transaction) {
        whenEnded.accept(transaction.lsid(), transaction.number());
        transaction.prepare();
    }

    void end(Transaction transaction, boolean asked) {
        if (transaction.state() == Transaction.State.IN_PROGRESS) {
            whenEnded.accept(transaction.lsid(), transaction.number());
            transaction.abort(asked);
            counters.aborted();
        }
    }

    /**
     * A session goes on to this number with a retryable write. Called under its lock.
     *
     * @throws io.ostraka.core.error.CommandException 217 if it is that of the open transaction, for whose locks the write would wait
     *     while the transaction waits for the session
     */
    public void overtaken(RawDocument lsid, long number) {
        known(lsid).ifPresent(last -> {
            checkNotOlder(number, last.number());
            if (last.number() == number && last.state() == Transaction.State.IN_PROGRESS) {
                throw INCOMPLETE_TRANSACTION_HISTORY.because(
                        "txnNumber %d of this session belongs to an open transaction; use a higher one", number);
            }
            if (last.number() < number) {
                end(last, false);
            }
        });
    }

    /** A session is over: what it has open is aborted, at once or when the statement that runs has ended. */
    public void sessionEnded(RawDocument lsid) {
        known(lsid).ifPresent(transaction -> {
            abortUnless(transaction, NO_SUCH_TRANSACTION.because("the session of the transaction has ended"));
        });
    }

    /** Aborts those that are too old. */
    public void expire(long nowNanos) {
        for (Transaction transaction : open()) {
            if (nowNanos - transaction.startedNanos() > lifetimeNanos) {
                abortUnless(
                        transaction,
                        TRANSACTION_EXCEEDED_LIFETIME_LIMIT_SECONDS.because(
                                "The transaction exceeded the limit of %d seconds (transactionLifetimeLimitSeconds)",
                                lifetimeNanos / 1_000_000_000));
            }
        }
    }

    /**
     * Aborts those that have locked a document of a range: what is to be handed over to another shard has waited long enough.
     * Prepared ones stay.
     *
     * @param collection its ident
     */
    public void abortIn(int collection, KeyRange range) {
        for (Transaction transaction : open()) {
            if (transaction.locks().anyShardKey((ident, key) -> ident == collection && range.contains(key))) {
                abortUnless(
                        transaction,
                        WRITE_CONFLICT.because(
                                "The transaction was aborted by a chunk migration. Retry the transaction."));
            }
        }
    }

    /** Aborts it, or ends the statement that runs in it, and that aborts it. */
    private void abortUnless(Transaction transaction, CommandException reason) {
        try (LockSet session = transaction.term().locks().begin()) {
            if (session.trySession(transaction.lsid())) {
                end(transaction, false);
                return;
            }
        }
        for (Running each : running.values()) {
            if (each.transaction() == transaction) {
                each.operation().kill(reason);
            }
        }
    }

    TransactionCounters counters() {
        return counters;
    }

    /** For {@code serverStatus.transactions}. */
    public BsonDocument shown(View now) {
        return counters.toBson(open().size(), running.size(), PreparedRows.count(now));
    }
}
