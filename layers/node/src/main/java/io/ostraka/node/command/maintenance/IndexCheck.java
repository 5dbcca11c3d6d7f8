package io.ostraka.node.command.maintenance;

import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Scans an index in key order, finds duplicates, and sums the hashes of its entries for each record range. Single-use. */
@NullMarked
final class IndexCheck {
    private static final int MAX_HOLDERS = 10_000;
    private static final ByteBuffer ANY_SHARD_KEY = ByteBuffer.allocate(0);

    final Findings findings = new Findings();

    private final Snapshot snapshot;
    private final ReadableCollection collection;
    private final IndexEntry index;
    private final RecordRanges ranges;
    private final long[] hashes;

    /** The records with the current key, by their shard key in the {@code _id} index, which is unique only with it. */
    private final Map<ByteBuffer, RecordId> holders = new HashMap<>();

    private long entries;

    IndexCheck(Snapshot snapshot, ReadableCollection collection, IndexEntry index, RecordRanges ranges) {
        this.snapshot = snapshot;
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
        byte[] previousKey = null;
        RecordId previous = null;
        try (Rows rows = index.store().sequentialRows(snapshot.store())) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                byte[] entry = rows.key();
                // Progress assumes one entry for each document.
                worker.read(entry.length, entries < documents);
                entries++;
                RecordId id = IndexStore.recordId(entry);
                hashes[ranges.find(id)] += hash(entry);
                if (!index.isUnique()) {
                    continue;
                }
                byte[] key = IndexStore.keyString(entry);
                if (previous != null && Arrays.equals(key, previousKey)) {
                    if (holders.size() >= MAX_HOLDERS) {
                        holders.clear();
                    }
                    if (holders.isEmpty()) {
                        var _ = claim(previous);
                    }
                    claim(id).ifPresent(first -> reportDuplicate(first, id, new KeyString(key, index.typeBits(rows))));
                } else if (!holders.isEmpty()) {
                    holders.clear();
                }
                previousKey = key;
                previous = id;
            }
        }
    }

    /** Records a holder of the current key, and returns the one that it duplicates. Orphans duplicate nothing. */
    private Optional<RecordId> claim(RecordId id) {
        Optional<Ownership> ownership = collection.ownership();
        if (ownership.isEmpty()) {
            return Optional.ofNullable(holders.put(ANY_SHARD_KEY, id));
        }
        boolean perShardKey = index.definition().isId();
        return snapshot.document(collection, id)
                .filter(document -> Snapshot.owns(collection, document))
                .map(document ->
                        perShardKey ? ByteBuffer.wrap(ownership.get().key().keyOfStored(document)) : ANY_SHARD_KEY)
                .map(scope -> holders.put(scope, id));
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
