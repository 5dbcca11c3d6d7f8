package io.ostraka.node.collection;

import static io.ostraka.core.error.ErrorCode.CANNOT_DROP_SHARD_KEY_INDEX;

import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Protects the last index that supports a shard key. */
@NullMarked
public final class ShardKeyIndexes {
    private ShardKeyIndexes() {}

    public static void checkKept(CollectionEntry entry, Predicate<IndexEntry> stays) {
        if (entry.ownership().isPresent()
                && entry.indexes().stream()
                        .filter(IndexEntry::isReady)
                        .anyMatch(index -> supports(entry.ownership(), index))
                && entry.indexes().stream()
                        .filter(IndexEntry::isReady)
                        .filter(stays)
                        .noneMatch(index -> supports(entry.ownership(), index))) {
            throw CANNOT_DROP_SHARD_KEY_INDEX.because(
                    "Cannot drop the only compatible index for this collection's shard key");
        }
    }

    public static boolean supports(Optional<Ownership> ownership, IndexEntry index) {
        return ownership
                .filter(owned -> index.definition().supports(owned.key()))
                .isPresent();
    }
}
