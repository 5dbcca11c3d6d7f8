package io.ostraka.core.operation;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryAdmission;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.RunPermits;
import io.ostraka.core.time.Signal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * A running command with its client, deadline, session and concerns. Thread-safe: only its kill signal, flags and
 * statistics are mutable.
 */
public final class Operation {
    /** Whether a request is a statement of a multi-document transaction. */
    public enum InTransaction {
        NO,
        /** The first statement, with {@code startTransaction: true}. */
        STARTS,
        /** A later statement, or the commit or abort. */
        CONTINUES
    }

    /** The generic fields of the request. */
    public record Options(
            String database,
            Optional<RawDocument> lsid,
            OptionalLong txnNumber,
            InTransaction transaction,
            List<Integer> stmtIds,
            Optional<RawDocument> readConcern,
            Optional<RawDocument> writeConcern,
            Optional<RawDocument> readPreference,
            Optional<RawDocument> shardVersion,
            Optional<RawDocument> databaseVersion,
            Optional<org.bson.BsonValue> comment) {
        /** Returns the statement ID at a position in the batch: as sent, or counted up from the last one sent. */
        public int statement(int place) {
            if (place < stmtIds.size()) {
                return stmtIds.get(place);
            }
            return stmtIds.isEmpty() ? place : stmtIds.getLast() + place - stmtIds.size() + 1;
        }

        /** Returns options for a nested write, which inherits only the write concern and comment. */
        public Options ofWrite(String writtenTo) {
            return new Options(
                    writtenTo,
                    Optional.empty(),
                    OptionalLong.empty(),
                    InTransaction.NO,
                    List.of(),
                    Optional.empty(),
                    writeConcern,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    comment);
        }

        /** Returns a copy with another read concern. */
        public Options withReadConcern(RawDocument other) {
            return new Options(
                    database,
                    lsid,
                    txnNumber,
                    transaction,
                    stmtIds,
                    Optional.of(other),
                    writeConcern,
                    readPreference,
                    shardVersion,
                    databaseVersion,
                    comment);
        }

        /** Returns a copy with another read preference. Empty selects the primary. */
        public Options withReadPreference(Optional<RawDocument> other) {
            return new Options(
                    database,
                    lsid,
                    txnNumber,
                    transaction,
                    stmtIds,
                    readConcern,
                    writeConcern,
                    other,
                    shardVersion,
                    databaseVersion,
                    comment);
        }

        public Options withShardVersion(RawDocument version) {
            return new Options(
                    database,
                    lsid,
                    txnNumber,
                    transaction,
                    stmtIds,
                    readConcern,
                    writeConcern,
                    readPreference,
                    Optional.of(version),
                    databaseVersion,
                    comment);
        }

        /** Returns options for a nested read, which inherits only the read preference and comment. */
        public Options ofRead(String readFrom) {
            return new Options(
                    readFrom,
                    Optional.empty(),
                    OptionalLong.empty(),
                    InTransaction.NO,
                    List.of(),
                    Optional.empty(),
                    Optional.empty(),
                    readPreference,
                    Optional.empty(),
                    Optional.empty(),
                    comment);
        }

        /** Returns options for sending some of the statements as a separate command. */
        public Options ofStatements(String writtenTo, List<Integer> numbers) {
            return new Options(
                    writtenTo,
                    lsid,
                    txnNumber,
                    transaction,
                    List.copyOf(numbers),
                    readConcern,
                    writeConcern,
                    readPreference,
                    Optional.empty(),
                    Optional.empty(),
                    comment);
        }

        /** Returns these options with the shard and database versions of others. */
        public Options withVersionsOf(Options other) {
            return new Options(
                    database,
                    lsid,
                    txnNumber,
                    transaction,
                    stmtIds,
                    readConcern,
                    writeConcern,
                    readPreference,
                    other.shardVersion,
                    other.databaseVersion,
                    comment);
        }

        /** Returns options for a statement of an internal transaction. The statement IDs stay the client's. */
        public Options inTransaction(RawDocument session, long number) {
            return new Options(
                    database,
                    Optional.of(session),
                    OptionalLong.of(number),
                    InTransaction.CONTINUES,
                    stmtIds,
                    Optional.empty(),
                    writeConcern,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    comment);
        }

        /** Returns options whose session belongs to a user. */
        public Options ownedBy(Client client) {
            return client.user().digest().isEmpty() || lsid.isEmpty()
                    ? this
                    : new Options(
                            database,
                            client.connection().session(client.user(), lsid.get()),
                            txnNumber,
                            transaction,
                            stmtIds,
                            readConcern,
                            writeConcern,
                            readPreference,
                            shardVersion,
                            databaseVersion,
                            comment);
        }

        /** Returns default options for a database. */
        public static Options of(String database) {
            return new Options(
                    database,
                    Optional.empty(),
                    OptionalLong.empty(),
                    InTransaction.NO,
                    List.of(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }
    }

    /** Creates an operation for background work, such as TTL deletion. */
    public static Operation ofProcess(String name, String database, Deadline deadline) {
        return new Operation(
                0,
                Client.INTERNAL,
                name,
                RawDocument.EMPTY,
                Options.of(database),
                deadline,
                deadline.clock().nanos());
    }

    /** The comment with which shard key analysis marks its reads. */
    public static final String ANALYSIS_COMMENT = "ostraka.analysis";

    private static final long KILL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final long id;
    private final Client client;
    private final String command;
    private final RawDocument request;
    private final Options options;
    private final Deadline deadline;
    private final long startedNanos;
    private final OperationWrites writes;
    private final KillSignal mark;
    private final TimeSlice slice;
    private final AtomicReference<QueryTime> queryTime;
    private final MemoryAccount memory = MemoryAccount.current();
    private final OperationStats examined;
    private volatile boolean outlivesClient;

    public Operation(
            long id,
            Client client,
            String command,
            RawDocument request,
            Options options,
            Deadline deadline,
            long startedNanos) {
        this(
                id,
                client,
                command,
                request,
                options,
                deadline,
                startedNanos,
                new CompletableFuture<>(),
                new OperationWrites());
    }

    /** Creates an operation that is killed when {@code killed} completes. */
    public Operation(
            long id,
            Client client,
            String command,
            RawDocument request,
            Options options,
            Deadline deadline,
            long startedNanos,
            CompletableFuture<CommandException> killed,
            OperationWrites writes) {
        this(
                id,
                client,
                command,
                request,
                options,
                deadline,
                startedNanos,
                new KillSignal(killed),
                writes,
                new OperationStats(deadline.clock()),
                new TimeSlice(deadline.clock(), startedNanos),
                new AtomicReference<>());
    }

    private Operation(
            long id,
            Client client,
            String command,
            RawDocument request,
            Options options,
            Deadline deadline,
            long startedNanos,
            KillSignal mark,
            OperationWrites writes,
            OperationStats examined,
            TimeSlice slice,
            AtomicReference<QueryTime> queryTime) {
        this.queryTime = queryTime;
        this.writes = writes;
        this.examined = examined;
        this.id = id;
        this.client = client;
        this.command = command;
        this.request = request;
        this.options = options;
        this.deadline = deadline;
        this.startedNanos = startedNanos;
        this.mark = mark;
        this.slice = slice;
    }

    /** Creates a nested command, such as a pipeline's write, that shares this operation's kill signal and deadline. */
    public Operation part(String name, RawDocument body, Options ofPart) {
        return new Operation(
                id, client, name, body, ofPart, deadline, startedNanos, mark, writes, examined, slice, queryTime);
    }

    /** Returns a copy without a read preference, for nested reads that must not be stale. */
    public Operation onPrimary() {
        return part(command, request, options.withReadPreference(Optional.empty()));
    }

    /** Returns a copy without a deadline, for commands whose {@code maxTimeMS} is an await time. */
    public Operation unhurried() {
        return new Operation(
                id,
                client,
                command,
                request,
                options,
                Deadline.never(deadline.clock()),
                startedNanos,
                mark,
                writes,
                examined,
                slice,
                queryTime);
    }

    /** Returns a copy with its own kill signal, for a request that can be cancelled alone. */
    public Operation cancellable() {
        Operation copy = new Operation(id, client, command, request, options, deadline, startedNanos);
        copy.queryTime.set(queryTime.get());
        examined.shape().ifPresent(copy.examined::setShape);
        return copy;
    }

    /** Creates a subtask that shares the kill signal and has its own deadline. */
    public Operation task(String name, Deadline until) {
        return new Operation(
                id,
                client,
                name,
                RawDocument.EMPTY,
                options,
                until,
                until.clock().nanos(),
                mark,
                new OperationWrites(),
                new OperationStats(until.clock()),
                new TimeSlice(until.clock(), until.clock().nanos()),
                new AtomicReference<>());
    }

    /**
     * Runs an attempt again whenever it is refused memory while it is repeatable, after waiting for admission.
     *
     * @see MemoryAdmission#repeating
     */
    public <T> T repeatIfRefused(BooleanSupplier repeatable, Supplier<T> attempt) {
        return memory.admission().repeating(repeatable, deadline.clock(), this::waitForMemory, attempt);
    }

    /** Waits as {@link #waitFor} does, for admission to the memory pool. */
    public void waitForMemory(CompletableFuture<?> admitted, long nanosAtMost) {
        var _ = waits().during(Waits.Kind.MEMORY, "", () -> waitFor(admitted, nanosAtMost));
    }

    /** The waits of this operation and its nested commands. */
    public Waits waits() {
        return examined.waits();
    }

    /** Whether running the whole command again, here or by its client, has the same result as running it once. */
    public boolean isRepeatable() {
        return !isInTransaction() && writes.isRepeatable(options.txnNumber().isPresent());
    }

    /** Whether an error is an overload that should fail the whole command, since that or its transaction can be repeated. */
    public boolean repeatsAfter(CommandException error) {
        return error.isOverload() && (isInTransaction() || isRepeatable());
    }

    /** The account of the request on whose thread this operation was created. */
    public MemoryAccount memory() {
        return memory;
    }

    /** The execution statistics, including nested commands. */
    public OperationStats examined() {
        return examined;
    }

    /** The number {@code currentOp} shows and {@code killOp} takes. */
    public long id() {
        return id;
    }

    /** Whether this is a statement of a multi-document transaction, or its end. */
    public boolean isInTransaction() {
        return options.transaction() != InTransaction.NO;
    }

    /** Returns the request's comment. A {@code getMore} without one has that of its cursor. */
    public Optional<BsonValue> comment() {
        if (options.comment().isPresent() || examined.cursor().isEmpty()) {
            return options.comment();
        }
        return Optional.ofNullable(examined.cursor().get().originatingCommand().get("comment"));
    }

    /** Whether this read belongs to shard key analysis, so that workload statistics omit it. */
    public boolean isAnalysis() {
        return command.equals("analyzeShardKey")
                || (options.comment().orElse(null) instanceof BsonString comment
                        && comment.getValue().equals(ANALYSIS_COMMENT));
    }

    public Client client() {
        return client;
    }

    /** Throws OperationNotSupportedInTransaction inside a transaction. */
    public void refuseInTransaction(String what) {
        if (isInTransaction()) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "%s cannot be used in a multi-document transaction", what);
        }
    }

