package io.ostraka.query.window;

import static io.ostraka.core.error.ErrorCode.FILL_REPEATED_SORT_VALUE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.StoredValues;
import io.ostraka.query.value.Total;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Numeric window operators, which produce one value per document of a partition, in order. */
@NullMarked
final class NumberWindows {
    private final List<RawDocument> partition;
    private final Optional<FieldPath> sortedBy;
    private final RunContext context;
    private final Function<Expression, Evaluator> prepared;
    private final Consumer<BsonValue> results;

    NumberWindows(
            List<RawDocument> partition,
            Optional<FieldPath> sortedBy,
            RunContext context,
            Function<Expression, Evaluator> prepared,
            Consumer<BsonValue> results) {
        this.prepared = prepared;
        this.partition = partition;
        this.sortedBy = sortedBy;
        this.context = context;
        this.results = results;
    }

    private BsonValue value(Expression input, int at) {
        context.interruption().check();
        return prepared.apply(input).evaluate(partition.get(at));
    }

    private BsonValue position(int at) {
        RawCursor found = sortedBy.orElseThrow().find(partition.get(at));
        return found == null ? BsonNull.VALUE : StoredValues.decode(found);
    }

    /** The sort value of a document as a number; for a date, its milliseconds. */
    private BsonValue coordinate(int at, boolean date, int notDate, int unexpectedDate, int notNumber) {
        BsonValue value = position(at);
        if (date != value.isDateTime()) {
            throw location(
                    date ? notDate : unexpectedDate,
                    "a window operator takes a 'unit' if and only if the sortBy field is a date, but it is %s",
                    Values.typeName(value));
        }
        if (!date && !Values.isNumber(value)) {
            throw location(
                    notNumber,
                    "this window operator requires the sortBy field to be a number or a date, not %s",
                    Values.typeName(value));
        }
        return numeric(value);
    }

    private static BsonValue numeric(BsonValue value) {
        return value.isDateTime() ? new BsonInt64(value.asDateTime().getValue()) : value;
    }

    /** {@code $derivative}: from the first to the last document of the window. */
    void slopes(Stage.WindowFields.Slope slope) {
        WindowBounds places = new WindowBounds(partition, slope.window(), sortedBy);
        for (int i = 0; i < partition.size(); i++) {
            context.interruption().check();
            places.moveTo(i);
            results.accept(slope(slope, places.from(), places.to() - 1));
        }
    }

    private BsonValue slope(Stage.WindowFields.Slope slope, int first, int last) {
        if (last <= first) {
            return BsonNull.VALUE;
        }
        boolean dates = slope.unitMillis().isPresent();
        BsonValue run = Arithmetic.subtract(
                coordinate(last, dates, 5624900, 5624901, 5624902),
                coordinate(first, dates, 5624900, 5624901, 5624902));
        BsonValue from = numeric(value(slope.input(), first));
        BsonValue to = numeric(value(slope.input(), last));
        if (!Values.isNumber(from) || !Values.isNumber(to) || !Values.isTrue(run)) {
            return BsonNull.VALUE;
        }
        return Arithmetic.multiply(
                Arithmetic.divide(Arithmetic.subtract(to, from), run),
                new BsonInt64(slope.unitMillis().orElse(1L)));
    }

    /** {@code $integral}: the area under the line through the window's documents. */
    void areas(Stage.WindowFields.Area area) {
        aggregate(area.window(), () -> new Integral(area));
    }

    private interface Aggregate {
        void add(int at);

        BsonValue result();
    }

    /** Extends an aggregate while the start of the window stays the same, and restarts it when the start moves. */
    private void aggregate(Stage.WindowFields.Window window, Supplier<Aggregate> factory) {
        WindowBounds places = new WindowBounds(partition, window, sortedBy);
        Aggregate aggregate = factory.get();
        int from = 0;
        int next = 0;
        for (int i = 0; i < partition.size(); i++) {
            context.interruption().check();
            places.moveTo(i);
            if (places.from() != from) {
                aggregate = factory.get();
                from = places.from();
                next = from;
            }
            for (; next < places.to(); next++) {
                aggregate.add(next);
            }
            results.accept(places.to() == from ? BsonNull.VALUE : aggregate.result());
        }
    }

    private final class Integral implements Aggregate {
        private final Stage.WindowFields.Area area;
        private final Total total = new Total();
        private BsonValue lastX = BsonNull.VALUE;
        private BsonValue lastY = BsonNull.VALUE;

        Integral(Stage.WindowFields.Area area) {
            this.area = area;
        }

