package io.ostraka.search;

import io.ostraka.query.search.SearchSort;
import java.io.IOException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedDocValues;
import org.apache.lucene.index.SortedSetDocValues;
import org.apache.lucene.search.FieldComparator;
import org.apache.lucene.search.FieldComparatorSource;
import org.apache.lucene.search.Pruning;
import org.apache.lucene.search.comparators.TermOrdValComparator;
import org.apache.lucene.util.BytesRef;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;

/** Sorts by the least value of an array, or by its greatest when descending. Null is the same as a missing value. */
@NullMarked
final class ValueComparators extends FieldComparatorSource {
    private static final BytesRef NULL = IndexFields.value(BsonNull.VALUE);

    private final SearchSort.Key key;

    ValueComparators(SearchSort.Key key) {
        this.key = key;
    }

    /** Does not skip by the field's terms, which do not treat null as missing. */
    @Override
    public FieldComparator<?> newComparator(String field, int hits, Pruning unused, boolean reversed) {
        return new TermOrdValComparator(hits, field, key.missingHighest(), reversed, Pruning.NONE) {
            @Override
            protected SortedDocValues getSortedDocValues(LeafReaderContext segment, String name) throws IOException {
                return new Selected(DocValues.getSortedSet(segment.reader(), name));
            }
        };
    }

    /** The value of each document that counts for the sort. It supports only random access. */
    private final class Selected extends SortedDocValues {
        private final SortedSetDocValues values;
        private final long nullOrdinal;
        private int selected;

        Selected(SortedSetDocValues values) throws IOException {
            this.values = values;
            nullOrdinal = values.lookupTerm(NULL);
        }

        @Override
        public boolean advanceExact(int doc) throws IOException {
            if (!values.advanceExact(doc)) {
                return false;
            }
            boolean nullComesFirst = key.descending() == key.missingHighest();
            selected = -1;
            for (int i = values.docValueCount(); i > 0; i--) {
                long ordinal = values.nextOrd();
                if (ordinal == nullOrdinal && nullComesFirst) {
                    return false;
                }
                if (ordinal != nullOrdinal && (selected < 0 || key.descending())) {
                    selected = (int) ordinal;
                }
            }
            return selected >= 0;
        }

        @Override
        public int ordValue() {
            return selected;
        }

        @Override
        public BytesRef lookupOrd(int ordinal) throws IOException {
            return values.lookupOrd(ordinal);
        }

        @Override
        public int lookupTerm(BytesRef term) throws IOException {
            return (int) values.lookupTerm(term);
        }

        @Override
        public int getValueCount() {
            return (int) values.getValueCount();
        }

        @Override
        public int docID() {
            return values.docID();
        }

        @Override
        public int nextDoc() {
            throw new UnsupportedOperationException("Sort values have no iterator");
        }

        @Override
        public int advance(int target) {
            return nextDoc();
        }

        @Override
        public long cost() {
            return values.cost();
        }
    }
}
