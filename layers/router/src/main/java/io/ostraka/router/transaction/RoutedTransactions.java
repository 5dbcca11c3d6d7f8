package io.ostraka.router.transaction;

import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.remote.Threads;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The latest transaction of each session on a router. The least recently used are evicted. Thread-safe. */
@NullMarked
public final class RoutedTransactions {
    /** An entry takes about 1 KB. */
    private static final long MAX_SESSIONS = Math.min(50_000, HeapShare.ROUTED_TRANSACTIONS.bytes() / 1_024);

    /** The sessions that stay idle, so that the last commit of each has time to arrive. */
    private static final int RESTING_SESSIONS = 8;

    private final Map<RawDocument, RoutedTransaction> bySession = new LinkedHashMap<>(16, 0.75f, true);
    /** Reusing internal sessions keeps their number at the peak concurrency. */
    private final Deque<TransactionId> idleInternalSessions = new ArrayDeque<>();

    /** These are apart because a shard may still have their last transaction prepared, which would delay the next one there. */
    private final Deque<TransactionId> idleOneStepSessions = new ArrayDeque<>();

    private final RouterTransactionCounters counters = new RouterTransactionCounters();
    private final TransactionCommitter committer;
    private final TransactionStart.Source starts;
    private final Ids ids;

    public RoutedTransactions(Shards shards, Threads threads, TransactionStart.Source starts, Clock clock, Ids ids) {
        committer = new TransactionCommitter(shards, threads, counters, clock);
        this.starts = starts;
        this.ids = ids;
    }

    public TransactionCommitter committer() {
        return committer;
    }

    /** Returns the transaction of a client's statement, and starts it for the first statement. */
    public RoutedTransaction startOrContinue(Operation operation) {
        if (operation.options().transaction() != Operation.InTransaction.STARTS) {
            return get(operation);
        }
        RoutedTransaction transaction = create(operation);
        register(transaction).ifPresent(replaced -> committer.abortImplicitly(replaced, "superseded"));
        counters.started();
        ConnectionPins.pin(operation.client().connection(), transaction);
        return transaction;
    }

    private RoutedTransaction create(Operation operation) {
        TransactionId id = TransactionId.of(operation);
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        if (concern.get("atClusterTime") instanceof BsonTimestamp at) {
            return new RoutedTransaction(
                    id,
                    new ParticipantOptions(ParticipantOptions.Snapshot.EXACT, at.getValue(), Optional.empty()),
                    OptionalLong.empty());
        }
        TransactionStart start = starts.of(operation);
        return new RoutedTransaction(
                id,
                new ParticipantOptions(
                        ParticipantOptions.Snapshot.AT_LEAST, start.earliest().getValue(), Optional.empty()),
                start.unverifiedNanos());
    }

    private synchronized Optional<RoutedTransaction> register(RoutedTransaction transaction) {
        if (find(transaction.id()).isPresent()) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot start a transaction with txnNumber %d on this session because that number has been used; use a higher one",
                    transaction.id().number());
        }
        RoutedTransaction replaced = bySession.put(transaction.id().lsid(), transaction);
        return Optional.ofNullable(
                bySession.size() > MAX_SESSIONS
                        ? bySession.remove(bySession.keySet().iterator().next())
                        : replaced);
    }

    /** Returns an operation's transaction, or throws NoSuchTransaction. */
    public RoutedTransaction get(Operation operation) {
        TransactionId id = TransactionId.of(operation);
        return find(id).orElseThrow(id::notFound);
    }

    /** Returns a transaction if it ran on this router. Throws TransactionTooOld if its session has a newer one. */
    public synchronized Optional<RoutedTransaction> find(TransactionId id) {
        RoutedTransaction known = bySession.get(id.lsid());
        if (known != null && known.id().number() > id.number()) {
            throw ErrorCode.TRANSACTION_TOO_OLD.because(
                    "Cannot continue transaction %d: a newer one with txnNumber %d has already started",
                    id.number(), known.id().number());
        }
        return Optional.ofNullable(known).filter(transaction -> transaction.id().equals(id));
    }

    /** Returns the runner for the transactions that carry out parts of a client's write. */
    public TransactionRunner runner(Operation write) {
        return new TransactionRunner(this, ids, write);
    }

    /** Returns the ID for a transaction that a shard commits by itself. */
    public synchronized TransactionId startOneStep() {
        return next(idleOneStepSessions.size() > RESTING_SESSIONS ? idleOneStepSessions.pollFirst() : null);
    }

    /** Allows the reuse of a session whose transaction has a known outcome. */
    public synchronized void releaseOneStep(TransactionId id) {
        idleOneStepSessions.addLast(id);
    }

    private TransactionId next(@Nullable TransactionId last) {
        return last == null
                ? new TransactionId(
                        new RawBuilder().put("id", new BsonBinary(ids.uuid())).build(), 1)
                : new TransactionId(last.lsid(), last.number() + 1);
    }

    synchronized InternalTransaction startInternal(Operation write) {
        TransactionId id = next(idleInternalSessions.pollFirst());
        RoutedTransaction transaction = new RoutedTransaction(
                id,
                new ParticipantOptions(
                        ParticipantOptions.Snapshot.LATEST,
                        0,
                        write.options().txnNumber().isPresent()
                                ? Optional.of(TransactionId.of(write))
                                : Optional.empty()),
                OptionalLong.empty());
        bySession.put(id.lsid(), transaction);
        return new InternalTransaction(
                this,
                transaction,
                write.part(write.command(), write.request(), write.options().inTransaction(id.lsid(), id.number())));
    }

    synchronized void releaseInternal(RoutedTransaction transaction) {
        bySession.remove(transaction.id().lsid());
        if (transaction.state() != RoutedTransaction.State.COMMITTING_WRITERS) {
            idleInternalSessions.addFirst(transaction.id());
        }
    }

    /** Removes an ended session, and aborts its open transaction. */
    public synchronized void forget(RawDocument lsid) {
        Optional.ofNullable(bySession.remove(lsid)).ifPresent(committer::abortInBackground);
    }

    /** Returns {@code serverStatus.transactions}. */
    public BsonDocument statistics() {
        return counters.toBson().append("currentOpen", new BsonInt64(open().size()));
    }

    /** Returns the clients' open transactions. */
    List<RoutedTransaction> open() {
        List<RoutedTransaction> known;
        synchronized (this) {
            known = List.copyOf(bySession.values());
        }
        return known.stream().filter(RoutedTransaction::isOpenForClient).toList();
    }
}
