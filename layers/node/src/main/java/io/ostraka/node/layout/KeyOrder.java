package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The layout in which records are sorted by a shard key or a clustered {@code _id}; see decision 73. A <em>locator</em> in the index
 * family maps each record's number to its order key. It has the key that the record would have in insertion order.
 */
@NullMarked
record KeyOrder(RecordOrder order) implements Layout {
    @Override
    public Optional<RecordId> locate(StoreSnapshot snapshot, RecordStore records, long number) {
        return Optional.ofNullable(snapshot.get(Family.INDEX, records.key(RecordId.of(number))))
                .map(orderKey -> RecordId.of(orderKey, number));
    }

    /** Reading a locator costs as much as reading an index, so only the record cache can answer. */
    @Override
    public Optional<StoredRecord> getIfCheap(StoreSnapshot snapshot, RecordStore records, long number) {
        byte[] cached = snapshot.cachedRecord(records.ident(), number);
        if (cached == null) {
            return Optional.empty();
        }
        RawDocument document = RawDocument.of(cached);
        RecordId id = RecordId.of(order.keyOf(document).bytes(), number);
        if (CheckedMode.ENABLED) {
            snapshot.checkCached(records.key(id), cached);
        }
        return Optional.of(new StoredRecord(id, document));
    }

    @Override
    public Optional<RecordsByNumber> byNumber(StoreSnapshot snapshot, RecordStore records) {
        Rows locators = snapshot.rows(Family.INDEX, records.start(), records.end());
        return Optional.of(new RecordsByNumber(records, locators, (rows, number) -> RecordId.of(rows.value(), number)));
    }

    @Override
    public int sortedFields(ShardKey key) {
        ShardKey sorted = order.key();
        int fields = Math.min(sorted.size(), key.size());
        boolean hashesAlike = !sorted.hasHashed()
                || sorted.hashVersion().forIndex() == key.hashVersion().forIndex();
        return key.placesByBytes() && hashesAlike && sorted.prefix(fields).equals(key.prefix(fields)) ? fields : 0;
    }

    @Override
    public boolean hasEstimates() {
        return true;
    }
}
