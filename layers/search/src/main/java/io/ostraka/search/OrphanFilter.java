package io.ostraka.search;

import io.ostraka.core.placement.KeyRanges;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.FilterLeafReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiReader;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hides orphans from Lucene as if they were deleted, so that they displace no candidates. It misses the documents that were indexed
 * under another shard key, which {@link SearchResults} drops instead. Thread-safe.
 */
@NullMarked
final class OrphanFilter {
    private record Cached(long keyTag, KeyRanges owned, long fieldGeneration, FixedBitSet orphans) {}

    /** One bit for each document of an open segment. */
    private final Map<IndexReader.CacheKey, Cached> cache = Collections.synchronizedMap(new WeakHashMap<>());

    /** Returns a reader of the ranges that {@code collection} owns. It needs no closing. */
    IndexReader hide(DirectoryReader reader, ReadableCollection collection, Snapshot snapshot) throws IOException {
        if (collection.ownership().isEmpty() || snapshot.totals(collection).unowned() == 0) {
            return reader;
        }
        long tag = IndexFields.keyTag(collection);
        List<LeafReader> segments = new ArrayList<>();
        for (LeafReaderContext segment : reader.leaves()) {
            segments.add(new OwnedSegment(
                    segment.reader(),
                    orphans(segment.reader(), tag, collection.ownership().get().owned())));
        }
        return new MultiReader(segments.toArray(LeafReader[]::new));
    }

    private FixedBitSet orphans(LeafReader segment, long tag, KeyRanges owned) throws IOException {
        IndexReader.CacheKey id = segment.getCoreCacheHelper().getKey();
        long generation = ((SegmentReader) segment).getSegmentInfo().getDocValuesGen();
        Cached known = cache.get(id);
        if (known != null
                && known.keyTag() == tag
                && known.fieldGeneration() == generation
                && known.owned().equals(owned)) {
            return known.orphans();
        }
        FixedBitSet orphans = new FixedBitSet(segment.maxDoc());
        BinaryDocValues keys = DocValues.getBinary(segment, IndexFields.SHARD_KEY);
        while (keys.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
            byte[] key = IndexFields.decodeShardKey(keys.binaryValue(), tag);
            if (key != null && !owned.contains(key)) {
                orphans.set(keys.docID());
            }
        }
        cache.put(id, new Cached(tag, owned, generation, orphans));
        return orphans;
    }

    private static final class OwnedSegment extends FilterLeafReader {
        private final FixedBitSet visible;
        private final int count;

        OwnedSegment(LeafReader segment, FixedBitSet orphans) {
            super(segment);
            visible = orphans.clone();
            visible.flip(0, visible.length());
            if (segment.getLiveDocs() != null) {
                segment.getLiveDocs().applyMask(visible, 0);
            }
            count = visible.cardinality();
        }

        @Override
        public Bits getLiveDocs() {
            return visible;
        }

        @Override
        public int numDocs() {
            return count;
        }

        @Override
        public @Nullable CacheHelper getCoreCacheHelper() {
            return null;
        }

        @Override
        public @Nullable CacheHelper getReaderCacheHelper() {
            return null;
        }
    }
}
