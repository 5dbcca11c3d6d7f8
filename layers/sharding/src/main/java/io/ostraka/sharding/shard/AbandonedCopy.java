package io.ostraka.sharding.shard;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import org.jspecify.annotations.NullMarked;

/**
 * Recognizes what a former owner keeps of a collection that has since been untracked or replaced. It must be dropped rather than
 * lose its ownership: its orphans would then count as an unsharded collection, which {@code movePrimary} copies over the real one.
 */
@NullMarked
final class AbandonedCopy {
    private AbandonedCopy() {}

    static boolean exists(Snapshot snapshot, Namespace namespace, KnownPlacement placement) {
        return !placement.renaming()
                && !ReshardPlan.isCopy(namespace)
                && snapshot.find(namespace)
                        .filter(copy -> placement
                                .table()
                                .filter(table -> table.head().uuid().equals(copy.uuid()))
                                .isEmpty())
                        .filter(copy -> ownsNothing(snapshot, copy) && !isReceiving(snapshot, copy))
                        .isPresent();
    }

    static boolean ownsNothing(Snapshot snapshot, CollectionEntry copy) {
        return snapshot.totals(copy).owned() == 0
                && copy.ownership()
                        .filter(ownership ->
                                !ownership.isPrepared() && ownership.owned().isEmpty())
                        .isPresent();
    }

    private static boolean isReceiving(Snapshot snapshot, CollectionEntry copy) {
        return StoredRows.all(snapshot, MoveRows.RECEIPTS).stream()
                .anyMatch(receipt -> MoveRows.uuid(receipt).equals(copy.uuid()));
    }
}
