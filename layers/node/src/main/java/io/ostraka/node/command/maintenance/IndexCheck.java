package io.ostraka.node.command.maintenance;

import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Scans an index in key order, finds duplicates, and sums the hashes of its entries for each record range. Single-use. */
@NullMarked
final class IndexCheck {
    final Findings findings = new Findings();

    private final View view;
    private final ReadableCollection collection;
    private final IndexEntry index;
    private final RecordRanges ranges;
    private final long[] hashes;
    private long entries;

    IndexCheck(View view, ReadableCollection collection, IndexEntry index, RecordRanges ranges) {
        this.view = view;
        this.collection = collection;
        this.index = index;
        this.ranges = ranges;
        hashes = new long[ranges.count()];
    }

    /** The shift makes the hash nonlinear, so that two records that swap their keys change the sum. */
    static long hash(byte[] entry) {
        long hash = entry.length;
        for (byte each : entry) {
            hash = (hash + each) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        return hash;
    }

    void run(ScanWorkers.Worker worker, long documents) {
        index.checkReadable();
        boolean unique = index.isUnique() && (!index.definition().isId() || Lookup.isUnique(collection));
        byte[] previousKey = null;
        RecordId previous = null;
        try (Rows rows = index.store().sequentialRows(view.store())) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                byte[] entry = rows.key();
                // Progress assumes one entry for each document.
                worker.read(entry.length, entries < documents);
                entries++;
                RecordId id = IndexStore.recordId(entry);
                hashes[ranges.find(id)] += hash(entry);
                if (!unique) {
                    continue;
                }
                byte[] key = IndexStore.keyString(entry);
                if (previous != null && Arrays.equals(key, previousKey) && isOwned(previous)) {
                    if (!isOwned(id)) {
                        continue;
                    }
                    reportDuplicate(previous, id, new KeyString(key, index.typeBits(rows)));
                }
                previousKey = key;
                previous = id;
            }
        }
    }

    private boolean isOwned(RecordId id) {
        return collection.ownership().isEmpty()
                || view.document(collection, id)
                        .filter(document -> View.owns(collection, document))
                        .isPresent();
    }

    private void reportDuplicate(RecordId first, RecordId second, KeyString key) {
        BsonArray values = new BsonArray(key.decode(index.definition().descending()));
        findings.report(
                index,
                "Unique index " + index.name() + " has a duplicate key in records " + first + " and " + second + ": "
                        + MessageJson.of(new BsonDocument("key", values)));
    }

    long entries() {
        return entries;
    }

    long hashOf(int range) {
        return hashes[range];
    }
}
