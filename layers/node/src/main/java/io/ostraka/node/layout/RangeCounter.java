package io.ostraka.node.layout;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Arrays;
import java.util.Comparator;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the records in a range of order keys without reading them. Every index entry ends with its record's ID, so any index with
 * one entry for each document can answer, at the price of a scan of that whole index.
 */
@NullMarked
final class RangeCounter {
    /** Stepping over an entry takes about as long as reading and decompressing this many stored bytes. */
    private static final int STEP_BYTES = 100;

    private static final int ENTRIES_PER_CHECK = 256;

    private RangeCounter() {}

    /** Returns the count, or empty if reading the records costs less. */
    static OptionalLong count(StoredCollection stored, IndexKeyRange range, Runnable checkAlive) {
        StoreSnapshot snapshot = stored.snapshot();
        IndexStore records = new IndexStore(stored.records().ident(), Family.RECORDS);
        long steps = stored.totals().documents() * STEP_BYTES;
        long rangeBytes =
                snapshot.estimatedBytes(Family.RECORDS, records.from(range.low()), records.from(range.high()));
        long allBytes = Math.max(1, bytes(snapshot, records));
        double rangeCost = rangeBytes + (double) steps * rangeBytes / allBytes;
        if (rangeCost <= steps) {
            return OptionalLong.empty();
        }
        return stored.indexes().stream()
                .filter(RangeCounter::hasOneEntryPerDocument)
                .map(IndexEntry::store)
                .min(Comparator.comparingLong(index -> bytes(snapshot, index)))
                .filter(index -> steps + bytes(snapshot, index) < rangeCost)
                .map(index -> OptionalLong.of(count(snapshot, index, range, checkAlive)))
                .orElse(OptionalLong.empty());
    }

    private static boolean hasOneEntryPerDocument(IndexEntry index) {
        IndexDefinition definition = index.definition();
        return !index.isImplicit()
                && index.isReady()
                && index.hasCurrentKeys()
                && index.multikey() == 0
                && definition.isOrdered()
                && !definition.sparse()
                && definition.partialFilter().isEmpty();
    }

    private static long bytes(StoreSnapshot snapshot, IndexStore index) {
        return snapshot.estimatedBytes(index.family(), index.start(), index.end());
    }

    private static long count(StoreSnapshot snapshot, IndexStore index, IndexKeyRange range, Runnable checkAlive) {
        long count = 0;
        long examined = 0;
        try (Rows entries = index.sequentialRows(snapshot)) {
            for (boolean found = entries.first(); found; found = entries.next()) {
                if (examined++ % ENTRIES_PER_CHECK == 0) {
                    checkAlive.run();
                }
                byte[] key = entries.key();
                if (!idPrecedes(key, range.low()) && idPrecedes(key, range.high())) {
                    count++;
                }
            }
        }
        return count;
    }

    private static boolean idPrecedes(byte[] key, byte[] bound) {
        return Arrays.compareUnsigned(key, key.length - RecordId.lengthAtEnd(key), key.length, bound, 0, bound.length)
                < 0;
    }
}
