package io.ostraka.query.accumulator;

import io.ostraka.query.value.SortedNumbers;
import io.ostraka.query.value.Values;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The first-n, last-n and percentile accumulators. */
@NullMarked
final class MultiValueAccumulators {
    private MultiValueAccumulators() {}

    /** {@code $firstN} and {@code $lastN}; a missing value counts as null. */
    static final class Ends extends RetainingAccumulator {
        private final boolean first;
        private final long count;
        private final ArrayDeque<BsonValue> kept = new ArrayDeque<>();

        Ends(boolean first, long count) {
            super(first ? "$firstN" : "$lastN");
            this.first = first;
            this.count = count;
        }

        @Override
        public void add(BsonValue value) {
            if (first && kept.size() >= count) {
                return;
            }
            BsonValue there = Values.isMissing(value) ? BsonNull.VALUE : value;
            kept.add(there);
            size.add(there);
            if (kept.size() > count) {
                size.remove(kept.remove());
            }
        }

        @Override
        public BsonValue result() {
            return new BsonArray(List.copyOf(kept));
        }

        @Override
        public BsonDocument partial() {
            return new BsonDocument("v", result());
        }

        @Override
        public void combine(BsonDocument partial) {
            partial.getArray("v").forEach(this::add);
        }
    }

    /** {@code $median} and {@code $percentile}, exactly: every number is kept. */
    static final class Quantiles implements Accumulator {
        private final Optional<List<BsonValue>> parts;
        private double[] numbers = new double[4];
        private int count;

        /** Computes the percentiles in {@code parts}, or the median if it is empty. */
        Quantiles(Optional<List<BsonValue>> parts) {
            this.parts = parts;
        }

        @Override
        public void add(BsonValue value) {
            if (Values.isNumber(value)) {
                take(Values.toDouble(value));
            }
        }

        @Override
        public long bytes() {
            return 64 + 8L * numbers.length;
        }

        private void take(double number) {
            if (count == numbers.length) {
                numbers = Arrays.copyOf(numbers, 2 * count);
            }
            numbers[count++] = number;
        }

        @Override
        public BsonValue result() {
            SortedNumbers sorted = SortedNumbers.of(Arrays.copyOf(numbers, count));
            return parts.isPresent() ? sorted.at(parts.get()) : sorted.at(0.5);
        }

        @Override
        public BsonDocument partial() {
            List<BsonDouble> all =
                    Arrays.stream(numbers, 0, count).mapToObj(BsonDouble::new).toList();
            return new BsonDocument("v", new BsonArray(all));
        }

        @Override
        public void combine(BsonDocument partial) {
            partial.getArray("v").forEach(this::add);
        }
    }
}
