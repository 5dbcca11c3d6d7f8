package io.ostraka.node.transaction;

import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.ApplyTimes;
import io.ostraka.node.prepared.LaterWrites;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies that a transaction's snapshot has the writes that this shard acknowledged before the transaction began. Other clocks chose
 * the snapshot's time, so such a write can have a later one; see decision 138. One thread at a time.
 */
@NullMarked
final class SnapshotVerifier {
    private final Snapshots snapshots;
    private final long snapshotTime;
    private final long primaryFirstTime;

    /** The latest moment at which the transaction can have begun, or empty if its snapshot needs no verification. */
    private OptionalLong beganNanos = OptionalLong.empty();

    SnapshotVerifier(Snapshots snapshots, long snapshotTime, long primaryFirstTime) {
        this.snapshots = snapshots;
        this.snapshotTime = snapshotTime;
        this.primaryFirstTime = primaryFirstTime;
    }

    /** A statement's transit makes the transaction look younger than it is, so the statement that came fastest counts. */
    void onStatement(Operation statement) {
        OptionalLong age = ParticipantOptions.ageNanos(statement);
        if (age.isPresent()) {
            long began = ApplyTimes.startOf(statement.startedNanos(), age.getAsLong());
            if (beganNanos.isEmpty() || began - beganNanos.getAsLong() < 0) {
                beganNanos = OptionalLong.of(began);
            }
        }
    }

    /** Throws SnapshotUnavailable if the snapshot may lack an acknowledged write within a scope. */
    void verify(ReadScope scope) {
        if (beganNanos.isPresent() && !scope.equals(ReadScope.NOTHING)) {
            verifyUpTo(appliedAtStart(), scope);
        }
    }

    /** Verifies a read of global index entries. An insert is acknowledged while its entry is still prepared. */
    void verifyEntries(ReadScope scope, Operation operation) {
        if (beganNanos.isPresent()) {
            PreparedReads.await(snapshots, appliedAtStart(), scope, operation);
            // An earlier primary can have prepared an entry at a moment that this member does not know.
            long applied = snapshots.applyTimes().appliedBy(beganNanos.getAsLong());
            boolean failedOver = Long.compareUnsigned(applied, primaryFirstTime) < 0;
            verifyUpTo(failedOver ? snapshots.time() : snapshots.applyTimes().decidedBy(beganNanos.getAsLong()), scope);
        }
    }

    /** As a secondary, this member applied writes only after they had been acknowledged. */
    private long appliedAtStart() {
        long applied = snapshots.applyTimes().appliedBy(beganNanos.orElseThrow());
        return Long.compareUnsigned(applied, primaryFirstTime) > 0 ? applied : primaryFirstTime;
    }

    private void verifyUpTo(long limit, ReadScope scope) {
        if (Long.compareUnsigned(limit, snapshotTime) <= 0) {
            return;
        }
        try (Snapshot latest = snapshots.open()) {
            if (LaterWrites.first(snapshots, latest, snapshotTime, limit, scope).isPresent()) {
                throw ErrorCode.SNAPSHOT_UNAVAILABLE.because(
                        "The transaction's snapshot may lack a write that was acknowledged before it began. Retry the transaction.");
            }
        }
    }
}