    /** Rejects {@code $out} and {@code $merge} in a transaction or with linearizable read concern. */
    public void checkMayOutput() {
        refuseInTransaction("$out and $merge");
        boolean linearizable = options.readConcern()
                .map(concern -> concern.find("level"))
                .filter(level -> level.string().equals("linearizable"))
                .isPresent();
        if (linearizable) {
            throw INVALID_OPTIONS.because("$out and $merge cannot be used with the read concern 'linearizable'");
        }
    }

    public String command() {
        return command;
    }

    /** The body as it came, for forwarding and for {@code currentOp}. */
    public RawDocument request() {
        return request;
    }

    public Options options() {
        return options;
    }

    public String database() {
        return options.database();
    }

    public Deadline deadline() {
        return deadline;
    }

    public long startedNanos() {
        return startedNanos;
    }

    /** Records that the operation may have written. */
    public void proposes() {
        writes.markProposed();
    }

    /** Pauses. Throws as {@link #checkAlive} does if the operation is killed or times out meanwhile. */
    public void sleep(Duration duration) {
        boolean unused = waitFor(new CompletableFuture<>(), duration.toNanos());
    }

    /** Whether the operation may have written, locally or remotely. */
    public boolean hasProposed() {
        return writes.hasProposed();
    }

    /** The writes of this operation and its nested commands. */
    public OperationWrites writes() {
        return writes;
    }

