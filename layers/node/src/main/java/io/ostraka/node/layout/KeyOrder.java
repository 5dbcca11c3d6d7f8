package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.LazyRecordId;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.storage.Family;
import io.ostraka.storage.LocatorScan;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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

    /** Cached records are cheap to read. */
    @Override
    public OptionalLong countIfCheap(StoredCollection collection, IndexKeyRange range, Runnable checkAlive) {
        return fitsCache(collection) ? OptionalLong.empty() : RangeCounter.count(collection, range, checkAlive);
    }

    private static boolean fitsCache(StoredCollection collection) {
        Totals totals = collection.totals();
        return LocatorScan.fitsCache(collection.snapshot(), totals.documents(), totals.bytes());
    }

    /**
     * So that repeated queries return the same order, the answer does not depend on what is cached. Nor does it depend on what the layers
     * of a transaction or a past state cover, because that changes between reads.
     */
    @Override
    public boolean prefersNumberOrder(StoredCollection collection) {
        return !collection.snapshot().isView() && fitsCache(collection);
    }

    @Override
    public DocumentScan scanInAnyOrder(StoredCollection collection) {
        return prefersNumberOrder(collection)
                ? withIds(new LocatorScan(collection.snapshot(), collection.records(), 0))
                : collection.scanAfter(RecordId.START);
    }

    @Override
    public DocumentScan scanSlice(StoredCollection collection, long after) {
        return withIds(new LocatorScan(collection.snapshot(), collection.records(), after).withoutFilling());
    }

    private DocumentScan withIds(LocatorScan scan) {
        return new DocumentScan() {
            private RawDocument last = RawDocument.EMPTY;

            @Override
            public @Nullable RawDocument next() {
                byte[] document = scan.next();
                if (document == null) {
                    return null;
                }
                last = RawDocument.of(document);
                return last;
            }

            @Override
            public RecordId id() {
                return lazyId().resolve();
            }

            @Override
            public LazyRecordId lazyId() {
                return new ComputedId(order, last, scan.number());
            }

            @Override
            public void close() {
                scan.close();
            }
        };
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

    /** Computing a hashed order key costs more than most queries spend on a document. */
    private static final class ComputedId implements LazyRecordId {
        private final RecordOrder order;
        private final long number;
        private RawDocument document;
        private @Nullable RecordId id;

        ComputedId(RecordOrder order, RawDocument document, long number) {
            this.order = order;
            this.document = document;
            this.number = number;
        }

        @Override
        public RecordId resolve() {
            if (id == null) {
                id = RecordId.of(order.keyOf(document).bytes(), number);
                document = RawDocument.EMPTY;
            }
            return id;
        }
    }
}
