package io.ostraka.node.layout;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoreSnapshot;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The layout of a time series, sorted by metadata and time; see decision 80. It has no locators. Storage decodes sealed blocks, so a
 * scan sees single records.
 */
@NullMarked
record SeriesOrder() implements Layout {
    @Override
    public Optional<RecordId> locate(StoreSnapshot snapshot, RecordStore records, long number) {
        return Optional.empty();
    }

    @Override
    public Optional<StoredRecord> getIfCheap(StoreSnapshot snapshot, RecordStore records, long number) {
        return Optional.empty();
    }

    @Override
    public Optional<RecordsByNumber> byNumber(StoreSnapshot snapshot, RecordStore records) {
        return Optional.empty();
    }

    /** The metadata can be an array or a document, so no span holds exactly one shard key range. */
    @Override
    public int sortedFields(ShardKey key) {
        return 0;
    }

    /** Sealed records are many times smaller than the others, and are stored under other keys. */
    @Override
    public boolean hasEstimates() {
        return false;
    }
}
