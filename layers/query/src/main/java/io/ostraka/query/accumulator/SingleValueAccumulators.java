package io.ostraka.query.accumulator;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.column.Column;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.value.ColumnValues;
import io.ostraka.query.value.Values;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Accumulators that keep one of the values. */
@NullMarked
final class SingleValueAccumulators {
    private SingleValueAccumulators() {}

    static final class First extends RetainingAccumulator {
        private BsonValue value = BsonNull.VALUE;
        private boolean any;

        First() {
            super("$first");
        }

        @Override
        public void add(BsonValue next) {
            if (!any) {
                value = Values.isMissing(next) ? BsonNull.VALUE : next;
                size.clear().add(value);
                any = true;
            }
        }

        @Override
        public boolean isComplete() {
            return any;
        }

        @Override
        public BsonValue result() {
            return value;
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", value).append("a", BsonBoolean.valueOf(any));
        }

        @Override
        public void combine(BsonDocument partial) {
            if (partial.getBoolean("a").getValue()) {
                add(requireNonNull(partial.get("v")));
            }
        }
    }

    static final class Last extends RetainingAccumulator {
        private BsonValue value = BsonNull.VALUE;

        Last() {
            super("$last");
        }

        @Override
        public void add(BsonValue next) {
            value = Values.isMissing(next) ? BsonNull.VALUE : next;
            size.clear().add(value);
        }

        @Override
        public BsonValue result() {
            return value;
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", value);
        }

        @Override
        public void combine(BsonDocument partial) {
            add(requireNonNull(partial.get("v")));
        }
    }

    /** Null and missing values do not count. */
    static final class Extreme extends RetainingAccumulator {
        private final boolean greatest;
        private final Collation collation;
        private BsonValue value = BsonNull.VALUE;

        Extreme(boolean greatest, Collation collation) {
            super(greatest ? "$max" : "$min");
            this.collation = collation;
            this.greatest = greatest;
        }

        @Override
        public void addRows(Column column, int[] rows, int from, int to) {
            byte[] types = column.types();
            long[] codes = column.codes();
            double sign = greatest ? 1 : -1;
            double best = Double.NEGATIVE_INFINITY;
            for (int i = from; i < to; i++) {
                double number = sign * ColumnValues.approximate(types[rows[i]], codes[rows[i]]);
                best = number > best ? number : best;
            }
            for (int i = from; i < to; i++) {
                boolean worse = sign * ColumnValues.approximate(types[rows[i]], codes[rows[i]]) < best;
                if (!worse) {
                    add(ColumnValues.get(column, rows[i]));
                }
            }
        }

        @Override
        public void add(BsonValue next) {
            if (Values.isNullish(next)) {
                return;
            }
            int order = value.isNull() ? 0 : collation.order().compare(next, value);
            if (value.isNull() || (greatest ? order > 0 : order < 0)) {
                value = next;
                size.clear().add(value);
            }
        }

        @Override
        public BsonValue result() {
            return value;
        }

        @Override
        public boolean isSmall() {
            return true;
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", value);
        }

        @Override
        public void combine(BsonDocument partial) {
            add(requireNonNull(partial.get("v")));
        }
    }
}
