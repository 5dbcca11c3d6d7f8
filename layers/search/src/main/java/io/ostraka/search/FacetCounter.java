package io.ostraka.search;

import io.ostraka.query.search.SearchFacet;
import io.ostraka.query.search.ValueKind;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.SortedSetDocValues;
import org.apache.lucene.util.BytesRef;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Counts the documents in each bucket of one facet. Within a segment it works on the ordinals of the sorted values. */
@NullMarked
abstract sealed class FacetCounter {
    /** The counts of the finished segments, without empty buckets. */
    final Map<BsonValue, Long> buckets = new HashMap<>();

    SortedSetDocValues values = DocValues.emptySortedSet();

    private final String field;

    private FacetCounter(String field) {
        this.field = field;
    }

    static FacetCounter of(SearchFacet facet, IndexedPaths paths, SearchMemory memory) {
        return switch (facet) {
            case SearchFacet.Strings _ -> new OfStrings(paths.countable(facet.path(), ValueKind.TOKEN), memory);
            case SearchFacet.Ranges ranges -> new OfRanges(paths.countable(facet.path(), ranges.kind()), ranges);
        };
    }

    void startSegment(LeafReader segment) throws IOException {
        values = DocValues.getSortedSet(segment, field);
    }

    abstract void count(int doc) throws IOException;

    abstract void finishSegment() throws IOException;

    /** Returns the ordinal of the first value that is not below a bound. */
    long ceiling(BsonValue bound) throws IOException {
        long found = values.lookupTerm(IndexFields.value(bound));
        return found < 0 ? -1 - found : found;
    }

    private static final class OfStrings extends FacetCounter {
        private static final long BUCKET_BYTES = 128;

        private final SearchMemory memory;
        private int[] counts = new int[0];

        OfStrings(String field, SearchMemory memory) {
            super(field);
            this.memory = memory;
        }

        @Override
        void startSegment(LeafReader segment) throws IOException {
            super.startSegment(segment);
            if (values.getValueCount() > counts.length) {
                memory.add(Integer.BYTES * (values.getValueCount() - counts.length));
                counts = new int[Math.toIntExact(values.getValueCount())];
            }
        }

        @Override
        void count(int doc) throws IOException {
            for (int i = values.advanceExact(doc) ? values.docValueCount() : 0; i > 0; i--) {
                counts[(int) values.nextOrd()]++;
            }
        }

        /** Strings sort between numbers and documents. */
        @Override
        void finishSegment() throws IOException {
            long end = ceiling(new BsonDocument());
            for (int ordinal = (int) ceiling(new BsonString("")); ordinal < end; ordinal++) {
                long count = counts[ordinal];
                if (count > 0) {
                    BytesRef term = values.lookupOrd(ordinal);
                    IndexFields.decodeString(term).ifPresent(string -> {
                        if (buckets.merge(string, count, Long::sum) == count) {
                            memory.add(BUCKET_BYTES + 2L * term.length);
                        }
                    });
                }
            }
            Arrays.fill(counts, 0, (int) values.getValueCount(), 0);
        }
    }

    private static final class OfRanges extends FacetCounter {
        private final List<BsonValue> boundaries;

        /** The first ordinal of each range, and the end of the last. */
        private final long[] starts;

        /** The last one counts the documents that are in no range. */
        private final int[] counts;

        OfRanges(String field, SearchFacet.Ranges facet) {
            super(field);
            boundaries = facet.boundaries();
            starts = new long[boundaries.size()];
            counts = new int[boundaries.size()];
        }

        @Override
        void startSegment(LeafReader segment) throws IOException {
            super.startSegment(segment);
            for (int i = 0; i < starts.length; i++) {
                starts[i] = ceiling(boundaries.get(i));
            }
        }

        /** A document's ordinals ascend, and so do their ranges. */
        @Override
        void count(int doc) throws IOException {
            int other = counts.length - 1;
            int counted = other;
            int range = 0;
            for (int i = values.advanceExact(doc) ? values.docValueCount() : 0; i > 0; i--) {
                long ordinal = values.nextOrd();
                while (range < other && ordinal >= starts[range + 1]) {
                    range++;
                }
                if (range < other && range != counted && ordinal >= starts[0]) {
                    counts[range]++;
                    counted = range;
                }
            }
            if (counted == other) {
                counts[other]++;
            }
        }

        @Override
        void finishSegment() {
            for (int i = 0; i < counts.length; i++) {
                if (counts[i] > 0) {
                    buckets.merge(new BsonInt32(i), (long) counts[i], Long::sum);
                }
            }
            Arrays.fill(counts, 0);
        }
    }
}
