package io.ostraka.server.recovery;

import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.server.recovery.RecentCommits.Commit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Finds the transactions that may have lost their changes on a recovered shard, without I/O. */
@NullMarked
final class TornTransactions {
    private static final int MAX_LISTED = 100;

    private TornTransactions() {}

    /** Returns the commit times of which a recovered shard may lack its part. It asks for those that it had prepared. */
    static RecentCommits.Period periodOf(RecoveryRecord recovery) {
        RecoveryRecord.Inspection inspection = recovery.inspection();
        long oldestPrepare = inspection == null ? 0 : inspection.oldestPrepare();
        long after = oldestPrepare == 0 ? recovery.keptThrough() : oldestPrepare - 1;
        long resumed = new BsonTimestamp((int) (recovery.resumedAt() / 1_000), 0).getValue();
        return new RecentCommits.Period(after, Math.max(resumed, recovery.keptThrough()) + (1L << Integer.SIZE));
    }

    /**
     * Returns one sentence for each such transaction. The shards do not record who else took part, so one that several of them
     * have is only in doubt.
     *
     * @param periods the result of {@link #periodOf} for each shard that may have lost writes
     */
    static List<String> find(Map<String, RecentCommits.Period> periods, Map<String, List<Commit>> commitsByShard) {
        SortedMap<Long, SortedMap<String, Commit>> byTime = new TreeMap<>();
        commitsByShard.forEach((shard, commits) -> {
            for (Commit commit : commits) {
                byTime.computeIfAbsent(commit.time(), _ -> new TreeMap<>()).put(shard, commit);
            }
        });
        List<String> torn = new ArrayList<>();
        List<String> doubtful = new ArrayList<>();
        byTime.forEach((time, parts) -> {
            Set<String> lacking = new TreeSet<>();
            periods.forEach((shard, period) -> {
                if (time > period.after() && time <= period.through() && !parts.containsKey(shard)) {
                    lacking.add(shard);
                }
            });
            if (!lacking.isEmpty()) {
                String shards = String.join(" or ", lacking);
                if (parts.size() == 1) {
                    torn.add(describe(time, parts) + " Its other changes, on " + shards + ", are lost.");
                } else {
                    doubtful.add(
                            describe(time, parts) + " If it also wrote to " + shards + ", those changes are lost.");
                }
            }
        });
        torn.addAll(doubtful);
        if (torn.size() <= MAX_LISTED) {
            return torn;
        }
        List<String> listed = new ArrayList<>(torn.subList(0, MAX_LISTED));
        listed.add((torn.size() - MAX_LISTED) + " more transactions may be incomplete.");
        return listed;
    }

    private static String describe(long time, Map<String, Commit> parts) {
        BsonTimestamp committed = new BsonTimestamp(time);
        StringJoiner changes = new StringJoiner(" and ");
        parts.forEach((shard, commit) -> changes.add(commit.namespace() + " " + commit.documentKey() + " on " + shard));
        return "The transaction of Timestamp(" + Integer.toUnsignedString(committed.getTime()) + ", "
                + committed.getInc() + ") changed " + changes + ".";
    }
}
