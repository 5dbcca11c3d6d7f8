package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Ends a clone batch before it outgrows the recipient's proposal. In key order, every index entry repeats the new shard key, and a
 * document can have many entries. Not thread-safe.
 */
@NullMarked
final class OrderKeyBudget implements SharedScan.Visitor {
    private static final long BATCH_BYTES = 16 << 20;

    /** About the size of a small array element or a word. */
    private static final int DOCUMENT_BYTES_PER_ENTRY = 8;

    private final ShardKey key;
    private final SharedScan.Visitor batch;
    private final long multiEntryIndexes;
    private long bytes;

    OrderKeyBudget(CollectionEntry collection, ShardKey key, SharedScan.Visitor batch) {
        this.key = key;
        this.batch = batch;
        multiEntryIndexes = collection.indexes().stream()
                .filter(index -> index.multikey() != 0 || !(index.definition().isOrdered() || index.isImplicit()))
                .count();
    }

    @Override
    public boolean visit(byte[] position, Optional<RawDocument> document) {
        if (document.isPresent() && key.layoutFields() > 0 && multiEntryIndexes > 0) {
            long entries = multiEntryIndexes * document.get().size() / DOCUMENT_BYTES_PER_ENTRY;
            bytes += entries * key.keyOf(document.get()).length;
        }
        return batch.visit(position, document) && bytes < BATCH_BYTES;
    }
}