        @Override
        public void add(int at) {
            BsonValue y = value(area.input(), at);
            if (!Values.isNumber(y)) {
                return;
            }
            BsonValue x = coordinate(at, area.unitMillis().isPresent(), 5423901, 5423902, 5423900);
            if (!lastX.isNull()) {
                total.add(Arithmetic.divide(
                        Arithmetic.multiply(Arithmetic.subtract(x, lastX), Arithmetic.add(y, lastY)),
                        Values.integer(2)));
            } else if (Values.isNaN(y)) {
                total.add(y);
            }
            lastX = x;
            lastY = y;
        }

        @Override
        public BsonValue result() {
            return area.unitMillis()
                    .map(unit -> Arithmetic.divide(total.value(), new BsonInt64(unit)))
                    .orElseGet(total::value);
        }
    }

    /** {@code $covariancePop} and {@code $covarianceSamp}, over pairs of which both are numbers. */
    void covariances(Stage.WindowFields.Covariance covariance) {
        aggregate(covariance.window(), () -> new Comoment(covariance));
    }

    /** Welford's algorithm, which avoids large sums that cancel. */
    private final class Comoment implements Aggregate {
        private final Stage.WindowFields.Covariance covariance;
        private final Total sumX = new Total();
        private final Total sumY = new Total();
        private final Total moment = new Total();
        private long count;

        Comoment(Stage.WindowFields.Covariance covariance) {
            this.covariance = covariance;
        }

        @Override
        public void add(int at) {
            if (!(value(covariance.pair(), at) instanceof BsonArray pair)
                    || pair.size() != 2
                    || !pair.stream().allMatch(Values::isNumber)) {
                return;
            }
            sumY.add(pair.get(1));
            if (count > 0) {
                moment.add(Arithmetic.multiply(
                        deviation(pair.get(0), sumX, count), deviation(pair.get(1), sumY, count + 1)));
            }
            sumX.add(pair.get(0));
            count++;
        }

        private static BsonValue deviation(BsonValue value, Total sum, long count) {
            return Arithmetic.subtract(value, Arithmetic.divide(sum.value(), new BsonInt64(count)));
        }

        @Override
        public BsonValue result() {
            long divisor = covariance.sample() ? count - 1 : count;
            return divisor <= 0 ? BsonNull.VALUE : Arithmetic.divide(moment.value(), new BsonInt64(divisor));
        }
    }

    /** {@code $expMovingAvg}: a value that is not a number leaves the average unchanged. */
    void averages(Stage.WindowFields.MovingAverage average) {
        BsonValue rest = Arithmetic.subtract(Values.integer(1), average.alpha());
        boolean decimal = false;
        BsonValue now = BsonNull.VALUE;
        for (int i = 0; i < partition.size(); i++) {
            BsonValue next = value(average.input(), i);
            if (Values.isNumber(next)) {
                now = now.isNull()
                        ? Decimals.of(next)
                        : Arithmetic.add(Arithmetic.multiply(next, average.alpha()), Arithmetic.multiply(now, rest));
                decimal |= next.isDecimal128();
            }
            results.accept(decimal || now.isNull() ? now : new BsonDouble(Values.toDouble(now)));
        }
    }

    /** {@code $locf}: carries the last value forward. */
    void carried(Expression input) {
        BsonValue last = BsonNull.VALUE;
        for (int i = 0; i < partition.size(); i++) {
            BsonValue own = value(input, i);
            last = Values.isNullish(own) ? last : own;
            results.accept(last);
        }
    }

    /** {@code $linearFill}: interpolates between neighbors; null without one on each side. */
    void interpolated(Expression input) {
        int known = -1;
        BsonValue left = BsonNull.VALUE;
        for (int i = 0; i < partition.size(); i++) {
            BsonValue x = coordinate(i, position(i).isDateTime(), 14, 14, 14);
            if (i > 0 && ValueOrder.equal(x, numeric(position(i - 1)))) {
                throw FILL_REPEATED_SORT_VALUE.because("There can be no repeated values in the sort field");
            }
            BsonValue own = value(input, i);
            if (Values.isNullish(own)) {
                continue;
            }
            if (!Values.isNumber(own)) {
                throw TYPE_MISMATCH.because("$linearFill needs numbers, not %s", Values.show(own));
            }
            for (int gap = known + 1; gap < i; gap++) {
                results.accept(known < 0 ? BsonNull.VALUE : interpolate(known, left, i, own, gap));
            }
            results.accept(own);
            known = i;
            left = own;
        }
        for (int rest = known + 1; rest < partition.size(); rest++) {
            results.accept(BsonNull.VALUE);
        }
    }

    private BsonValue interpolate(int from, BsonValue left, int to, BsonValue right, int at) {
        BsonValue start = numeric(position(from));
        BsonValue slope =
                Arithmetic.divide(Arithmetic.subtract(right, left), Arithmetic.subtract(numeric(position(to)), start));
        return Arithmetic.add(left, Arithmetic.multiply(slope, Arithmetic.subtract(numeric(position(at)), start)));
    }
}
