package io.ostraka.node.transaction;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.OpenTransaction;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.Transaction.State;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The transactions of one member, at most one per session. Open ones exist only in memory and end with the term. Thread-safe. */
@NullMarked
public final class Transactions {
    /** The default of {@code transactionLifetimeLimitSeconds}. */
    public static final int LIFETIME_SECONDS = 60;

    private static final int MAX_OPEN = 10_000;
    /** An entry takes about 200 bytes. */
    private static final int MAX_SESSIONS = 100_000;
    /** An internal transaction blocks the retries of its write, so it must not outlive a failed router for long. */
    private static final long INTERNAL_IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Time for a reply to reach the router, and for its contents to reach other shards: 4 s per MB. */
    private static final long TRANSFER_NANOS_PER_BYTE = 4_000;

    /** The transfer time while the router sends heartbeats: 100 s per MB. It has a limit because expiry ends deadlocks. */
    private static final long SLOW_TRANSFER_NANOS_PER_BYTE = 100_000;

    /** Longer than a client retries a commit. The outcome of a transaction that wrote is also in its session record. */
    private static final long OUTCOME_RETENTION_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Running(Operation operation, Transaction transaction) {}

    private final WriteUnits units;
    private final SessionWriter sessions;
    private final Clock clock;
    private final Map<RawDocument, Transaction> open = new ConcurrentHashMap<>();
    private final LinkedHashMap<RawDocument, Transaction.Status> latest = new LinkedHashMap<>();
    /** By operation ID, which nested commands share. */
    private final Map<Long, Running> running = new ConcurrentHashMap<>();

    private final TransactionCounters counters = new TransactionCounters();
    private @Nullable PrimaryState watched;
    private volatile long lifetimeNanos = TimeUnit.SECONDS.toNanos(LIFETIME_SECONDS);
    private volatile ObjLongConsumer<RawDocument> whenEnded = (_, _) -> {};

    public Transactions(WriteUnits units, SessionWriter sessions, Clock clock) {
        this.units = units;
        this.sessions = sessions;
        this.clock = clock;
    }

    public void setLifetime(long seconds) {
        lifetimeNanos = TimeUnit.SECONDS.toNanos(seconds);
    }

    long lifetimeNanos() {
        return lifetimeNanos;
    }

    /** Sets the listener that receives the session and number of each transaction that stops accepting statements. */
    public void whenEnded(ObjLongConsumer<RawDocument> listener) {
        whenEnded = listener;
    }

    /** Returns the transaction of a running statement. */
    public Optional<Transaction> of(Operation operation) {
        return operation.isInTransaction()
                ? Optional.ofNullable(running.get(operation.id())).map(Running::transaction)
                : Optional.empty();
    }

    /** Borrows the snapshot of a statement's transaction, for reading a scope. */
    public Optional<Snapshot> view(Operation operation, ReadScope scope) {
        return of(operation)
                .map(transaction -> transaction.viewOf(scope, operation).borrowed());
    }

    /** Throws SnapshotUnavailable if a statement's snapshot may lack the global index entry of an acknowledged insert. */
    public void verifyEntries(Operation operation, ReadScope scope) {
        of(operation).ifPresent(transaction -> transaction.verifier().verifyEntries(scope, operation));
    }

    private synchronized Optional<Transaction.Status> latest(RawDocument lsid) {
        return Optional.ofNullable(latest.get(lsid));
    }

    Optional<Transaction.Status> find(TransactionId id) {
        return latest(id.lsid()).filter(status -> status.number == id.number());
    }

    Optional<Transaction> findOpen(TransactionId id) {
        return Optional.ofNullable(open.get(id.lsid()))
                .filter(transaction -> transaction.number() == id.number()
                        && !transaction.primary().leadership().isOver());
    }

    /**
     * A command to run in a transaction.
     *
     * @param restart whether a first statement may replace the transaction of the same number
     */
    public record Statement(
            Operation operation,
            boolean restart,

            Supplier<Transaction.ReadPoint> snapshot,
            Supplier<RawDocument> body) {}

    /** Runs a statement, and starts the transaction for the first one. An error or write error aborts it. */
    public RawDocument run(Statement statement) {
        Operation operation = statement.operation();
        boolean first = operation.options().transaction() == Operation.InTransaction.STARTS;
        if (operation.options().writeConcern().isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "writeConcern is not allowed within a multi-statement transaction; specify it on commitTransaction");
        }
        if (!first && operation.options().readConcern().isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Only the first command in a transaction may specify a readConcern");
        }
        TransactionId id = TransactionId.of(operation);