    /** Sets whether the operation continues after its client disconnects or stops waiting. {@link #kill} still ends it. */
    public void setOutlivesClient(boolean outlives) {
        outlivesClient = outlives;
    }

    public boolean outlivesClient() {
        return outlivesClient;
    }

    /** Kills this operation when its sender cancels it, unless it {@linkplain #setOutlivesClient outlives its client}. */
    public void killWith(CompletableFuture<CommandException> canceled) {
        var _ = canceled.thenAccept(new Consumer<>() {
            @Override
            public void accept(CommandException reason) {
                if (!outlivesClient) {
                    kill(reason);
                }
            }
        });
    }

    /**
     * Prepares this thread to run the request of another server in this process, as a wait for that server would. A kill of this
     * operation then completes {@code killed}. Pair it with {@link #endLocalCall} in a finally block.
     */
    public void beginLocalCall(CompletableFuture<CommandException> killed) {
        slice.release();
        mark.forwardTo(killed);
        RunPermits.beginWait();
    }

    public void endLocalCall(CompletableFuture<CommandException> killed) {
        RunPermits.endWait();
        mark.stopForwarding(killed);
        slice.restart();
    }

    /** Makes the next {@link #checkAlive} throw {@code reason}. The first reason is kept. */
    public void kill(CommandException reason) {
        mark.kill(reason);
    }

    /**
     * Waits for a result until the operation is killed or times out. A kill does not interrupt the thread, because
     * that would close its socket.
     */
    public <T> T await(CompletableFuture<T> future) {
        return await(future, deadline.nanosLeft(), () -> MAX_TIME_MS_EXPIRED.because("operation exceeded time limit"));
    }

