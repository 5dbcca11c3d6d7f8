package io.ostraka.sharding.shard;

import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.disk.HistoryBudget;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.placement.LocalPlacement;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.StateCollection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The range deletions that wait until the snapshot history has passed their migration; see decision 100. */
@NullMarked
public final class RetainedOrphans {
    private RetainedOrphans() {}

    public static List<HistoryBudget.Orphans> list(Snapshot snapshot) {
        return StateCollection.RANGE_DELETIONS.all(snapshot).stream()
                .flatMap(task -> task.retention().stream()
                        .map(kept -> new HistoryBudget.Orphans(
                                task.collection(),
                                kept.historyStart(),
                                kept.documents().bytes())))
                .toList();
    }

    /** Returns the collections of which this shard owns no range, and stores exactly the documents of these tasks. */
    static Set<UUID> wholeCollections(Snapshot snapshot) {
        Map<UUID, DocumentSum> sums = new HashMap<>();
        for (RangeDeletionTask task : StateCollection.RANGE_DELETIONS.all(snapshot)) {
            task.retention().ifPresent(kept -> sums.merge(task.collection(), kept.documents(), DocumentSum::plus));
        }
        return sums.keySet().stream()
                .filter(uuid -> snapshot.catalog()
                        .find(uuid)
                        .map(entry -> LocalPlacement.of(snapshot, entry))
                        .filter(state ->
                                state.holdsOnlyOrphans() && state.totals().all().equals(sums.get(uuid)))
                        .isPresent())
                .collect(Collectors.toSet());
    }
}