        sessions.prepare(operation);
        PrimaryState primary = units.primary();
        try (LockSet _ = primary.prepared().session(id.lsid(), id.number(), operation)) {
            if (primary.prepared().find(id.lsid(), id.number()).isPresent()) {
                throw ErrorCode.PREPARED_TRANSACTION_IN_PROGRESS.because(
                        "Cannot call any operation other than abort, prepare or commit on a prepared transaction");
            }
            return first ? runFirst(primary, id, statement) : execute(resume(id), statement);
        }
    }

    /**
     * Ordinary writes queue for a document's lock, so an internal transaction that only retried would never get a hot
     * document. After a conflict it queues too, and restarts with that lock. It does not queue if it may hold locks on
     * another shard, or behind a transaction, which can stay open for long.
     */
    private RawDocument runFirst(PrimaryState primary, TransactionId id, Statement statement) {
        Transaction transaction = start(units.begin(primary), id, statement);
        try {
            return execute(transaction, statement);
        } catch (CommandException error) {
            Transaction.Conflict conflict = transaction
                    .conflict()
                    .filter(_ -> ParticipantOptions.mayQueue(statement.operation())
                            && error.code() == ErrorCode.WRITE_CONFLICT)
                    .filter(found -> !primary.locks().isHeldByTransaction(found.collection(), found.id()))
                    .orElseThrow(() -> error);
            return execute(restartWithLock(transaction, statement, conflict), statement);
        }
    }

    private Transaction restartWithLock(Transaction aborted, Statement statement, Transaction.Conflict conflict) {
        WriteUnit unit = units.begin(aborted.primary());
        try {
            unit.locks().document(conflict.collection(), conflict.id(), conflict.shardKey(), statement.operation());
            return start(unit, aborted.id(), statement);
        } catch (RuntimeException | Error failure) {
            unit.close();
            throw failure;
        }
    }

    private RawDocument execute(Transaction transaction, Statement statement) {
        Operation operation = statement.operation();
        running.put(operation.id(), new Running(operation, transaction));
        transaction.beginCommand(operation);
        int changesBefore = transaction.changes().soFar().size();
        boolean continues = false;
        try {
            RawDocument reply = operation.repeatIfRefused(
                    () -> operation.writes().isRepeatable(false) && transaction.isUnchangedSince(changesBefore),
                    statement.body());
            operation.checkAlive();
            transaction.storeResults();
            continues = transaction.continuesAfter(reply);
            return transaction.reply(reply);
        } catch (CommandException error) {
            continues = operation.options().transaction() != Operation.InTransaction.STARTS
                    && RetryLabels.needsRetargeting(error.code())
                    && transaction.isUnchangedSince(changesBefore);
            throw error;
        } finally {
            running.remove(operation.id());
            transaction.endCommand();
            transaction.changes().completion().effects().moveTo(operation);
            transaction.markActive(operation.startedNanos(), clock.nanos());
            if (!continues) {
                end(transaction, false);
            }
        }
    }

    private Transaction start(WriteUnit unit, TransactionId id, Statement statement) {
        long highest = Math.max(
                latest(id.lsid()).map(status -> status.number).orElse(-1L),
                sessions.find(id.lsid()).map(SessionRecord::number).orElse(-1L));
        checkNotOlder(id.number(), highest);
        boolean restarts =
                (statement.restart() || statement.operation().client().ofCluster())
                        && find(id).filter(status -> status.state == State.IN_PROGRESS || status.state == State.ABORTED)
                                .isPresent();
        if (id.number() == highest && !restarts) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot start a transaction with txnNumber %d on this session because that number has been used; use a higher one",
                    id.number());
        }
        Optional.ofNullable(open.get(id.lsid())).ifPresent(previous -> end(previous, false));
        if (open.size() >= MAX_OPEN) {
            throw ErrorCode.RESOURCE_EXHAUSTED.because(
                    "Cannot start a transaction: the limit of %d open transactions is reached", MAX_OPEN);
        }
        Transaction transaction = new Transaction(
                unit, units.snapshots(), statement.snapshot().get(), clock.nanos(), statement.operation());
        if (!register(transaction)) {
            transaction.moveTo(State.ABORTED);
            throw ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                    "The primary stepped down. Retry the transaction.");
        }
        return transaction;
    }

    /** Returns false if the transaction's term has ended. */
    private synchronized boolean register(Transaction transaction) {
        PrimaryState primary = transaction.primary();
        if (primary.leadership().isOver()) {
            return false;
        }
        open.put(transaction.lsid(), transaction);
        latest.putLast(transaction.lsid(), transaction.status());
        while (latest.size() > HeapShare.scaled(MAX_SESSIONS)) {
            latest.pollFirstEntry();
        }
        counters.started();
        if (!primary.equals(watched)) {
            watched = primary;
            primary.leadership()
                    .whenOver(() -> open.values().stream()
                            .filter(each -> each.primary().equals(primary))
                            .forEach(each -> end(each, false)));
        }
        return true;
    }

    void checkNotOlder(TransactionId id) {
        latest(id.lsid()).ifPresent(status -> checkNotOlder(id.number(), status.number));
    }

    private static void checkNotOlder(long number, long highest) {
        if (number < highest) {
            throw ErrorCode.TRANSACTION_TOO_OLD.because(
                    "Cannot start transaction %d on this session because a newer one with txnNumber %d has already started",
                    number, highest);
        }
    }

    /** Returns an open transaction, or throws the reason why it is not open. */
    Transaction resume(TransactionId id) {
        checkNotOlder(id);
        return findOpen(id)
                .orElseThrow(() -> isCommitted(id)
                        ? ErrorCode.TRANSACTION_COMMITTED.because(
                                "Transaction with { txnNumber: %d } has been committed.", id.number())
                        : id.notFound());
    }

    /** The caller holds the session's lock, so no commit is in flight. */
    boolean isCommitted(TransactionId id) {
        return findOpen(id).isEmpty()
                && (find(id).filter(status -> status.state == State.COMMITTED).isPresent()
                        || sessions.find(id.lsid())
                                .filter(record -> record.number() == id.number() && record.committed())
                                .isPresent());
    }

    /** Ends a transaction's statements for its prepare or commit. Throws if a step-down has just aborted it. */
    void close(Transaction transaction, State next) {
        if (!tryClose(transaction, next)) {
            throw transaction.id().notFound();
        }
        if (next != State.PREPARED) {
            counters.committed();
        }
    }

    /** Aborts a transaction if it is open. */
    void end(Transaction transaction, boolean byClient) {
        if (tryClose(transaction, State.ABORTED)) {
            transaction.status().abortedByClient = byClient;
            counters.aborted();
        }
    }

    private boolean tryClose(Transaction transaction, State next) {
        if (!open.remove(transaction.lsid(), transaction)) {
            return false;
        }
        transaction.status().changedNanos = clock.nanos();
        whenEnded.accept(transaction.lsid(), transaction.number());
        transaction.moveTo(next);
        return true;
    }

    /** Aborts a session's older transaction when a retryable write starts. The caller holds the session's lock. */
    public void overtaken(RawDocument lsid, long number) {
        checkNotOlder(new TransactionId(lsid, number));
        Transaction transaction = open.get(lsid);
        if (transaction == null) {
            return;
        }
        if (transaction.number() == number) {
            throw ErrorCode.INCOMPLETE_TRANSACTION_HISTORY.because(
                    "txnNumber %d of this session belongs to an open transaction; use a higher one", number);
        }
        end(transaction, false);
    }

    /** Aborts the open transaction of a session that has ended. */
    public void sessionEnded(RawDocument lsid) {
        Optional.ofNullable(open.get(lsid))
                .ifPresent(transaction -> interrupt(
                        transaction,
                        ErrorCode.NO_SUCH_TRANSACTION.because("the session of the transaction has ended")));
    }

    /** Aborts the transactions that have exceeded their lifetime, and ends the fences that have. */
    public void expire(long nowNanos) {
        forgetOldOutcomes(nowNanos);
        units.ifPrimary().ifPresent(primary -> {
            primary.fences().expire();
            primary.fences().promises().noteTime(nowNanos);
        });
        for (Transaction transaction : open.values()) {
            if (transaction.isCoordinating()) {
                continue;
            }
            if (transaction.isInternal()) {
                if (nowNanos - transaction.activeNanos() > INTERNAL_IDLE_NANOS + slowTransferNanos(transaction)
                        || nowNanos - transaction.heartbeatNanos()
                                > INTERNAL_IDLE_NANOS + TRANSFER_NANOS_PER_BYTE * transaction.largestReplyBytes()) {
                    var _ = abortIfIdle(transaction);
                }
            } else if (nowNanos - transaction.startedNanos() > lifetimeNanos) {
                interrupt(
                        transaction,
                        ErrorCode.TRANSACTION_EXCEEDED_LIFETIME_LIMIT_SECONDS.because(
                                "The transaction exceeded the limit of %d seconds (transactionLifetimeLimitSeconds)",
                                TimeUnit.NANOSECONDS.toSeconds(lifetimeNanos)));
            }
        }
    }

    private synchronized void forgetOldOutcomes(long nowNanos) {
        while (!latest.isEmpty()
                && nowNanos - latest.firstEntry().getValue().changedNanos > OUTCOME_RETENTION_NANOS
                && !open.containsKey(latest.firstEntry().getKey())) {
            latest.pollFirstEntry();
        }
    }

    static long slowTransferNanos(Transaction transaction) {
        return SLOW_TRANSFER_NANOS_PER_BYTE * transaction.largestReplyBytes();
    }

    /** Aborts the open transactions that keep a range from migrating. */
    public void abortIn(int collection, KeyRange range) {
        for (Transaction transaction : open.values()) {
            if (transaction.locks().hasKeyIn(collection, range)) {
                interrupt(
                        transaction,
                        ErrorCode.WRITE_CONFLICT.because(
                                "The transaction was aborted by a chunk migration. Retry the transaction."));
            }
        }
    }

    /** Aborts a transaction, or kills its running statement, which aborts it. */
    private void interrupt(Transaction transaction, CommandException reason) {
        if (!abortIfIdle(transaction)) {
            running.values().stream()
                    .filter(statement -> statement.transaction().equals(transaction))
                    .forEach(statement -> statement.operation().kill(reason));
        }
    }

    private boolean abortIfIdle(Transaction transaction) {
        try (LockSet session = transaction.primary().locks().begin()) {
            boolean idle = session.trySession(transaction.lsid());
            if (idle) {
                end(transaction, false);
            }
            return idle;
        }
    }

    /** Returns the snapshot time of the oldest open transaction, or -1. */
    public long oldestSnapshot() {
        return open.values().stream()
                .map(Transaction::snapshotTime)
                .min(Long::compareUnsigned)
                .orElse(-1L);
    }

    /** Describes the open and prepared transactions. */
    public List<OpenTransaction> describe(List<PreparedTransaction> undecided) {
        List<OpenTransaction> all = new ArrayList<>();
        open.values().forEach(transaction -> all.add(transaction.describe(lifetimeNanos)));
        for (PreparedTransaction prepared : undecided) {
            all.add(new OpenTransaction(holderOf(prepared), RawDocument.EMPTY, 0, 0, lifetimeNanos));
        }
        return all;
    }

    /** Only the primary that prepared a transaction knows its client. Other members count its age from the prepare. */
    private LockHolder holderOf(PreparedTransaction prepared) {
        TransactionId id = prepared.id();
        Optional<LockSet> locks = units.ifPrimary()
                .flatMap(primary -> primary.prepared().find(id.lsid(), id.number()))
                .map(PreparedLocks.Held::locks);
        return locks.flatMap(LockSet::holder).orElseGet(() -> {
            long ageNanos =
                    TimeUnit.MILLISECONDS.toNanos(clock.wallMillis() - 1_000 * (prepared.time() >>> Integer.SIZE));
            Operation prepare = new Operation(
                    0,
                    Client.INTERNAL,
                    "prepareTransaction",
                    RawDocument.EMPTY,
                    Operation.Options.of("admin"),
                    Deadline.never(clock),
                    clock.nanos() - ageNanos);
            LockHolder holder = new LockHolder(
                    LockHolder.Kind.PREPARED, prepare, Optional.of(new LockHolder.Session(id.lsid(), id.number())));
            locks.ifPresent(set -> set.markTransaction(holder));
            return holder;
        });
    }

    public int openCount() {
        return open.size();
    }

    TransactionCounters counters() {
        return counters;
    }

    /** Returns {@code serverStatus.transactions}. */
    public BsonDocument shown(Snapshot now) {
        return counters.toBson(open.size(), running.size(), now.prepared().size());
    }
}
