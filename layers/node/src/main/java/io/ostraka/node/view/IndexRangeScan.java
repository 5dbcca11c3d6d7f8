package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.query.execute.Source;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Scans ranges of an index with one pooled iterator. Not thread-safe. */
@NullMarked
final class IndexRangeScan implements Source.Walk<Source.Entry> {
    private static final int FEW_RANGES = 8;
    private static final byte[] NOT_READ = new byte[0];
    private final IndexEntry index;
    private final IndexStore store;
    private final Rows rows;
    private final Iterator<IndexKeyRange> ranges;
    private final boolean backwards;
    private final boolean keys;

    /** The directions of a unique index's fields, or null for another index. */
    private final boolean @Nullable [] uniqueFields;

    private byte[] end = NOT_READ;
    /** The end of the last range, if the iterator runs on from one range to the next. */
    private final byte @Nullable [] commonEnd;

    /** The key at which the next step continues, if it must seek. */
    private byte @Nullable [] target;

    private @Nullable RecordId current;
    private boolean started;
    private boolean onRow;
    private boolean inRange;
    private boolean closed;

    IndexRangeScan(Snapshot snapshot, IndexEntry index, List<IndexKeyRange> ranges, boolean backwards, boolean keys) {
        index.checkReadable();
        this.index = index;
        store = index.store();
        rows = store.ranges(snapshot.store());
        this.ranges = ranges.iterator();
        this.backwards = backwards;
        this.keys = keys;
        uniqueFields = index.isUnique() && index.definition().isOrdered()
                ? index.definition().descending()
                : null;
        commonEnd = !backwards && ranges.size() > FEW_RANGES
                ? store.from(ranges.getLast().high())
                : null;
    }

    @Override
    public Source.@Nullable Entry next() {
        byte[] key = inRange ? keyInRange(advance()) : null;
        while (key == null && !closed && ranges.hasNext()) {
            IndexKeyRange range = ranges.next();
            // Only bounds that include the key's padding let RocksDB use its Bloom filter.
            Optional<byte[]> only = uniqueFields == null
                    ? Optional.empty()
                    : KeyString.onlyKeyBetween(range.low(), range.high(), uniqueFields);
            byte[] low = only.isPresent() ? store.prefix(only.get()) : store.from(range.low());
            byte[] high = only.isPresent() ? Keys.after(low) : store.from(range.high());
            end = backwards ? low : high;
            key = keyInRange(enter(low, high));
        }
        if (key == null) {
            close();
            return null;
        }
        inRange = true;
        current = IndexStore.recordId(key);
        return new Source.Entry(
                keys ? IndexStore.keyString(key) : NOT_READ, keys ? index.typeBits(rows) : NOT_READ, current);
    }

    /** Returns a document without another lookup, if this scan of an implicit index is on its record. */
    Optional<RawDocument> document(RecordId id) {
        return inRange && id.equals(current) ? Optional.of(RawDocument.of(rows.value())) : Optional.empty();
    }

    @Override
    public void seek(byte[] key) {
        target = inRange ? store.from(key) : null;
    }

    private boolean advance() {
        byte[] key = target;
        if (key == null) {
            return backwards ? rows.previous() : rows.next();
        }
        target = null;
        return backwards ? rows.seekBack(key) : rows.seek(key);
    }

    @Override
    public long skip(long count) {
        long skipped = 0;
        while (skipped < count) {
            if (inRange && !backwards && commonEnd == null && rows.endsExactly()) {
                current = null;
                skipped += rows.skip(count - skipped);
                inRange = skipped == count;
            } else if (next() == null) {
                break;
            } else {
                skipped++;
            }
        }
        return skipped;
    }

    /** Positions the iterator for a range. No seek is needed if the previous range ended in or beyond it. */
    private boolean enter(byte[] low, byte[] high) {
        if (commonEnd == null) {
            return rows.seekRange(low, high, backwards);
        }
        if (!started) {
            started = true;
            return rows.seekRange(low, commonEnd, false);
        }
        return onRow && (Arrays.compareUnsigned(rows.key(), low) >= 0 || rows.seek(low));
    }

    private byte @Nullable [] keyInRange(boolean found) {
        onRow = found;
        byte[] key = found ? rows.key() : null;
        return key != null && (Arrays.compareUnsigned(key, end) >= 0) == backwards ? key : null;
    }

    @Override
    public void close() {
        closed = true;
        inRange = false;
        rows.close();
    }
}
