package io.ostraka.node.view;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.query.index.IndexKeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a snapshot has no orphans, so that queries can omit the shard filter. The orphan counter is trusted
 * only after the shard key index has confirmed it under the same ownership. Thread-safe.
 */
@NullMarked
final class OrphanCheck {
    private record Confirmed(int ident, Ownership ownership, long time) {}

    private final AtomicReferenceArray<@Nullable Confirmed> confirmed = new AtomicReferenceArray<>(256);

    @SuppressWarnings("ReferenceEquality") // Comparing all chunks would cost more than the filter.
    boolean hasNoOrphans(Snapshot snapshot, ReadableCollection collection, Ownership ownership) {
        if (snapshot.totals(collection).unowned() != 0) {
            return false;
        }
        int slot = collection.ident() % confirmed.length();
        Confirmed known = confirmed.get(slot);
        if (known != null && known.ident() == collection.ident() && known.ownership() == ownership) {
            boolean applies = Long.compareUnsigned(known.time(), snapshot.time()) <= 0;
            if (applies && CheckedMode.samples(snapshot.time())) {
                CheckedMode.that(
                        !findsOrphan(snapshot, collection, ownership).orElse(false),
                        "%s has orphans, but its orphan counter is 0",
                        collection.namespace());
            }
            return applies;
        }
        if (findsOrphan(snapshot, collection, ownership).orElse(true)) {
            return false;
        }
        confirmed.set(slot, new Confirmed(collection.ident(), ownership, snapshot.time()));
        return true;
    }

    void forget(Set<Integer> idents) {
        for (int ident : idents) {
            confirmed.updateAndGet(
                    ident % confirmed.length(), known -> known != null && known.ident() == ident ? null : known);
        }
    }

    /** Returns empty if there is no index to consult. */
    private static Optional<Boolean> findsOrphan(
            Snapshot snapshot, ReadableCollection collection, Ownership ownership) {
        return ShardKeyIndex.choose(collection, ownership.key())
                .filter(IndexEntry::hasCurrentKeys)
                .map(index -> {
                    try (IndexRangeScan scan = new IndexRangeScan(snapshot, index, gaps(ownership), false, false)) {
                        return scan.next() != null;
                    }
                });
    }

    private static List<IndexKeyRange> gaps(Ownership ownership) {
        List<IndexKeyRange> gaps = new ArrayList<>();
        byte[] from = {};
        for (KeyRange range : ownership.owned().asList()) {
            gaps.add(new IndexKeyRange(from, range.min()));
            from = range.max();
        }
        gaps.add(new IndexKeyRange(from, new byte[] {-1, -1}));
        return gaps;
    }
}
