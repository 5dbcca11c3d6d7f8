package io.ostraka.router.transaction;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.command.transaction.StatementBatch;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Timeouts;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** A router's state for one transaction. Thread-safe. */
@NullMarked
public final class RoutedTransaction {
    enum State {
        OPEN,
        /** The client has requested the commit. No writer has received it yet. */
        COMMITTING_READERS,
        /** Only the coordinator knows the outcome. */
        COMMITTING_WRITERS,
        COMMITTED,
        ABORTED_BY_CLIENT,
        ABORTED
    }

    private static final Set<String> REPLACED_FIELDS = Set.of("readConcern", "writeConcern", "lsid", "txnNumber");

    private final TransactionId id;
    private final ParticipantOptions initial;
    private final OptionalLong unverifiedNanos;
    private final Set<ShardId> participants = new LinkedHashSet<>();
    private final Set<ShardId> writers = new LinkedHashSet<>();
    private final WrittenCollections written = new WrittenCollections();
    private final ReentrantLock lock = new ReentrantLock();
    private ParticipantOptions options;

    private boolean locksInParallel;
    private boolean relocates;
    private Optional<StatementBatch> batch = Optional.empty();
    private Map<ShardId, List<Integer>> batchSteps = Map.of();
    private int steps;
    /** The groups of entry changes that shards have requested and the router has not applied. */
    private int unappliedEntries;

    private boolean hasWriteError;
    private Optional<CommandException> failure = Optional.empty();
    private volatile State state = State.OPEN;
    private volatile boolean endedOnShard;

    RoutedTransaction(TransactionId id, ParticipantOptions options, OptionalLong unverifiedNanos) {
        this.unverifiedNanos = unverifiedNanos;
        this.id = id;
        this.options = options;
        initial = options;
    }

    public TransactionId id() {
        return id;
    }

    public boolean isInternal() {
        return initial.isInternal();
    }

    State state() {
        return state;
    }

    /** Whether statistics count this as a client's open transaction. */
    boolean isOpenForClient() {
        return !isInternal() && state.compareTo(State.COMMITTED) < 0 && !endedOnShard;
    }

    /** Affects only the statistics. The client learns the outcome from the shard. */
    void markEndedOnShard() {
        endedOnShard = true;
    }

    /** Returns the previous state. */
    synchronized State moveTo(State next) {
        State previous = state;
        state = next;
        written.clear();
        failure = Optional.empty();
        return previous;
    }

    /** Returns whether this is the first attempt to commit. Throws NoSuchTransaction after an abort. */
    synchronized boolean startCommit() {
        if (state == State.ABORTED || state == State.ABORTED_BY_CLIENT || unappliedEntries > 0) {
            throw id.notFound();
        }
        return state == State.OPEN && moveTo(State.COMMITTING_READERS) == State.OPEN;
    }

    synchronized boolean abortIfOpen() {
        return state == State.OPEN && moveTo(State.ABORTED) == State.OPEN;
    }

    /** Runs a command of this transaction after the previous one has ended. */
    public <T> T exclusively(Operation operation, Supplier<T> command) {
        operation.awaitLock(lock, Timeouts.PREVIOUS_STATEMENT.nanos());
        try {
            return command.get();
        } finally {
            lock.unlock();
        }
    }

