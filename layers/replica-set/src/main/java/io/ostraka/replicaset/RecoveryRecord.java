package io.ostraka.replicaset;

import io.ostraka.core.bson.Records;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a replica set stores about its last recovery by {@code recoverCluster}, so that a repeated command can still report it.
 *
 * @param keptThrough the cluster time of the last write that it kept
 * @param resumedAt the wall clock time of the recovery, in milliseconds
 * @param lost the addresses of the voters and hosts that it left out
 * @param inspection null if a restart has interrupted the recovery
 * @param followsLoss whether this replaced the record of a recent recovery that may have lost writes too
 */
@NullMarked
public record RecoveryRecord(
        long keptThrough,
        long resumedAt,
        List<String> lost,
        boolean mayHaveLostWrites,
        @Nullable Inspection inspection,
        boolean followsLoss) {
    private static final BsonString ID = new BsonString("recovery");
    private static final Duration RECENT = Duration.ofDays(1);

    /**
     * What the survivor found after it had applied its log. Once it serves, a refresh can hide a missed migration.
     *
     * @param oldestPrepare the prepare time of its oldest undecided transaction, or 0
     * @param compared the shards whose ranges it compared with the catalog
     */
    public record Inspection(long oldestPrepare, List<String> compared, List<Mismatch> mismatches) {}

    /** A collection of which a shard owns other ranges than the catalog says. */
    public record Mismatch(String shard, String namespace) {}

    public static Optional<RecoveryRecord> of(ReplicaSet set) {
        return set.parts().data().find(ID).map(stored -> Records.decode(RecoveryRecord.class, stored));
    }

    /** Whether a donor must still keep the documents of a migration, because its recipient may have lost them. */
    public boolean retainsOrphansOf(long migrationStart, long wallMillis) {
        return isRecentLoss(wallMillis) && migrationStart != 0 && migrationStart <= keptThrough;
    }

    /** Whether this recovery may have lost writes, and is less than a day old. */
    public boolean isRecentLoss(long wallMillis) {
        return mayHaveLostWrites && wallMillis < resumedAt + RECENT.toMillis();
    }

    /** Returns what to store in place of an earlier record. A recovery that loses nothing does not undo a recent loss. */
    RecoveryRecord after(RecoveryRecord earlier) {
        if (!earlier.isRecentLoss(resumedAt)) {
            return this;
        }
        if (mayHaveLostWrites) {
            return new RecoveryRecord(keptThrough, resumedAt, lost, true, inspection, true);
        }
        Set<String> all = new TreeSet<>(earlier.lost);
        all.addAll(lost);
        return new RecoveryRecord(
                earlier.keptThrough,
                earlier.resumedAt,
                List.copyOf(all),
                true,
                earlier.inspection,
                earlier.followsLoss);
    }

    BsonDocument toStored() {
        return Records.encode(this).append("_id", ID);
    }
}
