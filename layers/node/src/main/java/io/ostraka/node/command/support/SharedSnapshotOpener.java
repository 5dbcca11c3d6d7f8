package io.ostraka.node.command.support;

import io.ostraka.command.transaction.SharedSnapshot;
import io.ostraka.command.transaction.SharedSnapshot.Obstacle;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.apply.ApplyTimes;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.prepared.LaterWrites;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.PendingProposal;
import io.ostraka.node.write.WriteUnits;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Opens this member's part of a snapshot that several shards read together; see decision 128. Thread-safe. */
@NullMarked
final class SharedSnapshotOpener {
    private final Snapshots snapshots;
    private final WriteUnits units;

    /** When reads that may fall back stop waiting for each prepared transaction, counted from the first read that needed it. */
    private final Map<TransactionId, Deadline> preparedDeadlines = new ConcurrentHashMap<>();

    SharedSnapshotOpener(Snapshots snapshots, WriteUnits units) {
        this.snapshots = snapshots;
        this.units = units;
    }

    /**
     * Waits for the proposals that can still get the requested time or an earlier one. A read that is not repeated needs only the
     * decisions of two-phase commits: other writes are not acknowledged yet, and whatever depends on them gets a later time.
     */
    void awaitProposals(SharedSnapshot request, ReadScope scope, Operation operation) {
        long time = request.time().getValue();
        List<PendingProposal> pending = units.pendingUpTo(time);
        if (pending.isEmpty() || Long.compareUnsigned(snapshots.time(), time) >= 0) {
            return;
        }
        for (PendingProposal proposal : pending) {
            if (request.repeatable() || decides(proposal, scope)) {
                long waited = operation.deadline().clock().nanos() - proposal.startNanos();
                if (!operation.waitFor(
                        proposal.ended(),
                        request.mayFallBack()
                                ? Timeouts.SHARED_SNAPSHOT.nanos() - waited
                                : Timeouts.CLUSTER_TIME.nanos())) {
                    throw Obstacle.NO_PRIMARY.toError();
                }
                proposal.checkLeadership();
            }
        }
    }

    private boolean decides(PendingProposal proposal, ReadScope scope) {
        if (proposal.twoPhaseChanges().isEmpty()) {
            return false;
        }
        try (Snapshot snapshot = snapshots.open()) {
            return scope.meets(proposal.twoPhaseChanges(), snapshot);
        }
    }

    /**
     * Returns a time that covers the writes that can have been acknowledged before a read began. A join's requests arrive long after
     * that, and it cannot start again, so later writes must not count against it.
     */
    long lastAcknowledged(SharedSnapshot request, Operation operation) {
        long arrival = snapshots.time();
        if (!request.verify()
                || request.ageNanos().isEmpty()
                || units.ifPrimary().isEmpty()) {
            return arrival;
        }
        long began =
                ApplyTimes.startOf(operation.startedNanos(), request.ageNanos().getAsLong());
        // As a secondary, this member applied writes only after they had been acknowledged.
        boolean wasPrimary = Long.compareUnsigned(
                        snapshots.applyTimes().appliedBy(began), units.primary().firstTime())
                >= 0;
        return wasPrimary ? snapshots.applyTimes().decidedBy(began) : arrival;
    }

    /**
     * Opens the snapshot once the proposals have ended. Throws SnapshotUnavailable if it would lack an acknowledged write.
     *
     * @param arrival the result of {@link #lastAcknowledged} when the request arrived
     */
    Snapshot open(SharedSnapshot request, long arrival, ReadScope scope, Operation operation) {
        long time = request.time().getValue();
        if (request.mayFallBack()) {
            awaitPreparedBriefly(time, scope, operation);
        } else {
            PreparedReads.await(snapshots, time, scope, operation);
        }
        boolean uncertain = request.verify() && Long.compareUnsigned(arrival, time) > 0;
        Snapshot latest = snapshots.open();
        OptionalLong changed;
        try {
            if (Long.compareUnsigned(latest.time(), time) <= 0) {
                return latest;
            }
            // A repeatable read can be routed after a migration that followed its time, so it needs the ownership of
            // that time.
            changed = uncertain || !request.repeatable()
                    ? LaterWrites.first(snapshots, latest, time, request.repeatable() ? arrival : latest.time(), scope)
                    : OptionalLong.empty();
        } catch (RuntimeException error) {
            latest.close();
            throw error;
        }
        if (changed.isEmpty() && !request.repeatable()) {
            return latest;
        }
        latest.close();
        if (uncertain && changed.isPresent() && Long.compareUnsigned(changed.getAsLong(), arrival) <= 0) {
            throw ErrorCode.SNAPSHOT_UNAVAILABLE.because("A shard has acknowledged writes after the snapshot's time");
        }
        return snapshots
                .at(time)
                .orElseThrow(
                        () -> ErrorCode.SNAPSHOT_TOO_OLD.because("The snapshot's time is before this shard's history"));
    }

    private void awaitPreparedBriefly(long time, ReadScope scope, Operation operation) {
        for (PreparedTransaction transaction : PreparedReads.needed(snapshots, time, scope)) {
            preparedDeadlines
                    .keySet()
                    .retainAll(snapshots.prepared().stream()
                            .map(PreparedTransaction::id)
                            .collect(Collectors.toSet()));
            Deadline deadline = preparedDeadlines.computeIfAbsent(
                    transaction.id(),
                    _ -> Deadline.in(operation.deadline().clock(), Timeouts.SHARED_SNAPSHOT.millis()));
            var _ = operation.await(
                    transaction.decided(), deadline.nanosLeft(), Obstacle.PREPARED_TRANSACTION::toError);
        }
    }
}