    /** Throws unless the transaction accepts statements. */
    public void checkOpen() {
        switch (state) {
            case OPEN -> {}
            case ABORTED, ABORTED_BY_CLIENT -> throw id.notFound();
            case COMMITTED ->
                throw ErrorCode.TRANSACTION_COMMITTED.because(
                        "Transaction with { txnNumber: %d } has been committed.", id.number());
            case COMMITTING_READERS, COMMITTING_WRITERS ->
                throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Transaction with { txnNumber: %d } is committing. Retry commitTransaction to learn its outcome.",
                        id.number());
        }
    }

    /** Chooses the snapshot time unless a participant has. A single first participant may choose a later one. */
    public synchronized void chooseTime(int shards, Supplier<BsonTimestamp> now) {
        if (shards > 1 && options.snapshot() == ParticipantOptions.Snapshot.AT_LEAST) {
            fixTime(now.get().getValue());
        }
    }

    private void fixTime(long time) {
        options = new ParticipantOptions(ParticipantOptions.Snapshot.EXACT, time, Optional.empty());
    }

    synchronized void markLocksInParallel() {
        locksInParallel = true;
    }

    synchronized void markBatch(boolean ordered, Map<ShardId, List<Integer>> stepsByShard) {
        batch = Optional.of(new StatementBatch(ordered, List.of()));
        batchSteps = stepsByShard;
    }

    /** Only a shard's first request has statements of the client. */
    private Optional<StatementBatch> batchFor(ShardId shard) {
        List<Integer> own = participants.contains(shard) ? null : batchSteps.get(shard);
        return own == null
                ? batch
                : Optional.of(new StatementBatch(batch.orElseThrow().ordered(), own));
    }

    /** Adds a shard as a participant, and returns the command as a statement for it. */
    public synchronized RawDocument statementFor(ShardId shard, String database, RawDocument command, long nowNanos) {
        checkOpen();
        failure = failure.or(() -> written.conflict(database, command));
        if (failure.isPresent()) {
            throw failure.get();
        }
        RawBuilder statement = withoutSession(command);
        OptionalLong age = unverifiedNanos.isPresent()
                ? OptionalLong.of(nowNanos - unverifiedNanos.getAsLong())
                : OptionalLong.empty();
        options.addTo(
                id.addTo(statement),
                ++steps,
                isInternal() && !locksInParallel && writers.isEmpty(),
                relocates,
                age,
                batchFor(shard));
        if (participants.add(shard)) {
            statement.put("startTransaction", true);
        }
        return statement.build();
    }

    /** Copies a command without the fields that a transaction replaces. Its shard version and statement IDs stay. */
    public static RawBuilder withoutSession(RawDocument command) {
        RawBuilder statement = new RawBuilder(command.size() + 256);
        for (RawCursor field = command.cursor(); field.next(); ) {
            if (!REPLACED_FIELDS.contains(field.name())) {
                statement.element(field);
            }
        }
        return statement;
    }

    /** Records a participant's reply. */
    public synchronized void onReply(ShardId shard, String database, RawDocument statement, RawDocument reply) {
        endedOnShard = false;
        written.add(database, statement);
        ParticipantReply status = ParticipantReply.of(reply).orElseThrow();
        // The shard reports only the move of a batch's first statement as a transaction.
        relocates |= status.relocated().isPresent()
                && !(statement.get("stmtIds") instanceof BsonArray ids
                        && ids.getFirst().asNumber().intValue() != 0);
        if (options.snapshot() == ParticipantOptions.Snapshot.AT_LEAST) {
            fixTime(status.time());
        }
        unappliedEntries += status.entryChanges().size();
        hasWriteError |= reply.find("writeErrors") != null && !status.batched();
        if (status.wrote()) {
            writers.add(shard);
        }
    }

    /** Records a participant's error. Only errors that make the router retarget the statement are harmless. */
    public synchronized void onError(ShardId shard, RawDocument statement, CommandException error) {
        if (!RetryLabels.needsRetargeting(error.code())) {
            failure = failure.or(() -> Optional.of(error));
        } else if (statement.find("startTransaction") != null) {
            participants.remove(shard);
        }
    }

    /** Lets the next statement start the transaction on a shard again, after its first one has failed there. */
    public synchronized void rejoin(ShardId shard) {
        participants.remove(shard);
    }

    /** The error after which the transaction cannot commit, even if the statement tolerated it. */
    public synchronized Optional<CommandException> failure() {
        return failure;
    }

    /** Whether the client named the snapshot time. */
    boolean hasClientTime() {
        return initial.snapshot() == ParticipantOptions.Snapshot.EXACT;
    }

    /** Discards the first statement's participants and snapshot time. */
    synchronized void reset() {
        participants.clear();
        writers.clear();
        written.clear();
        unappliedEntries = 0;
        hasWriteError = false;
        options = initial;
        failure = Optional.empty();
    }

    public synchronized boolean hasParticipants() {
        return !participants.isEmpty();
    }

    synchronized List<ShardId> participants() {
        return List.copyOf(participants);
    }

    /** The shards that wrote, starting with the coordinator. */
    synchronized List<ShardId> writers() {
        return List.copyOf(writers);
    }

    /** The first shard that wrote. It decides the outcome. */
    public synchronized Optional<ShardId> coordinator() {
        return writers.stream().findFirst();
    }

    /** Whether a participant has aborted. A further statement would only hide its error. */
    public synchronized boolean hasFailed() {
        return hasWriteError || failure.isPresent();
    }

    public synchronized void entriesApplied(int groups) {
        unappliedEntries -= groups;
    }
}
