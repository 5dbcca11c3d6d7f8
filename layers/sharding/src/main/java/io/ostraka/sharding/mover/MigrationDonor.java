package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.CommitMoveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveDecisionRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveReply;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceivedRequest;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.remote.Interruptions;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.stats.ShardCount;
import io.ostraka.storage.StorageFailure;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The donor side of one migration. {@link #run} drives it to a decision while {@link MigrationFeed} serves the
 * recipient.
 */
final class MigrationDonor {
    private static final Logger LOG = LoggerFactory.getLogger(MigrationDonor.class);

    /** After so many attempts to block the range, clients' transactions that are open in it are aborted. */
    private static final int STEPS_BACK = 3;

    /** The round trips to the recipient, and its commits, that a critical section needs. */
    private static final int CATCH_UP_ROUND_TRIPS = 10;

    private static final long MAX_CATCH_UP_MILLIS = 20_000;
    private static final int MAX_LATE_CATCH_UPS = 7;
    private static final int MAX_LATE_WRITES = 1_000;

    /** Aborts a migration whose recipient is reachable but cannot connect to the donor. */
    private static final int MAX_SILENT_RESTARTS = 40;

    /** Between two looks at whether a prepared transaction is decided. */
    private static final long DECISION_LOOKS_MILLIS = 100;

    /**
     * How a move ended.
     *
     * @param reason why, if it did not succeed
     * @param steps how long each took
     */
    record Outcome(MovePlan.Decision decision, String reason, BsonDocument steps) {}

    private final MoverParts parts;
    private final MovePlan plan;
    private final ReplicaSetClient recipient;
    private final String self;
    private final KeyRange range;
    private final CloneBatchSize batchSize = new CloneBatchSize();
    private final CloneLimit cloneLimit = new CloneLimit();
    private final CatchUpBatchSize catchUpSize = new CatchUpBatchSize();
    private final CatchUpRounds rounds = new CatchUpRounds();
    private final CatchUpLag lag = new CatchUpLag();
    private final Pull pull = new Pull();
    private final MoveSteps steps;
    private final ReentrantLock criticalSection;
    private volatile boolean closed;

    /** The critical sections in which the recipient had fetched the whole oplog but did not finish. */
    private int lateCatchUps;

    /** The critical sections in which running writes did not finish. */
    private int lateWrites;

    private BsonDocument sent = new BsonDocument();

    /**
     * @param recipients the recipient's members
     * @param self this member's address
     * @param criticalSection shared by all of this shard's outgoing migrations
     */
    MigrationDonor(
            MoverParts parts,
            MovePlan plan,
            KeyRange range,
            List<String> recipients,
            String self,
            ReentrantLock criticalSection) {
        this.criticalSection = criticalSection;
        this.parts = parts;
        this.plan = plan;
        this.range = range;
        recipient = new ReplicaSetClient(parts.client(), String.join(",", recipients));
        this.self = self;
        this.steps = new MoveSteps(parts.clock());
    }

    CloneBatchSize batchSize() {
        return batchSize;
    }

    CloneLimit cloneLimit() {
        return cloneLimit;
    }

    CatchUpBatchSize catchUpSize() {
        return catchUpSize;
    }

    void recordCatchUp(CatchUpBatch batch) {
        long oplogEnd = parts.snapshots().time();
        lag.afterBatch(batch.upTo(), batch.more(), oplogEnd);
        if (lag.isDiverging()) {
            pull.failed(ErrorCode.OPERATION_FAILED.because(
                    "The range is written faster than shard '%s' can copy it. Split the range, or retry when there are fewer writes.",
                    plan.to()));
        }
        int changes = batch.changes().size() / catchUpSize.factor();
        pull.caughtUp(rounds.afterBatch(
                batch.upTo(), batch.more(), changes, oplogEnd, parts.clock().nanos()));
    }

    MovePlan plan() {
        return plan;
    }

    KeyRange range() {
        return range;
    }

    /** How far it is. */
    MoveSteps steps() {
        return steps;
    }

    /** What the recipient last said. */
    Pull pull() {
        return pull;
    }

    /** Ends the job at its next wait; the stored state is where the next one begins. */
    void close() {
        closed = true;
        pull.changed();
    }

    private BsonBinary id() {
        return new BsonBinary(plan.id());
    }

    private Optional<BsonDocument> stored() {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return StoredRows.get(snapshot, MoveRows.DONATIONS, id());
        }
    }

    /**
     * Takes the move to its end.
     *
     * @throws CommandException of kind USER if it cannot begin or go on; of another kind if it must be tried again
     */
    Outcome run() {
        Optional<BsonDocument> known = stored();
        if (known.isEmpty()) {
            // Whoever asks may have missed the answer of a job that has ended and left nothing here.
            MovePlan.Decision decided = decided(parts.config(new MoveDecisionRequest(plan.id()).toBson()));
            if (decided != MovePlan.Decision.OPEN) {
                return outcome(decided, "the migration had already finished");
            }
        }
        if (known.isPresent()) {
            parts.counters().increment(ShardCount.RESUMED);
        }
        BsonDocument row = known.orElseGet(this::begin);
        MigrationDonorState state = MigrationDonorState.of(row);
        if (state == MigrationDonorState.BLOCKED) {
            unblock(MigrationDonorState.FOLLOWING);
            state = MigrationDonorState.FOLLOWING;
        }
        if (state == MigrationDonorState.FOLLOWING) {
            widenOutdatedLocks();
            Optional<String> failure = copyUntilDrained();
            if (failure.isPresent()) {
                return abort(failure.get());
            }
        }
        return finish();
    }

    /** A write can outlast a change of the shard key, and its locks then do not show whether it is in the range. */
    private void widenOutdatedLocks() {
        parts.snapshots()
                .catalog()
                .find(plan.uuid())
                .ifPresent(entry -> entry.ownership()
                        .ifPresent(owned -> parts.locks().widenOutdatedLocks(entry.ident(), owned.key())));
    }

    /** Fixes T0: from here on the oplog holds whatever pages may miss. */
    private BsonDocument begin() {
        parts.deleter().finish(plan.uuid(), range);
        return parts.atomicWrite()
                .run(
                        List.of(MoveRows.DONATIONS),
                        List.of(plan.namespace()),
                        parts.operation("moveRange"),
                        evaluation -> {
                            check(evaluation);
                            BsonDocument row = MoveRows.of(plan.id(), plan.namespace(), plan.uuid(), range)
                                    .append("state", MigrationDonorState.FOLLOWING.toBson())
                                    .append(
                                            "t0",
                                            new BsonInt64(evaluation.snapshot().time()));
                            if (range.min().length + range.max().length <= MoveRows.MAX_SHOWN_BOUNDS_BYTES) {
                                row.put(MoveRows.BOUNDS, new BsonDocument("min", plan.min()).append("max", plan.max()));
                            }
                            evaluation.put(MoveRows.DONATIONS, row);
                            return row;
                        });
    }

    private void check(AtomicWrite.Evaluation evaluation) {
        CollectionEntry entry = here(evaluation);
        Ownership ownership = planned(entry);
        if (!ownership.owned().covers(range)) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "the donor does not own the whole range from %s to %s", plan.min(), plan.max());
        }
        if (ownership.blocked().overlaps(range)) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because("the range is being changed by another operation");
        }
        if (ShardKeyIndex.choose(entry, ownership.key()).isEmpty()) {
            throw INVALID_OPTIONS.because(
                    "'%s' has no index that begins with the shard key %s and can be used to move documents",
                    plan.namespace(), ownership.key());
        }
    }

    /**
     * What this shard owns, as long as it is what the move was planned for.
     *
     * @throws CommandException of kind USER if the collection was dropped, sharded anew or is about to be: the move has no sense
     */
    private Ownership planned(CollectionEntry entry) {
        return entry.ownership()
                .filter(owned -> owned.version().generation().equals(plan.generation()))
                .orElseThrow(() -> CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' was dropped or recreated after the migration was planned", plan.namespace()));
    }

    /** Clone and follow until the recipient has everything and writers are blocked; or why that cannot be. */
    private Optional<String> copyUntilDrained() {
        int attempts = 0;
        try {
            checkDivergentKeys();
            var _ = startRecipient();
            steps.at(MoveSteps.Step.CLONE);
            while (true) {
                awaitCaughtUp();
                awaitDecided();
                if (blockInTurn(attempts)) {
                    return Optional.empty();
                }
                attempts++;
                if (lateCatchUps == MAX_LATE_CATCH_UPS) {
                    return Optional.of(String.format(
                            Locale.ROOT,
                            "The recipient did not catch up in %d critical sections. Check its load and the network, then retry.",
                            lateCatchUps));
                }
                if (lateWrites == MAX_LATE_WRITES) {
                    return Optional.of(String.format(
                            Locale.ROOT,
                            "Running writes did not finish in %d critical sections. Retry when long updates and deletes have ended.",
                            lateWrites));
                }
                parts.counters().increment(ShardCount.STEPS_BACK);
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_055,
                        "Migration {operationId} of {namespace} left the critical section to catch up (attempt {attempts})",
                        plan.id(),
                        plan.namespace(),
                        attempts);
            }
        } catch (CommandException e) {
            // A recipient with a damaged file returns InternalError on every attempt.
            if (e.code().kind() == ErrorCode.Kind.USER || e.code() == ErrorCode.INTERNAL_ERROR) {
                return Optional.of(e.getMessage());
            }
            throw e;
        } catch (StorageFailure e) {
            return Optional.of(e.getMessage());
        }
    }

    /** Attempts the critical section after those of other migrations, each of which is limited in time. */
    private boolean blockInTurn(int earlierAttempts) {
        criticalSection.lock();
        try {
            awaitPull(() -> true, 0);
            if (earlierAttempts >= STEPS_BACK) {
                parts.transactions().abortIn(ident(), range);
            }
            int earlierLateWrites = lateWrites;
            if (block()) {
                return true;
            }
            steps.at(MoveSteps.Step.FOLLOW);
            if (lateWrites > earlierLateWrites && earlierAttempts >= STEPS_BACK) {
                // Consecutive critical sections would starve the other writers until the long write ends.
                awaitPull(() -> false, parts.limits().blockedMillis());
            }
            return false;
        } finally {
            criticalSection.unlock();
        }
    }

    private void checkDivergentKeys() {
        DivergentKeyCheck check = new DivergentKeyCheck(parts, plan, range);
        CollectionEntry entry = collection();
        ShardKey key = planned(entry).key();
        if (check.needsScan(entry, key)) {
            check.scan(entry, key, () -> {
                awaitPull(() -> true, 0);
                parts.term().operation().checkAlive();
                var _ = planned(collection());
            });
        }
    }

    /** Starts the recipient unless it is running. The reply can wait behind large messages, so there is no deadline. */
    private ReceiveReply startRecipient() {
        long t0 = stored().orElseThrow().getInt64("t0").getValue();
        ReceiveRequest request;
        try (Snapshot snapshot = parts.snapshots().open()) {
            CollectionEntry entry = snapshot.catalog()
                    .find(plan.uuid())
                    .orElseThrow(
                            () -> NAMESPACE_NOT_FOUND.because("'%s' no longer exists on this shard", plan.namespace()));
            sent = shape(entry);
            request = new ReceiveRequest(
                    plan,
                    self,
                    t0,
                    sent.getDocument("options"),
                    sent.getArray("indexes"),
                    planned(entry).key());
        }
        return ReceiveReply.parse(callRecipient(
                request.toBson(), parts.operation(ReceiveRequest.NAME).unhurried()));
    }

    /** What the recipient makes its part of the collection from. */
    private static BsonDocument shape(CollectionEntry entry) {
        BsonArray indexes = new BsonArray();
        entry.indexes().stream()
                .filter(index -> index.isReady() && !index.definition().isId())
                .forEach(index -> indexes.add(index.definition().toDocument().toBson()));
        return new BsonDocument("options", entry.options()).append("indexes", indexes);
    }

    /** What is about to be given must still be what the plan says. */
    private void checkPlanned(AtomicWrite.Evaluation evaluation) {
        var ignored = planned(here(evaluation));
    }

    private CollectionEntry here(AtomicWrite.Evaluation evaluation) {
        return evaluation
                .snapshot()
                .find(plan.namespace())
                .filter(found -> found.uuid().equals(plan.uuid()))
                .orElseThrow(
                        () -> NAMESPACE_NOT_FOUND.because("'%s' no longer exists on this shard", plan.namespace()));
    }

    /** A recipient that does not own anything yet hears nothing of a collMod or createIndexes: the move begins anew. */
    private void checkShape(AtomicWrite.Evaluation evaluation) {
        boolean changed = evaluation
                .snapshot()
                .find(plan.namespace())
                .filter(entry -> !shape(entry).equals(sent))
                .isPresent();
        if (changed) {
            parts.counters().increment(ShardCount.SHAPE_CHANGED);
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The options or indexes of '%s' changed during the migration. Retry the migration.",
                    plan.namespace());
        }
    }

    private BsonDocument callRecipient(BsonDocument command, Operation operation) {
        return recipient
                .run("admin", RawDocument.of(command), Map.of(), RetryPolicy.INTERNAL, operation)
                .toBson();
    }

    private void awaitCaughtUp() {
        int restarts = 0;
        while (!pull.isCaughtUp()) {
            long heard = pull.heardNanos();
            awaitPull(pull::isCaughtUp, parts.limits().silenceMillis());
            if (pull.isCaughtUp()
                    || heard != pull.heardNanos()
                    || startRecipient().reachesDonor()) {
                restarts = 0;
            } else if (++restarts > MAX_SILENT_RESTARTS) {
                throw ErrorCode.OPERATION_FAILED.because(
                        "Shard '%s' accepted the migration but is not requesting data. Check that it can reach %s.",
                        plan.to(), self);
            }
        }
    }

    /** A prepared transaction holds its documents until its coordinator decides; nobody here can end it. */
    private void awaitDecided() {
        LockTables locks = parts.locks();
        // Waiting for later ones too would starve the migration under load.
        Set<LockSet> prepared = locks.preparedIn(ident(), range);
        while (!Collections.disjoint(prepared, locks.preparedIn(ident(), range))) {
            awaitPull(() -> false, DECISION_LOOKS_MILLIS);
            awaitCaughtUp();
        }
    }

    private void awaitPull(BooleanSupplier holds, long millis) {
        pull.await(() -> closed || holds.getAsBoolean() || pull.failure().isPresent(), parts.clock(), millis);
        if (closed) {
            throw INTERRUPTED_AT_SHUTDOWN.because("The donor is shutting down; the migration will resume later");
        }
        if (pull.failure().isPresent()) {
            throw pull.failure().get();
        }
    }

    /** Blocks the range's writers until the recipient has the tail; false if that took longer than the bound. */
    private boolean block() {
        steps.at(MoveSteps.Step.BLOCK);
        long began = parts.clock().nanos();

        try {
            change(MigrationDonorState.BLOCKED, owned -> owned.block(range), Optional.empty());
            // That commit shows how slow the network is.
            long millis = Math.min(
                    MAX_CATCH_UP_MILLIS,
                    parts.limits().blockedMillis()
                            + CATCH_UP_ROUND_TRIPS * (parts.clock().nanos() - began) / 1_000_000);
            parts.locks()
                    .drain(
                            ident(),
                            range,
                            Operation.ofProcess("moveRange", "admin", Deadline.in(parts.clock(), millis)));
            Deadline bound = Deadline.in(parts.clock(), Math.min(MAX_CATCH_UP_MILLIS, millis * rounds.beginSection()));
            Operation draining = Operation.ofProcess("moveRange", "admin", bound);
            pull.blockAt(time());
            while (pull.drained().isEmpty()) {
                draining.checkAlive();
                awaitPull(() -> pull.drained().isPresent(), Math.max(1, bound.nanosLeft() / 1_000_000));
            }
            change(MigrationDonorState.COMMITTING, owned -> owned.commit(range), pull.drained());
            LOG.debug(
                    "writers of the range were blocked for {} µs",
                    (parts.clock().nanos() - began) / 1000);
            return true;
        } catch (CommandException e) {
            if (pull.blockedAt() < 0) {
                lateWrites++;
            } else if (!rounds.sectionTimedOut()) {
                lateCatchUps++;
            }
            pull.unblock();
            unblock(MigrationDonorState.FOLLOWING);
            if (e.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                return false;
            }
            throw e;
        }
    }

    private int ident() {
        return collection().ident();
    }

    private CollectionEntry collection() {
        return parts.snapshots()
                .catalog()
                .find(plan.uuid())
                .orElseThrow(
                        () -> NAMESPACE_NOT_FOUND.because("'%s' no longer exists on this shard", plan.namespace()));
    }

    private long time() {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return snapshot.time();
        }
    }

    private void unblock(MigrationDonorState state) {
        change(state, owned -> owned.release(range), Optional.empty());
    }

    /**
     * Stores a new state together with what it means for the range: also where the collection was renamed meanwhile, or its writers
     * would wait for ever.
     */
    private void change(MigrationDonorState state, UnaryOperator<Ownership> ownership, Optional<DocumentSum> drained) {
        boolean done = false;
        while (!done) {
            Namespace name = parts.snapshots()
                    .catalog()
                    .find(plan.uuid())
                    .map(CollectionEntry::namespace)
                    .orElse(plan.namespace());
            done = parts.atomicWrite()
                    .run(
                            List.of(MoveRows.DONATIONS),
                            List.of(name),
                            parts.operation("moveRange"),
                            evaluation -> change(evaluation, name, state, ownership, drained));
        }
    }

    /** False if the collection has another name by now: nothing is changed then. */
    private boolean change(
            AtomicWrite.Evaluation evaluation,
            Namespace name,
            MigrationDonorState state,
            UnaryOperator<Ownership> ownership,
            Optional<DocumentSum> drained) {
        if (drained.isPresent()) {
            checkPlanned(evaluation);
            checkShape(evaluation);
        }
        Optional<CollectionEntry> entry = evaluation.snapshot().catalog().find(plan.uuid());
        if (entry.filter(found -> !found.namespace().equals(name)).isPresent()) {
            return false;
        }
        entry.flatMap(CollectionEntry::ownership)
                .ifPresent(owned -> evaluation.setOwnership(name, Optional.of(ownership.apply(owned))));
        BsonDocument row = state.applyTo(
                StoredRows.get(evaluation.snapshot(), MoveRows.DONATIONS, id()).orElseThrow());
        evaluation.put(MoveRows.DONATIONS, drained.map(all -> all.putInto(row)).orElse(row));
        return true;
    }

    /** From COMMITTING on only the config servers' recorded decision counts: they may have said yes already. */
    private Outcome finish() {
        steps.at(MoveSteps.Step.COMMIT);
        BsonDocument row = stored().orElseThrow();
        MovePlan.Decision decision =
                MigrationDonorState.of(row) == MigrationDonorState.GIVEN ? MovePlan.Decision.COMMITTED : decide(row);
        if (decision == MovePlan.Decision.ABORTED) {
            return abort("the config servers recorded an abort");
        }
        var _ = callRecipient(new ReceivedRequest(plan).toBson(), parts.operation(ReceivedRequest.NAME));
        parts.refresher().refresh(plan.namespace(), parts.operation("moveRange"));
        forget();
        steps.at(MoveSteps.Step.CLEAN);
        if (plan.waitForDelete()) {
            parts.deleter().finish(plan.uuid(), range);
        }
        return outcome(decision, "");
    }

    private Outcome outcome(MovePlan.Decision decision, String reason) {
        return new Outcome(decision, reason, steps.toBson());
    }

    private MovePlan.Decision decide(BsonDocument row) {
        BsonDocument details = new BsonDocument(
                        "counts",
                        new BsonDocument("cloned", row.get("documents")).append("clonedBytes", row.get("bytes")))
                .append("movedBy", new BsonString(self));
        try {
            BsonDocument reply = parts.config(new CommitMoveRequest(plan.id(), details).toBson());
            return decided(reply);
        } catch (CommandException e) {
            if (e.code() == ErrorCode.NO_SUCH_KEY) {
                // A committed plan stays until its donor has finished: one that is not there was never committed.
                return MovePlan.Decision.ABORTED;
            }
            if (e.code().kind() != ErrorCode.Kind.USER || Interruptions.includes(e)) {
                throw e;
            }
            // The config servers do not retry after such an error, so throwing it would leave the range blocked.
            return decided(parts.config(new SettleMoveRequest(plan.id(), e.getMessage()).toBson()));
        }
    }

    private static MovePlan.Decision decided(BsonDocument reply) {
        return DecisionReply.parse(reply).decision();
    }

    /** Writers go on; the recipient is told to clean up by the config servers. */
    private Outcome abort(String reason) {
        BsonDocument reply = parts.config(new SettleMoveRequest(plan.id(), reason).toBson());
        if (decided(reply) == MovePlan.Decision.COMMITTED) {
            return finish();
        }
        unblock(MigrationDonorState.ABORTED);
        forget();
        return outcome(MovePlan.Decision.ABORTED, reason);
    }

    private void forget() {
        parts.atomicWrite().run(List.of(MoveRows.DONATIONS), List.of(), parts.operation("moveRange"), evaluation -> {
            boolean ignored = evaluation.delete(MoveRows.DONATIONS, id());
            return null;
        });
    }
}
