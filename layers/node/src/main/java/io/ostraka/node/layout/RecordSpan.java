package io.ostraka.node.layout;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.storage.RecordStore;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A contiguous part of a collection's records. It does not depend on a snapshot. */
@NullMarked
public final class RecordSpan {
    private final RecordStore records;
    private final byte[] from;

    /** The first stored key that is not in the span. */
    private final byte[] to;

    private RecordSpan(RecordStore records, byte[] from, byte[] to) {
        this.records = records;
        this.from = from;
        this.to = to;
    }

    public static RecordSpan all(ReadableCollection collection) {
        RecordStore records = new RecordStore(collection.ident());
        return new RecordSpan(records, records.start(), records.end());
    }

    /** Whether the records are sorted by all fields of a key, so that a span holds its whole range. */
    public static boolean isSortedBy(ReadableCollection collection, ShardKey key) {
        return Layout.of(collection).sortedFields(key) == key.size();
    }

    /**
     * Returns the span in which every present or future record belongs to a shard key range, if there is one. After a refinement,
     * it omits the order keys that the range shares with its neighbors.
     */
    public static Optional<RecordSpan> within(ReadableCollection collection, ShardKey key, KeyRange range) {
        int fields = Layout.of(collection).sortedFields(key);
        if (fields == 0) {
            return Optional.empty();
        }
        byte[] min = truncate(range.min(), fields);
        if (!Arrays.equals(key.bounds().extendLower(min), key.bounds().extendLower(range.min()))) {
            min = KeyString.after(Arrays.copyOf(min, min.length - 1));
        }
        byte[] max = Arrays.equals(range.max(), key.highest()) ? range.max() : truncate(range.max(), fields);
        RecordStore records = new RecordStore(collection.ident());
        return Arrays.compareUnsigned(min, max) < 0
                ? Optional.of(new RecordSpan(records, records.key(RecordId.of(min)), records.key(RecordId.of(max))))
                : Optional.empty();
    }

    /** Keeps a bound's first values, and the byte that ends it. */
    private static byte[] truncate(byte[] bound, int fields) {
        int end = 0;
        for (int field = 0; field < fields && end < bound.length - 1; field++) {
            end = KeyString.valueEnd(bound, end, false);
        }
        byte[] shorter = Arrays.copyOf(bound, end + 1);
        shorter[end] = bound[bound.length - 1];
        return shorter;
    }

    /** Returns the part after a record, which need not exist. */
    public RecordSpan after(RecordId id) {
        return afterPosition(records.key(id));
    }

    /** Returns the part after a {@linkplain RecordCursor#position position}. */
    public RecordSpan afterPosition(byte[] position) {
        return fromPosition(successor(position));
    }

    /** Returns the lowest key after a key. */
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Returns the part that begins at a {@linkplain RecordCursor#position position}. */
    public RecordSpan fromPosition(byte[] position) {
        return Arrays.compareUnsigned(position, from) <= 0 ? this : new RecordSpan(records, position, to);
    }

    /** Returns the position at which the span begins. */
    public byte[] start() {
        return from;
    }

    byte[] end() {
        return to;
    }
}
