package io.ostraka.router.gather;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.transaction.SharedSnapshot;
import io.ostraka.command.transaction.SharedSnapshot.Obstacle;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.SnapshotSource;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * The snapshot of one read outside a transaction, including its joins; see decision 128. Its time can change until the first
 * collection has been opened. One thread at a time.
 */
@NullMarked
public final class ReadSnapshot implements SnapshotSource {
    private enum Mode {
        /** The read has a snapshot of its own, may be stale anyway, or has fallen back as its client allows. */
        NONE,
        /** The snapshot has every write that was acknowledged before the read began. */
        PRIMARIES,
        /** The snapshot has the writes of a causally consistent session. */
        ANY_MEMBERS
    }

    private final ReadTimes times;
    private final Optional<BsonTimestamp> sessionTime;
    private final boolean allowsSecondaries;
    private final boolean mayFallBack;
    private final Clock clock;
    private final long startedNanos;

    /** The shards that have reported their time since the read began, and before its time was chosen. */
    private final Set<ShardId> reported = new HashSet<>();

    private final Set<ShardId> contacted = new HashSet<>();
    private Mode mode;
    private BsonTimestamp time = new BsonTimestamp();
    private boolean joins;

    /** Whether the time was chosen for joins. */
    private boolean repeatable;

    /** Whether the current attempt has a time. */
    private boolean begun;

    private boolean repeating;
    private boolean fixed;
    private int repeats;

    ReadSnapshot(ReadTimes times, Operation operation) {
        this.times = times;
        sessionTime = ReadTimes.sessionTime(operation);
        allowsSecondaries = !ReadTimes.readsPrimary(operation);
        mayFallBack = ReadTimes.acceptsLess(operation);
        clock = operation.deadline().clock();
        startedNanos = operation.startedNanos();
        if (operation.isInTransaction() || SnapshotTime.of(operation).isPresent()) {
            mode = Mode.NONE;
        } else if (ReadTimes.prefersPrimary(operation)) {
            mode = Mode.PRIMARIES;
        } else {
            mode = sessionTime.isPresent() ? Mode.ANY_MEMBERS : Mode.NONE;
        }
    }

    /** Returns the time at which further collections must be routed and read, once a join has begun. */
    Optional<BsonTimestamp> fixedTime() {
        return fixed && mode != Mode.NONE ? Optional.of(time) : Optional.empty();
    }

    /** Declares that the router will read several collections, although the first plan does not show it. */
    public ReadSnapshot expectJoins() {
        joins = true;
        return this;
    }

    /** Whether an earlier attempt has failed for its snapshot. */
    boolean isRepeating() {
        return repeating;
    }

    /** Returns the snapshot for a plan that needs one. Its time is later than the plan's routing, unless it is fixed. */
    Optional<SnapshotSource> begin(RouterPlan plan, Operation operation) {
        // A shard can reject a join, and the time must not change once a global index has been read.
        joins |= plan instanceof RouterPlan.SplitPipeline pipeline
                && (pipeline.split().router().readsOthers()
                        || (plan.joinsOnShards()
                                && plan.selection().globalIndex().isPresent()));
        if (mode == Mode.NONE || (!joins && plan.shards().size() < 2 && !begun)) {
            return Optional.empty();
        }
        if (!fixed && (!begun || joins != repeatable)) {
            times.checkReadConcern(operation);
            if (mode == Mode.PRIMARIES && joins && !repeatable) {
                // A join cannot start again after it has returned documents, and a view can lead it to any shard.
                reported.addAll(times.fetchFromAllShards(operation));
            }
            repeatable = joins;
            // A secondary would have to wait for a new write to reach the current time.
            time = mode == Mode.PRIMARIES ? times.next() : times.lastSeen(sessionTime.orElseThrow());
        }
        begun = true;
        return Optional.of(this);
    }

    /** Ends an attempt to open a collection. After the first success, joins keep the time. */
    void end(boolean succeeded) {
        fixed |= succeeded && begun && joins;
        repeating &= !succeeded;
        begun = false;
    }

    @Override
    public SharedSnapshot requestFor(ShardId shard) {
        contacted.add(shard);
        return new SharedSnapshot(
                time,
                mode == Mode.PRIMARIES && !reported.contains(shard),
                joins || mode == Mode.ANY_MEMBERS,
                mode == Mode.ANY_MEMBERS,
                mayFallBack,
                joins ? OptionalLong.of(clock.nanos() - startedNanos) : OptionalLong.empty());
    }

    /**
     * Returns whether an attempt that failed can run again. It runs without a snapshot only if the client has asked for that, and
     * otherwise this throws once no snapshot is left to try.
     */
    boolean recover(CommandException error, Operation operation) {
        if (mode == Mode.NONE || contacted.isEmpty() || !RetryLabels.needsNewSnapshot(error.code())) {
            return false;
        }
        repeating = true;
        Optional<Obstacle> obstacle = Obstacle.of(error);
        if (obstacle.isPresent() && (mayFallBack || hasWaitedEnough(operation))) {
            giveUp(obstacle.get(), error);
        } else if (obstacle.isPresent()) {
            StaleRetry.pause(++repeats, operation);
        } else if (fixed) {
            // A shard that has to verify the time did not reply when the read began. A retry asks it again.
            times.forgetSilence(contacted);
            giveUp(
                    error.code() == ErrorCode.SNAPSHOT_UNAVAILABLE ? Obstacle.NO_PRIMARY : Obstacle.EXPIRED_HISTORY,
                    error);
        } else if (repeats >= (mayFallBack && error.code() == ErrorCode.SNAPSHOT_TOO_OLD ? 2 : StaleRetry.ATTEMPTS)) {
            giveUp(Obstacle.EXPIRED_HISTORY, error);
        } else {
            times.counters().repeated();
            StaleRetry.pause(++repeats, operation);
            reported.addAll(times.fetchFrom(contacted, operation));
        }
        return true;
    }

    private static boolean hasWaitedEnough(Operation operation) {
        return operation.deadline().clock().nanos() - operation.startedNanos() >= Timeouts.CLUSTER_TIME.nanos();
    }

    private void giveUp(Obstacle obstacle, CommandException error) {
        if (!mayFallBack) {
            ErrorCode code = Obstacle.of(error).isPresent() ? ErrorCode.EXCEEDED_TIME_LIMIT : error.code();
            throw code.because(
                    "Cannot read one snapshot of several shards. Retry, or use read concern 'available' to read each shard's latest state. Cause: %s",
                    String.valueOf(error.getMessage()));
        }
        times.counters().fellBack(obstacle);
        boolean stillCausal = obstacle == Obstacle.NO_PRIMARY && allowsSecondaries && sessionTime.isPresent();
        mode = stillCausal && mode == Mode.PRIMARIES && !fixed ? Mode.ANY_MEMBERS : Mode.NONE;
    }
}
