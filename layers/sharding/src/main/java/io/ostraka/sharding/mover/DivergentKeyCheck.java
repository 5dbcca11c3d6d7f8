package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.DivergentKeys;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.sharding.catalog.MovePlan;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Fails a migration that would lose or duplicate a document with a {@link ShardKey#divergentIndexKey}. Cloning and range deletion scan
 * the shard key index, so the document and its index key must be on the same side of the range's bounds.
 */
@NullMarked
record DivergentKeyCheck(CopyJobs jobs, CopySource source, MovePlan plan, KeyRange range) {
    /** One snapshot serves this many bytes of the scan. */
    private static final int BATCH_BYTES = 16 << 20;

    /** Whether the stored documents must be scanned. Later writes are checked in the oplog. */
    boolean needsScan(CollectionEntry collection, ShardKey key) {
        return !key.placesByBytes()
                && (maySeparate(plan.min(), key) || maySeparate(plan.max(), key))
                && source.units().primary().divergentKeys().mayExist(collection, key);
    }

    private static boolean maySeparate(BsonDocument bound, ShardKey key) {
        for (int i = 0; i < key.size(); i++) {
            BsonValue value = bound.get(key.fields().get(i));
            boolean separates = value == null
                    || switch (value.getBsonType()) {
                        case MIN_KEY, MAX_KEY -> false;
                        case STRING -> value.asString().getValue().chars().anyMatch(character -> character > 0x7F);
                        case DOCUMENT, SYMBOL, REGULAR_EXPRESSION, JAVASCRIPT, JAVASCRIPT_WITH_SCOPE, DB_POINTER ->
                            true;
                        default -> key.isHashed(i);
                    };
            if (separates) {
                return true;
            }
        }
        return false;
    }

    /** Checks every owned document. {@code checkRunning} throws once the migration has ended. */
    void scan(CollectionEntry collection, ShardKey key, Runnable checkRunning) {
        PrimaryState primary = source.units().primary();
        DivergentKeys known = primary.divergentKeys();
        // Neither this scan nor this term's writers see the documents of an inherited transaction.
        boolean complete = !primary.prepared().hasInherited();
        CloneLimit limit = new CloneLimit();
        RecordId after = RecordId.START;
        while (true) {
            checkRunning.run();
            long began = jobs.clock().nanos();
            try (Snapshot snapshot = source.snapshots().open();
                    RecordCursor records = snapshot.stored(collection)
                            .bulkScan(RecordSpan.all(collection).after(after))) {
                var included = limit.included(snapshot, collection);
                int bytes = 0;
                while (bytes < BATCH_BYTES) {
                    if (!records.next() || included.endsAt(records.id())) {
                        if (complete) {
                            known.markScanned(collection, key);
                        }
                        return;
                    }
                    RawDocument document = records.document();
                    if (key.divergentIndexKey(document).isPresent()) {
                        known.markFound(collection);
                        check(collection, key, document);
                    }
                    bytes += document.size();
                }
                after = records.id();
            }
            jobs.background().pace(began);
        }
    }

    void check(CollectionEntry collection, ShardKey key, RawDocument document) {
        Optional<byte[]> indexed = key.divergentIndexKey(document);
        if (indexed.isPresent()
                && range.contains(indexed.get()) != range.contains(key.keyOfStored(document))
                && Snapshot.owns(collection, document)) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Cannot migrate this range of '%s': the shard key of document %s contains invalid UTF-8 or unsorted regular expression options. Delete the document and insert it with a valid key, or reshard the collection to another key in data format 6.",
                    plan.namespace(), new BsonDocument("_id", document.get("_id")));
        }
    }
}
