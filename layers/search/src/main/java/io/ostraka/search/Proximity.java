package io.ostraka.search;

import java.io.IOException;
import java.util.Objects;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedNumericDocValues;
import org.apache.lucene.search.DoubleValues;
import org.apache.lucene.search.DoubleValuesSource;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.util.NumericUtils;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The score of {@code near} for numbers and dates, from a document's nearest value. */
@NullMarked
final class Proximity extends DoubleValuesSource {
    private final String field;
    private final double origin;
    private final double pivot;

    Proximity(String field, double origin, double pivot) {
        this.field = field;
        this.origin = origin;
        this.pivot = pivot;
    }

    @Override
    public DoubleValues getValues(LeafReaderContext segment, @Nullable DoubleValues scores) throws IOException {
        SortedNumericDocValues values = DocValues.getSortedNumeric(segment.reader(), field);
        return new DoubleValues() {
            private double distance;

            @Override
            public boolean advanceExact(int doc) throws IOException {
                boolean found = values.advanceExact(doc);
                distance = Double.POSITIVE_INFINITY;
                for (int i = found ? values.docValueCount() : 0; i > 0; i--) {
                    distance = Math.min(
                            distance, Math.abs(NumericUtils.sortableLongToDouble(values.nextValue()) - origin));
                }
                return found;
            }

            @Override
            public double doubleValue() {
                return pivot / (pivot + distance);
            }
        };
    }

    @Override
    public boolean needsScores() {
        return false;
    }

    @Override
    public DoubleValuesSource rewrite(IndexSearcher searcher) {
        return this;
    }

    @Override
    public boolean isCacheable(LeafReaderContext segment) {
        return false;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Proximity that
                && field.equals(that.field)
                && origin == that.origin
                && pivot == that.pivot;
    }

    @Override
    public int hashCode() {
        return Objects.hash(field, origin, pivot);
    }

    @Override
    public String toString() {
        return "near(" + field + ", " + origin + ", " + pivot + ")";
    }
}
