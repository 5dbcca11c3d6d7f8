package io.ostraka.search;

import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.NullMarked;

/** Finds the orphans of a segment by the shard keys that it stores. Thread-safe. */
@NullMarked
final class OrphanFilter {
    /**
     * The orphans of one segment.
     *
     * @param complete false if the segment has documents that were indexed under another shard key, which may be orphans too
     */
    record Orphans(FixedBitSet documents, boolean complete) {}

    private record Cached(long keyTag, KeyRanges owned, long fieldGeneration, Orphans orphans) {}

    /** One bit for each document of an open segment. */
    private final Map<IndexReader.CacheKey, Cached> cache = Collections.synchronizedMap(new WeakHashMap<>());

    /** Whether a snapshot can have documents outside the ranges that a request was routed for, such as those of a new chunk. */
    static boolean isNeeded(ReadableCollection routed, Snapshot snapshot) {
        return routed.ownership().isPresent()
                && (snapshot.totals(routed).unowned() != 0
                        || !snapshot.catalog()
                                .byIdent(routed.ident())
                                .flatMap(CollectionEntry::ownership)
                                .map(Ownership::owned)
                                .equals(routed.ownership().map(Ownership::owned)));
    }

    Orphans in(SegmentReader segment, long keyTag, KeyRanges owned) throws IOException {
        IndexReader.CacheKey id = segment.getCoreCacheHelper().getKey();
        long generation = segment.getSegmentInfo().getDocValuesGen();
        Cached known = cache.get(id);
        if (known != null
                && known.keyTag() == keyTag
                && known.fieldGeneration() == generation
                && known.owned().equals(owned)) {
            return known.orphans();
        }
        FixedBitSet documents = new FixedBitSet(segment.maxDoc());
        boolean complete = true;
        BinaryDocValues keys = DocValues.getBinary(segment, IndexFields.SHARD_KEY);
        while (keys.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
            byte[] key = IndexFields.decodeShardKey(keys.binaryValue(), keyTag);
            if (key == null) {
                complete = false;
            } else if (!owned.contains(key)) {
                documents.set(keys.docID());
            }
        }
        Orphans orphans = new Orphans(documents, complete);
        cache.put(id, new Cached(keyTag, owned, generation, orphans));
        return orphans;
    }
}
