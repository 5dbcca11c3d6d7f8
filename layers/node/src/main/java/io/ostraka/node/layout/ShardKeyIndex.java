package io.ostraka.node.layout;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A collection's records in the order of a shard key, through an index that begins with that key. If the index is implicit, the
 * records are its entries. Chunk bounds are prefixes of the index's keys, so a range of shard keys is a range of entries.
 */
@NullMarked
public final class ShardKeyIndex {
    private final StoredCollection collection;
    private final IndexEntry index;
    private final IndexStore entries;
    private final ShardKey key;

    ShardKeyIndex(StoredCollection collection, IndexEntry index, ShardKey key) {
        this.collection = collection;
        this.index = index;
        this.key = key;
        entries = index.store();
    }

    /** Returns the best index for a shard key. It prefers one without arrays, then the records themselves, then fewer fields. */
    public static Optional<IndexEntry> choose(ReadableCollection collection, ShardKey key) {
        return collection.indexes().stream()
                .filter(index -> hasOrderOf(index, key))
                .min(Comparator.comparing((IndexEntry index) -> index.multikey() != 0)
                        .thenComparing(index -> !index.isImplicit())
                        .thenComparingInt(index ->
                                index.definition().keyPattern().toBson().size()));
    }

    /** Whether an index allows sharding by a key: it has the key's order, and one entry for each document. */
    public static boolean allowsSharding(IndexEntry index, ShardKey key) {
        return index.multikey() == 0 && hasOrderOf(index, key);
    }

    private static boolean hasOrderOf(IndexEntry index, ShardKey key) {
        return index.isReady()
                && index.isSingleIn(key.size())
                && index.definition().supports(key);
    }

    /**
     * Scans a range in shard key order, from its start or after a position. Each document appears once.
     *
     * <p>A write or an index build can make another index the best. The scan then restarts, because the position is of no use.
     */
    public RecordCursor scan(KeyRange range, Optional<byte[]> after) {
        // Storage skips known runs of tombstones only for an iterator over a whole index.
        return scan(range, after, entries.end());
    }

    private RecordCursor scan(KeyRange range, Optional<byte[]> after, byte[] iteratorEnd) {
        byte[] min = entries.from(range.min());
        byte[] from = after.filter(position -> Keys.getInt(position, 0) == entries.ident())
                .map(RecordSpan::successor)
                .filter(resumed -> Arrays.compareUnsigned(resumed, min) > 0)
                .orElse(min);
        Rows rows;
        if (index.isImplicit()) {
            rows = collection.snapshot().sequentialRows(entries.family(), entries.start(), iteratorEnd);
        } else {
            index.checkReadable();
            rows = collection.snapshot().rows(entries.family(), entries.start(), iteratorEnd);
        }
        return new RecordCursor(collection, rows, from, entries.from(range.max()), index.isImplicit(), firstEntries());
    }

    /** An array in a field after the shard key gives a document several entries. The first one stands for it. */
    private Predicate<byte[]> firstEntries() {
        if (index.multikey() == 0) {
            return _ -> true;
        }
        IndexKeys generator = IndexKeys.of(index.definition().fields());
        return entry -> collection
                .get(IndexStore.recordId(entry))
                .map(document -> generator.of(document).keys().iterator().next())
                .filter(first -> Arrays.equals(first.bytes(), IndexStore.keyString(entry)))
                .isPresent();
    }

    /**
     * Adds a range's documents to a batch, in shard key order and without displacing the caches.
     *
     * @param included selects the records whose documents the batch needs
     * @return whether the range has ended
     */
    public boolean fillBatch(
            KeyRange range, Optional<byte[]> after, Predicate<RecordId> included, DocumentBatch batch, Clock clock) {
        if (!index.isImplicit() || index.multikey() != 0) {
            try (RecordCursor cursor = scan(range, after)) {
                return new BatchFetcher(collection, batch, clock).fetchAll(cursor, included);
            }
        }
        try (RecordCursor cursor = scan(range, after, entries.from(range.max()))) {
            while (cursor.next()) {
                if (!batch.add(
                        cursor.position(),
                        included.test(cursor.id()) ? Optional.of(cursor.document()) : Optional.empty())) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Returns the encoded shard key of a cursor's record, without the further fields of the index. */
    public byte[] shardKeyAt(RecordCursor cursor) {
        return shardKeyIn(cursor.indexKey());
    }

    private byte[] shardKeyIn(byte[] indexKey) {
        int end = 0;
        for (int field = 0; field < key.size(); field++) {
            end = KeyString.valueEnd(indexKey, end, false);
        }
        return Arrays.copyOf(indexKey, end);
    }

    /** Returns the shard key of a cursor's record as a chunk bound, with hashed fields hashed. */
    public BsonDocument boundAt(RecordCursor cursor) {
        List<BsonValue> values = new KeyString(cursor.indexKey(), index.typeBits(cursor.rows()))
                .decode(index.definition().descending());
        BsonDocument bound = new BsonDocument();
        for (int i = 0; i < key.size(); i++) {
            bound.append(key.fields().get(i), values.get(i));
        }
        return bound;
    }

    /** Returns a position after all records with a key from {@link #shardKeyAt}. */
    public byte[] positionAfter(byte[] shardKey) {
        return entries.from(KeyString.after(shardKey));
    }

    /** Whether a range has documents, and all have the same shard key. Reads at most two entries. */
    public boolean hasOneKey(KeyRange range) {
        try (Rows rows =
                collection.snapshot().rows(entries.family(), entries.from(range.min()), entries.from(range.max()))) {
            return rows.first() && !rows.seek(positionAfter(shardKeyIn(IndexStore.keyString(rows.key()))));
        }
    }

    /** Whether a scan reads the documents even if its caller only counts them. */
    public boolean readsDocuments() {
        return index.isImplicit();
    }

    /** Estimates the bytes of a range's documents from the sizes of the table files, unless the layout does not allow that. */
    public OptionalLong estimateBytes(KeyRange range) {
        if (!collection.layout().hasEstimates()) {
            return OptionalLong.empty();
        }
        StoreSnapshot snapshot = collection.snapshot();
        long part = snapshot.estimatedBytes(entries.family(), entries.from(range.min()), entries.from(range.max()));
        long whole = snapshot.estimatedBytes(entries.family(), entries.start(), entries.end());
        return OptionalLong.of(
                (long) ((double) part / Math.max(1, whole) * collection.totals().bytes()));
    }
}
