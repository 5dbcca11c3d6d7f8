package io.ostraka.node.migration;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;

/** The stored keys, {@code to} excluded, between which every present or future record belongs to one shard key range. */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
public record RecordSpan(byte[] from, byte[] to) {
    /** Whether the records are sorted by all fields of a key, so that a span holds its whole range. */
    public static boolean isExact(CollectionEntry collection, ShardKey key) {
        return sortedFields(collection, key) == key.size();
    }

    /** Returns a range's span, if it has one. After a refinement, it omits the order keys that the range shares with its neighbors. */
    public static Optional<RecordSpan> within(CollectionEntry collection, ShardKey key, KeyRange range) {
        int fields = sortedFields(collection, key);
        if (fields == 0) {
            return Optional.empty();
        }
        byte[] min = truncate(range.min(), fields);
        if (!Arrays.equals(key.extendLowerBound(min), key.extendLowerBound(range.min()))) {
            min = KeyString.after(Arrays.copyOf(min, min.length - 1));
        }
        byte[] max = Arrays.equals(range.max(), key.highest()) ? range.max() : truncate(range.max(), fields);
        RecordStore records = new RecordStore(collection.ident());
        return Arrays.compareUnsigned(min, max) < 0
                ? Optional.of(new RecordSpan(records.key(RecordId.of(min)), records.key(RecordId.of(max))))
                : Optional.empty();
    }

    private static int sortedFields(CollectionEntry collection, ShardKey key) {
        if (collection.order().isEmpty() || collection.isTimeSeries() || !key.placesByBytes()) {
            return 0;
        }
        ShardKey order = collection.order().get().key();
        int fields = Math.min(order.size(), key.size());
        boolean hashesAlike = !order.hasHashed()
                || order.hashVersion().forIndex() == key.hashVersion().forIndex();
        return hashesAlike && order.prefix(fields).equals(key.prefix(fields)) ? fields : 0;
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

    /** Returns the part after a stored key, which may be empty. */
    public RecordSpan after(byte[] key) {
        return Arrays.compareUnsigned(key, from) < 0 ? this : new RecordSpan(Arrays.copyOf(key, key.length + 1), to);
    }

    /** Visits the records in order without filling the caches, until the visitor returns false. Returns whether it never did. */
    public boolean scan(View view, BiPredicate<RecordId, RawDocument> visitor) {
        if (Arrays.compareUnsigned(from, to) >= 0) {
            return true;
        }
        try (Rows rows = view.store().sequentialRows(Family.RECORDS, from, to)) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                if (!visitor.test(RecordStore.recordId(rows.key()), RawDocument.of(rows.value()))) {
                    return false;
                }
            }
            return true;
        }
    }
}
