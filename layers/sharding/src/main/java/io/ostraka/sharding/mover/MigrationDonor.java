package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.sharding.state.StateCollection.MIGRATION_DONORS;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.placement.CriticalSection;
import io.ostraka.sharding.placement.Holder;
import io.ostraka.sharding.placement.LocalPlacements;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.CommitMoveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveDecisionRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.remote.Interruptions;
import io.ostraka.sharding.shard.PlacementRefresher;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.stats.ShardCount;
import io.ostraka.storage.StorageFailure;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The donor's side of one migration. {@link #run} performs these steps, while {@link MigrationFeed} serves the recipient's requests:
 *
 * <ol>
 *   <li>{@link #start} deletes earlier orphans in the range, and stores the state document ({@code FOLLOWING}).
 *   <li>{@link #copyRange} starts the recipient, which clones the range and catches up.
 *   <li>{@link #enterCriticalSection} blocks writes ({@code BLOCKED}), waits for the recipient to apply the last of them, and
 *       blocks reads ({@code COMMITTING}). If that takes too long, it returns to step 2.
 *   <li>{@link #commit} lets the config servers change the owner. Each shard then adopts that decision by a refresh. The donor's
 *       refresh gives up the range, ends the critical section and schedules the range deletion ({@code GIVEN}).
 * </ol>
 *
 * <p>After a failover or a transient error, the config servers ask again, and a new instance resumes from the stored state.
 */
@NullMarked
public final class MigrationDonor {
    private static final Logger LOG = LoggerFactory.getLogger(MigrationDonor.class);

    /** After this many failed critical sections, clients' open transactions in the range are aborted. */
    private static final int ATTEMPTS_BEFORE_ABORTING_TRANSACTIONS = 3;

    /** The round trips to the recipient, and its commits, that a critical section needs. */
    private static final int CATCH_UP_ROUND_TRIPS = 10;

    private static final long MAX_CATCH_UP_MILLIS = 20_000;
    private static final int MAX_LATE_CATCH_UPS = 7;
    private static final int MAX_LATE_WRITES = 1_000;
    private static final long PREPARED_POLL_MILLIS = 100;

    /**
     * A migration to run.
     *
     * @param recipients the addresses of the recipient's members
     * @param turn held during a critical section; all of this shard's outgoing migrations share it
     */
    public record Request(MovePlan plan, KeyRange range, List<String> recipients, ReentrantLock turn) {}

    /**
     * How a migration ended.
     *
     * @param reason the cause of an abort
     * @param steps the duration of each step
     */
    record Outcome(MovePlan.Decision decision, String reason, BsonDocument steps) {}

    private final MovePlan plan;
    private final KeyRange range;
    private final MigratedRange migration;
    private final ReentrantLock turn;
    private final String address;
    private final CopyJobs jobs;
    private final CopyPeers peers;
    private final Snapshots snapshots;
    private final WriteUnits units;
    private final AtomicWrite atomicWrite;
    private final Transactions transactions;
    private final PlacementRefresher refresher;
    private final RangeDeleter deleter;
    private final CriticalSection criticalSection;
    private final DivergentKeyCheck divergentKeys;
    private final CatchUpRounds rounds = new CatchUpRounds();
    private final Pull pull = new Pull();
    private final MoveSteps steps;
    private final MigrationFeed feed;
    private final RecipientLink recipient;

    /** The critical sections in which the recipient had fetched the whole oplog but did not finish. */
    private int lateCatchUps;

    /** The critical sections in which running writes did not finish. */
    private int lateWrites;

    /** The options and indexes that the recipient was last started with. */
    private BsonDocument sentDefinition = new BsonDocument();

    /** {@code address} is where the recipient reaches this member. */
    public MigrationDonor(
            Request request,
            String address,
            CopyJobs jobs,
            CopyPeers peers,
            CopySource source,
            AtomicWrite atomicWrite,
            Transactions transactions,
            LocalPlacements placements,
            PlacementRefresher refresher,
            RangeDeleter deleter) {
        plan = request.plan();
        range = request.range();
        migration = new MigratedRange(plan.id(), plan.namespace(), plan.uuid(), range);
        turn = request.turn();
        this.address = address;
        this.jobs = jobs;
        this.peers = peers;
        snapshots = source.snapshots();
        units = source.units();
        this.atomicWrite = atomicWrite;
        this.transactions = transactions;
        this.refresher = refresher;
        this.deleter = deleter;
        criticalSection = placements.criticalSection(new Holder.Migration(migration));
        divergentKeys = new DivergentKeyCheck(jobs, source, plan, range);
        steps = new MoveSteps(jobs.clock());
        feed = new MigrationFeed(jobs, source, plan, range, pull, rounds, steps);
        recipient = new RecipientLink(
                jobs, peers.replicaSet(request.recipients()), plan, address, pull, this::startRequest);
    }

    /**
     * Runs or resumes the migration until it has committed or aborted.
     *
     * @throws CommandException of kind USER if it cannot start; of another kind if the request must be repeated
     */
    Outcome run() {
        Optional<MigrationDonorDocument> stored = MIGRATION_DONORS.find(snapshots, plan.id());
        if (stored.isPresent()) {
            jobs.counters().increment(ShardCount.RESUMED);
        } else {
            // The caller may have missed the reply of a job that has ended and deleted its document.
            MovePlan.Decision decision = askConfig(new MoveDecisionRequest(plan.id()).toBson());
            if (decision != MovePlan.Decision.OPEN) {
                return outcome(decision, "the migration had already finished");
            }
        }
        MigrationDonorState state = stored.orElseGet(this::start).state();
        if (state == MigrationDonorState.BLOCKED) {
            // An earlier job was interrupted before it could ask for the commit.
            var _ = criticalSection.release(CriticalSection.Exit.EXPIRED, operation());
            state = MigrationDonorState.FOLLOWING;
        }
        if (state == MigrationDonorState.FOLLOWING) {
            widenOutdatedLocks();
            Optional<String> failure = copyRange();
            if (failure.isPresent()) {
                return abort(failure.get());
            }
        }
        // A job that resumes in ABORTED also ends here: the config servers repeat their recorded decision.
        return commit();
    }

    /** Stores the state document. Its T0 keeps the oplog entries that the clone may miss. */
    private MigrationDonorDocument start() {
        var _ = deleter.finish(plan.uuid(), range);
        return atomicWrite.run(
                List.of(MIGRATION_DONORS.namespace()), List.of(plan.namespace()), operation(), evaluation -> {
                    checkCanDonate(collectionByName(evaluation.snapshot()));
                    MigrationDonorDocument document = MigrationDonorDocument.start(
                            migration,
                            plan.min(),
                            plan.max(),
                            evaluation.snapshot().time());
                    MIGRATION_DONORS.put(evaluation, document);
                    return document;
                });
    }

    /** Returns once the recipient has the whole range and the critical section blocks reads, or with the reason to abort. */
    private Optional<String> copyRange() {
        try {
            checkDivergentKeys();
            var _ = recipient.start();
            steps.at(MoveSteps.Step.CLONE);
            for (int failures = 0; ; failures++) {
                recipient.awaitCaughtUp();
                awaitPreparedTransactions();
                if (enterCriticalSectionInTurn(failures)) {
                    return Optional.empty();
                }
                Optional<String> reason = reasonToStopRetrying();
                if (reason.isPresent()) {
                    return reason;
                }
                jobs.counters().increment(ShardCount.STEPS_BACK);
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_055,
                        "Migration {operationId} of {namespace} left the critical section to catch up (attempt {attempts})",
                        plan.id(),
                        plan.namespace(),
                        failures + 1);
            }
        } catch (CommandException e) {
            // A recipient with a damaged file returns InternalError on every attempt.
            if (e.code().kind() == ErrorCode.Kind.USER || e.code() == ErrorCode.INTERNAL_ERROR) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
            throw e;
        } catch (StorageFailure e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Attempts the critical section after those of other migrations, each of which is limited in time. */
    private boolean enterCriticalSectionInTurn(int earlierFailures) {
        turn.lock();
        try {
            recipient.checkRunning();
            boolean insists = earlierFailures >= ATTEMPTS_BEFORE_ABORTING_TRANSACTIONS;
            if (insists) {
                transactions.abortIn(collection().ident(), range);
            }
            int earlierLateWrites = lateWrites;
            if (enterCriticalSection()) {
                return true;
            }
            steps.at(MoveSteps.Step.FOLLOW);
            if (insists && lateWrites > earlierLateWrites) {
                // Consecutive critical sections would starve the other writers until the long write ends.
                recipient.pause(jobs.limits().blockedMillis());
            }
            return false;
        } finally {
            turn.unlock();
        }
    }

    /** Blocks writes, transfers the last of them, and blocks reads. After a timeout, releases the range and returns false. */
    private boolean enterCriticalSection() {
        steps.at(MoveSteps.Step.BLOCK);
        Clock clock = jobs.clock();
        long began = clock.nanos();
        try {
            var _ = criticalSection.blockWrites(operation());
            // That commit shows how slow the network is.
            long millis = Math.min(
                    MAX_CATCH_UP_MILLIS,
                    jobs.limits().blockedMillis() + CATCH_UP_ROUND_TRIPS * (clock.nanos() - began) / 1_000_000);
            criticalSection.drainWrites(Deadline.in(clock, millis));
            Deadline catchUp = Deadline.in(clock, Math.min(MAX_CATCH_UP_MILLIS, millis * rounds.beginSection()));
            DocumentSum transferred = recipient.awaitDrained(appliedTime(), catchUp);
            criticalSection.blockReads(transferred, this::checkUnchanged, operation());
            LOG.debug("Writes to the range were blocked for {} µs", (clock.nanos() - began) / 1000);
            return true;
        } catch (CommandException e) {
            if (pull.blockedAt() < 0) {
                lateWrites++;
            } else if (!rounds.sectionTimedOut()) {
                lateCatchUps++;
            }
            pull.unblock();
            var _ = criticalSection.release(CriticalSection.Exit.RETRY, operation());
            if (e.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                return false;
            }
            throw e;
        }
    }

    /** From {@code COMMITTING} on, only the config servers' recorded decision counts: an earlier request may have succeeded. */
    private Outcome commit() {
        steps.at(MoveSteps.Step.COMMIT);
        MigrationDonorDocument document = document();
        MovePlan.Decision decision = document.state() == MigrationDonorState.GIVEN
                ? MovePlan.Decision.COMMITTED
                : commitOnConfigServers(document.documents());
        if (decision == MovePlan.Decision.ABORTED) {
            return abort("the config servers recorded an abort");
        }
        // The owner has changed. Each shard adopts that now, unless another refresh has already done so.
        recipient.reportCommit();
        var _ = refresher.refresh(plan.namespace(), operation());
        MIGRATION_DONORS.delete(atomicWrite, plan.id(), operation());
        steps.at(MoveSteps.Step.CLEAN);
        if (plan.waitForDelete()) {
            var _ = deleter.finish(plan.uuid(), range);
        }
        return outcome(decision, "");
    }

    private MovePlan.Decision commitOnConfigServers(DocumentSum transferred) {
        BsonDocument counts = new BsonDocument("cloned", new BsonInt64(transferred.documents()))
                .append("clonedBytes", new BsonInt64(transferred.bytes()));
        BsonDocument details = new BsonDocument("counts", counts).append("movedBy", new BsonString(address));
        try {
            return askConfig(new CommitMoveRequest(plan.id(), details).toBson());
        } catch (CommandException e) {
            if (e.code() == ErrorCode.NO_SUCH_KEY) {
                // A committed plan stays until its donor has finished, so a missing one was never committed.
                return MovePlan.Decision.ABORTED;
            }
            if (e.code().kind() != ErrorCode.Kind.USER || Interruptions.includes(e)) {
                throw e;
            }
            // The config servers do not retry after such an error, so throwing it would leave the range blocked.
            return askConfig(new SettleMoveRequest(plan.id(), String.valueOf(e.getMessage())).toBson());
        }
    }

    /** Records an abort, unless a commit came first, and releases the range. The config servers notify the recipient. */
    private Outcome abort(String reason) {
        if (askConfig(new SettleMoveRequest(plan.id(), reason).toBson()) == MovePlan.Decision.COMMITTED) {
            return commit();
        }
        var _ = criticalSection.release(CriticalSection.Exit.ABORT, operation());
        MIGRATION_DONORS.delete(atomicWrite, plan.id(), operation());
        return outcome(MovePlan.Decision.ABORTED, reason);
    }

    private void checkCanDonate(CollectionEntry entry) {
        Ownership ownership = plannedOwnership(entry);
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

    /** A recipient that owns no range yet receives no collMod or createIndexes, so its copy would be out of date. */
    private void checkUnchanged(Snapshot snapshot) {
        CollectionEntry entry = collectionByName(snapshot);
        var _ = plannedOwnership(entry);
        if (!optionsAndIndexes(entry).equals(sentDefinition)) {
            jobs.counters().increment(ShardCount.SHAPE_CHANGED);
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The options or indexes of '%s' changed during the migration. Retry the migration.",
                    plan.namespace());
        }
    }

    private void checkDivergentKeys() {
        CollectionEntry entry = collection();
        ShardKey key = plannedOwnership(entry).key();
        if (divergentKeys.needsScan(entry, key)) {
            divergentKeys.scan(entry, key, () -> {
                recipient.checkRunning();
                jobs.term().operation().checkAlive();
                var _ = plannedOwnership(collection());
            });
        }
    }

    /** A write can outlast a change of the shard key, and its locks then do not show whether it is in the range. */
    private void widenOutdatedLocks() {
        snapshots
                .catalog()
                .find(plan.uuid())
                .ifPresent(entry -> entry.ownership()
                        .ifPresent(owned -> units.primary().locks().widenOutdatedLocks(entry.ident(), owned.key())));
    }

    /** A prepared transaction holds its documents until its coordinator decides, so a critical section could not drain it. */
    private void awaitPreparedTransactions() {
        LockTables locks = units.primary().locks();
        // Waiting for later ones too would starve the migration under load.
        Set<LockSet> prepared = locks.preparedIn(collection().ident(), range);
        while (!Collections.disjoint(prepared, locks.preparedIn(collection().ident(), range))) {
            recipient.pause(PREPARED_POLL_MILLIS);
            recipient.awaitCaughtUp();
        }
    }

    private Optional<String> reasonToStopRetrying() {
        if (lateCatchUps == MAX_LATE_CATCH_UPS) {
            return Optional.of("The recipient did not catch up in " + lateCatchUps
                    + " critical sections. Check its load and the network, then retry.");
        }
        if (lateWrites == MAX_LATE_WRITES) {
            return Optional.of("Running writes did not finish in " + lateWrites
                    + " critical sections. Retry when long updates and deletes have ended.");
        }
        return Optional.empty();
    }

    private ReceiveRequest startRequest() {
        long startTime = document().startTime();
        try (Snapshot snapshot = snapshots.open()) {
            CollectionEntry entry = snapshot.catalog().find(plan.uuid()).orElseThrow(this::collectionMissing);
            sentDefinition = optionsAndIndexes(entry);
            return new ReceiveRequest(
                    plan,
                    address,
                    startTime,
                    sentDefinition.getDocument("options"),
                    sentDefinition.getArray("indexes"),
                    plannedOwnership(entry).key());
        }
    }

    private static BsonDocument optionsAndIndexes(CollectionEntry entry) {
        BsonArray indexes = new BsonArray();
        entry.indexes().stream()
                .filter(index -> index.isReady() && !index.definition().isId())
                .forEach(index -> indexes.add(index.definition().toDocument().toBson()));
        return new BsonDocument("options", entry.options()).append("indexes", indexes);
    }

    /** Throws ConflictingOperationInProgress if the collection has left the generation of the plan. */
    private Ownership plannedOwnership(CollectionEntry entry) {
        return entry.ownership()
                .filter(owned -> owned.version().generation().equals(plan.generation()))
                .orElseThrow(() -> CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' was dropped or recreated after the migration was planned", plan.namespace()));
    }

    private CollectionEntry collection() {
        return snapshots.catalog().find(plan.uuid()).orElseThrow(this::collectionMissing);
    }

    private CollectionEntry collectionByName(Snapshot snapshot) {
        return snapshot.find(plan.namespace())
                .filter(found -> found.uuid().equals(plan.uuid()))
                .orElseThrow(this::collectionMissing);
    }

    private CommandException collectionMissing() {
        return NAMESPACE_NOT_FOUND.because("'%s' no longer exists on this shard", plan.namespace());
    }

    private MigrationDonorDocument document() {
        return MIGRATION_DONORS.find(snapshots, plan.id()).orElseThrow();
    }

    private long appliedTime() {
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.time();
        }
    }

    private MovePlan.Decision askConfig(BsonDocument request) {
        return DecisionReply.parse(peers.callConfig(request)).decision();
    }

    private Operation operation() {
        return jobs.operation("moveRange");
    }

    private Outcome outcome(MovePlan.Decision decision, String reason) {
        return new Outcome(decision, reason, steps.toBson());
    }

    MovePlan plan() {
        return plan;
    }

    MoveSteps steps() {
        return steps;
    }

    MigrationFeed feed() {
        return feed;
    }

    /** Ends the job with the recipient's error at its next wait. */
    void recipientFailed(CommandException error) {
        pull.failed(error);
    }

    /** Ends the job at its next wait. The next one resumes from the stored state. */
    void close() {
        recipient.close();
    }
}
