package io.ostraka.sharding.shard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.view.Snapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The bytes in ranges of a shard key, as their index entries times the mean document size. Only an empty range has 0. */
@NullMarked
final class RangeSizes {
    /** Counting the entries of an implicit index reads the documents, so a larger collection is sized from its table files. */
    private static final long MAX_COUNTED_BYTES = 256 << 20;

    /** The table files cannot resolve a range with fewer entries, which fill about one block of an index. */
    private static final int MIN_ESTIMATED_ENTRIES = 256;

    private RangeSizes() {}

    /**
     * Measures ranges that do not overlap.
     *
     * @param estimate whether to read only the start of each range. Recent writes can distort such a result severalfold.
     */
    static long[] of(
            Snapshot snapshot,
            CollectionEntry entry,
            ShardKey key,
            List<KeyRange> ranges,
            boolean estimate,
            Operation operation) {
        var totals = snapshot.totals(entry);
        if (totals.documents() == 0) {
            return new long[ranges.size()];
        }
        Optional<ShardKeyIndex> index = snapshot.stored(entry).byShardKey(key);
        if (index.isEmpty()) {
            return byScan(snapshot, entry, key, ranges, operation);
        }
        long mean = Math.max(1, totals.bytes() / totals.documents());
        long maxEntries = index.get().readsDocuments() && totals.bytes() > MAX_COUNTED_BYTES
                ? 1
                : estimate ? MIN_ESTIMATED_ENTRIES : Long.MAX_VALUE;
        return ranges.stream()
                .mapToLong(range -> byIndex(index.get(), range, mean, maxEntries, operation))
                .toArray();
    }

    /** Counts up to {@code maxEntries}, and then takes the table files' estimate if the layout has one. */
    private static long byIndex(ShardKeyIndex index, KeyRange range, long mean, long maxEntries, Operation operation) {
        long entries = 0;
        try (RecordCursor records = index.scan(range, Optional.empty())) {
            while (records.next()) {
                operation.checkAlive();
                OptionalLong estimate = ++entries == maxEntries ? index.estimateBytes(range) : OptionalLong.empty();
                if (estimate.isPresent()) {
                    return Math.max(entries * mean, estimate.getAsLong());
                }
            }
        }
        return entries * mean;
    }

    /** Measures the ranges in one scan of the documents. The index of a hashed shard key can be dropped. */
    private static long[] byScan(
            Snapshot snapshot, CollectionEntry entry, ShardKey key, List<KeyRange> ranges, Operation operation) {
        NavigableMap<byte[], Integer> byMin = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < ranges.size(); i++) {
            byMin.put(ranges.get(i).min(), i);
        }
        long[] bytes = new long[ranges.size()];
        try (RecordCursor records = snapshot.stored(entry).bulkScan(RecordSpan.all(entry))) {
            while (records.next()) {
                operation.checkAlive();
                RawDocument document = records.document();
                byte[] position = key.keyOfStored(document);
                Map.Entry<byte[], Integer> range = byMin.floorEntry(position);
                if (range != null && ranges.get(range.getValue()).contains(position)) {
                    bytes[range.getValue()] += document.size();
                }
            }
        }
        return bytes;
    }
}
