package io.ostraka.node.layout;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoreSnapshot;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The part of reading a collection that depends on the order of its records on disk. */
@NullMarked
sealed interface Layout permits InsertionOrder, KeyOrder, SeriesOrder {
    static Layout of(ReadableCollection collection) {
        RecordOrder order = collection.order().orElse(null);
        if (order == null) {
            return new InsertionOrder();
        }
        return switch (order.kind()) {
            case KEY -> new KeyOrder(order);
            case SERIES, CONVERTING -> new SeriesOrder();
        };
    }

    /** Returns the ID of the record with a number, which may not exist. Returns empty if the layout cannot tell. */
    Optional<RecordId> locate(StoreSnapshot snapshot, RecordStore records, long number);

    /** Returns the record with a number, but only if that costs less than a lookup in an index. */
    Optional<StoredRecord> getIfCheap(StoreSnapshot snapshot, RecordStore records, long number);

    /** Opens a cursor in the order of the record numbers, if the layout has one. */
    Optional<RecordsByNumber> byNumber(StoreSnapshot snapshot, RecordStore records);

    /** Scans all documents in the order that is fastest. */
    default DocumentScan scanInAnyOrder(StoredCollection collection) {
        return collection.scanAfter(RecordId.START);
    }

    /** Whether the order of the record numbers is the fastest. */
    default boolean prefersNumberOrder(StoredCollection collection) {
        return false;
    }

    /** Scans part of a collection in the order of the record numbers, if the layout has one. */
    default DocumentScan scanSlice(StoredCollection collection, long after) {
        return collection.scanSlice(RecordId.position(after));
    }

    /** Counts the records in a range of order keys, but only if that costs less than reading them. */
    default OptionalLong countIfCheap(StoredCollection collection, IndexKeyRange range, Runnable checkAlive) {
        return OptionalLong.empty();
    }

    /** Returns by how many leading fields of a shard key the records are sorted. */
    int sortedFields(ShardKey key);

    /** Whether the size of a key range in the table files is proportional to its documents. */
    boolean hasEstimates();
}
