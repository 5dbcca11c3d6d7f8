package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** One collection in one snapshot, including its orphans. It is valid while the snapshot is open. Thread-safe. */
@NullMarked
public final class StoredCollection {
    private final StoreSnapshot snapshot;
    private final ReadableCollection collection;
    private final RecordStore records;

    public StoredCollection(StoreSnapshot snapshot, ReadableCollection collection) {
        this.snapshot = snapshot;
        this.collection = collection;
        records = new RecordStore(collection.ident());
    }

    public Optional<RawDocument> get(RecordId id) {
        byte[] document = records.get(snapshot, id);
        return document == null ? Optional.empty() : Optional.of(RawDocument.of(document));
    }

    /** Returns the ID of the record with a number, which may not exist. See {@link RecordsByNumber} for past snapshots. */
    public Optional<RecordId> locate(long number) {
        return layout().locate(snapshot, records, number);
    }

    /** Returns the record with a number, but only if that costs less than a lookup in an index. */
    public Optional<StoredRecord> getIfCheap(long number) {
        return layout().getIfCheap(snapshot, records, number);
    }

    /** Opens a cursor in the order of the record numbers. A time series has none. */
    public Optional<RecordsByNumber> byNumber() {
        return layout().byNumber(snapshot, records);
    }

    /** Returns the ID that sorts last, unless the collection is empty. */
    public Optional<RecordId> lastId() {
        return records.last(snapshot);
    }

    /** Scans all records in their stored order. */
    public RecordCursor scan() {
        return scan(RecordSpan.all(collection));
    }

    /** Scans all documents in the order that is fastest. That depends on the layout and the size, but not on the caches' contents. */
    public DocumentScan scanInAnyOrder() {
        return layout().scanInAnyOrder(this);
    }

    /** Scans the records after an ID, which need not exist, in their stored order. */
    public DocumentScan scanAfter(RecordId after) {
        return DocumentScan.of(new RecordScan(snapshot, records, after));
    }

    /** Whether the order of the record numbers is the fastest. Unlike order keys, numbers divide easily among threads. */
    public boolean prefersNumberOrder() {
        return layout().prefersNumberOrder(this);
    }

    /** Scans the records after a number in the order of their numbers, as one slice of a pass that will not be repeated. */
    public DocumentScan scanSlice(long after) {
        return layout().scanSlice(this, after);
    }

    /** Scans the records after an ID in their stored order, as one slice of a pass that will not be repeated. */
    public DocumentScan scanSlice(RecordId after) {
        return DocumentScan.of(new RecordScan(snapshot, records, after).withoutCaching());
    }

    /** Counts the records in a range of order keys, but only if that costs less than reading them. */
    public OptionalLong countIfCheap(IndexKeyRange range, Runnable checkAlive) {
        return layout().countIfCheap(this, range, checkAlive);
    }

    public RecordCursor scan(RecordSpan span) {
        return cursor(snapshot.rows(Family.RECORDS, records.start(), span.end()), span);
    }

    /** Scans without displacing cached blocks, for a long read that will not be repeated. */
    public RecordCursor bulkScan(RecordSpan span) {
        return cursor(snapshot.sequentialRows(Family.RECORDS, records.start(), span.end()), span);
    }

    private RecordCursor cursor(Rows rows, RecordSpan span) {
        return new RecordCursor(this, rows, span.start(), span.end(), true, _ -> true);
    }

    /** Scans an index in key order. A document appears once for each of its keys. */
    public RecordCursor scanIndex(IndexEntry index) {
        index.checkReadable();
        IndexStore entries = index.store();
        return new RecordCursor(
                this, entries.rows(snapshot), entries.start(), entries.end(), index.isImplicit(), _ -> true);
    }

    /** Returns the index that has the records in the order of a shard key, if there is one. */
    public Optional<ShardKeyIndex> byShardKey(ShardKey key) {
        return ShardKeyIndex.choose(collection, key).map(index -> new ShardKeyIndex(this, index, key));
    }

    /** Like {@link #byShardKey}, but throws IndexNotFound if there is none. */
    public ShardKeyIndex requireShardKeyIndex(ShardKey key) {
        return byShardKey(key)
                .orElseThrow(() -> ErrorCode.INDEX_NOT_FOUND.because(
                        "couldn't find index over splitting key %s in %s", key, collection.namespace()));
    }

    /**
     * Scans a shard key range as {@link ShardKeyIndex#scan} does, or the whole collection if it has no shard key index. The index of a
     * hashed shard key can be dropped.
     */
    public RecordCursor scanCandidates(ShardKey key, KeyRange range, Optional<byte[]> after) {
        RecordSpan all = RecordSpan.all(collection);
        return byShardKey(key)
                .map(index -> index.scan(range, after))
                .orElseGet(() -> scan(after.filter(position -> Keys.getInt(position, 0) == collection.ident())
                        .map(all::afterPosition)
                        .orElse(all)));
    }

    public RecordSampler sampler() {
        return new RecordSampler(this);
    }

    Totals totals() {
        return MetaRows.totals(snapshot, collection.ident());
    }

    List<IndexEntry> indexes() {
        return collection.indexes();
    }

    Layout layout() {
        return Layout.of(collection);
    }

    StoreSnapshot snapshot() {
        return snapshot;
    }

    RecordStore records() {
        return records;
    }
}