    /** Waits for a result, and throws the exception from {@code late} after the timeout. */
    public <T> T await(CompletableFuture<T> future, long nanosAtMost, Supplier<CommandException> late) {
        park(future, nanosAtMost);
        if (!future.isDone()) {
            checkAlive();
            throw late.get();
        }
        try {
            return future.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof CommandException known) {
                throw known;
            }
            throw failed;
        }
    }

    /**
     * Waits for a future and returns whether it completed. Throws as {@link #checkAlive} does. It leaves no callback on the future.
     * A failed future does not hide a kill, because a loop that waits for it again would never end.
     */
    public boolean waitFor(CompletableFuture<?> future, long nanosAtMost) {
        park(future, nanosAtMost);
        if (!future.isDone() || future.isCompletedExceptionally()) {
            checkAlive();
        }
        return future.isDone();
    }

    /** Runs a tailable cursor's wait for new data, which does not count towards the operation's reported duration. */
    public <T> T awaitData(Supplier<T> wait) {
        long start = deadline.clock().nanos();
        try {
            return wait.get();
        } finally {
            examined.addIdleNanos(deadline.clock().nanos() - start);
        }
    }

    private void park(CompletableFuture<?> future, long nanosAtMost) {
        try {
            if (!future.isDone()) {
                slice.release();
                mark.await(future, deadline.clock(), Math.min(nanosAtMost, deadline.nanosLeft()));
                slice.restart();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        }
    }

    /** Waits for a condition that is checked after each signal. Returns false if {@code until} passes first. */
    public boolean await(Signal signal, BooleanSupplier holds, Deadline until) {
        while (true) {
            CompletableFuture<Void> ring = signal.next();
            if (holds.getAsBoolean()) {
                return true;
            }
            if (until.hasPassed()) {
                return false;
            }
            boolean unused = waitFor(ring, until.nanosLeft());
        }
    }

    /**
     * Acquires a lock that is held across remote calls. The deadline or a kill ends the wait. Throws
     * ExceededTimeLimit after the timeout.
     */
    public void awaitLock(Lock lock, long nanosAtMost) {
        RunPermits.beginWait();
        try {
            if (!tryLock(lock, Math.min(nanosAtMost, deadline.nanosLeft()))) {
                checkAlive();
                throw EXCEEDED_TIME_LIMIT.because(
                        "Timed out after %d seconds waiting for a concurrent request to another server. Retry the operation.",
                        nanosAtMost / 1_000_000_000L);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        } finally {
            RunPermits.endWait();
        }
    }

    private boolean tryLock(Lock lock, long nanos) throws InterruptedException {
        // Waking on a real timer would make a simulation run differ from its replay.
        long interval = deadline.clock().equals(Clock.SYSTEM) ? KILL_CHECK_NANOS : nanos;
        for (long left = nanos; !lock.tryLock(Math.min(left, interval), TimeUnit.NANOSECONDS); left -= interval) {
            if (left <= interval) {
                return false;
            }
            checkNotCanceled();
        }
        return true;
    }

    /**
     * Throws if the operation was killed or has timed out, and yields periodically. Call it at least every few
     * milliseconds of work.
     */
    public void checkAlive() {
        checkNotCanceled();
        if (Thread.currentThread().isInterrupted()) {
            throw INTERRUPTED.because("The thread of the operation received an interrupt");
        }
        if (slice.used(this, mark)) {
            checkNotCanceled();
        }
    }

    /** Throws if the operation was killed or timed out. Never waits, and any thread may call it. */
    public void checkNotCanceled() {
        CommandException reason = mark.reason();
        if (reason != null) {
            throw reason;
        }
        if (deadline.hasPassed()) {
            throw MAX_TIME_MS_EXPIRED.because("operation exceeded time limit");
        }
    }

    /** Lets the next long operation run. */
    void releaseCpu() {
        slice.end(this);
    }

    /** Whether the operation was killed or has missed its deadline. That of a {@code getMore} only ends its wait for data. */
    boolean isAbandoned() {
        return mark.reason() != null || (deadline.hasPassed() && !command.equals("getMore"));
    }

    /** Runs the part of a write that holds document or key locks. It gets a core first, because other writes may wait for it. */
    public <T> T holdingLocks(Supplier<T> work) {
        boolean previous = slice.setHoldsLocks(true);
        try {
            return work.get();
        } finally {
            var _ = slice.setHoldsLocks(previous);
        }
    }

    /** Fixes the time of this operation and its parts, unless it is already fixed. Returns the time in effect. */
    public QueryTime fixQueryTime(QueryTime proposed) {
        return queryTime.updateAndGet(fixed -> fixed != null ? fixed : proposed);
    }

    public Optional<QueryTime> queryTime() {
        return Optional.ofNullable(queryTime.get());
    }
}
