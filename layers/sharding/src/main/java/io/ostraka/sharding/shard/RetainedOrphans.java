package io.ostraka.sharding.shard;

import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.disk.HistoryBudget;
import io.ostraka.node.view.Snapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The range deletions that wait until the snapshot history has passed their migration; see decision 100. */
@NullMarked
public final class RetainedOrphans {
    private static final String HISTORY_START = "notBeforeHistoryStart";

    private RetainedOrphans() {}

    /** Returns the task for a migration that the next write after {@code snapshot} commits. */
    static BsonDocument task(BsonDocument migration, Snapshot snapshot, long wallMillis) {
        return MoveRows.documents(migration)
                .putInto(MoveRows.rangeDeletion(migration, wallMillis))
                .append(HISTORY_START, new BsonTimestamp(snapshot.time() + 1));
    }

    /** Whether the history that starts at a cluster time still needs a task's documents. */
    static boolean areNeeded(BsonDocument task, long historyStart) {
        return task.get(HISTORY_START) instanceof BsonTimestamp releasedAt
                && Long.compareUnsigned(historyStart, releasedAt.getValue()) < 0;
    }

    public static List<HistoryBudget.Orphans> list(Snapshot snapshot) {
        return tasks(snapshot).stream()
                .map(task -> new HistoryBudget.Orphans(
                        MoveRows.uuid(task),
                        task.getTimestamp(HISTORY_START).getValue(),
                        MoveRows.documents(task).bytes()))
                .toList();
    }

    /** Returns the collections of which this shard owns no range, and stores exactly the documents of these tasks. */
    static Set<UUID> wholeCollections(Snapshot snapshot) {
        Map<UUID, DocumentSum> sums = new HashMap<>();
        tasks(snapshot).forEach(task -> sums.merge(MoveRows.uuid(task), MoveRows.documents(task), DocumentSum::plus));
        return sums.keySet().stream()
                .filter(uuid -> snapshot.catalog()
                        .find(uuid)
                        .filter(entry -> AbandonedCopy.ownsNothing(snapshot, entry)
                                && snapshot.totals(entry).all().equals(sums.get(uuid)))
                        .isPresent())
                .collect(Collectors.toSet());
    }

    private static List<BsonDocument> tasks(Snapshot snapshot) {
        return StoredRows.all(snapshot, MoveRows.RANGE_DELETIONS).stream()
                .filter(task -> task.containsKey(HISTORY_START))
                .toList();
    }
}
