package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoreSnapshot;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The layout in which a record's ID is its number. */
@NullMarked
record InsertionOrder() implements Layout {
    @Override
    public Optional<RecordId> locate(StoreSnapshot snapshot, RecordStore records, long number) {
        return Optional.of(RecordId.of(number));
    }

    @Override
    public Optional<StoredRecord> getIfCheap(StoreSnapshot snapshot, RecordStore records, long number) {
        RecordId id = RecordId.of(number);
        byte[] document = records.get(snapshot, id);
        return document == null ? Optional.empty() : Optional.of(new StoredRecord(id, RawDocument.of(document)));
    }

    @Override
    public Optional<RecordsByNumber> byNumber(StoreSnapshot snapshot, RecordStore records) {
        return Optional.of(new RecordsByNumber(records, records.rows(snapshot), (_, number) -> RecordId.of(number)));
    }

    @Override
    public boolean prefersNumberOrder(StoredCollection collection) {
        return true;
    }

    @Override
    public int sortedFields(ShardKey key) {
        return 0;
    }

    @Override
    public boolean hasEstimates() {
        return true;
    }
}
