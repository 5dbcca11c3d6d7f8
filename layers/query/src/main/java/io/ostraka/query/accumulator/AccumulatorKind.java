package io.ostraka.query.accumulator;

import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.query.accumulator.RankingAccumulator.Shape;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Percentiles;
import io.ostraka.query.value.Values;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** An accumulator's name, argument syntax and factory. */
@NullMarked
public final class AccumulatorKind {
    public static final String SCRIPT = "$accumulator";

    /** The syntax of the argument. */
    public enum Form {
        /** One expression. */
        VALUE,
        /** Nothing: {@code {}}. */
        NOTHING,
        /** {@code {input, n}}. */
        FEW,
        /** {@code {sortBy, output}}. */
        RANKED,
        /** {@code {sortBy, output, n}}. */
        RANKED_FEW,
        /** {@code {input, method}}. */
        MEDIAN,
        /** {@code {input, p, method}}. */
        PERCENTILE,
        /** JavaScript functions and their arguments. */
        SCRIPT
    }

    /** Creates an accumulator from {@code n} or {@code p}, which is BSON null if the syntax has neither. */
    @FunctionalInterface
    private interface Maker {
        Accumulator make(BsonValue parameter, Collation collation);
    }

    private static final Map<String, AccumulatorKind> TABLE = Collections.unmodifiableMap(new TreeMap<>(Map.ofEntries(
            entry("$addToSet", Form.VALUE, (_, collation) -> new CollectingAccumulators.AddToSet(collation)),
            entry("$avg", () -> new NumberAccumulators.Average()),
            entry("$bottom", Form.RANKED, (_, collation) -> new RankingAccumulator(Shape.BOTTOM, 1, true, collation)),
            entry(
                    "$bottomN",
                    Form.RANKED_FEW,
                    (n, collation) -> new RankingAccumulator(Shape.BOTTOM, count(n), false, collation)),
            entry("$count", Form.NOTHING, (_, _) -> new NumberAccumulators.Sum()),
            entry("$first", () -> new SingleValueAccumulators.First()),
            entry("$firstN", Form.FEW, (n, _) -> new MultiValueAccumulators.Ends(true, count(n))),
            entry("$last", () -> new SingleValueAccumulators.Last()),
            entry("$lastN", Form.FEW, (n, _) -> new MultiValueAccumulators.Ends(false, count(n))),
            entry("$max", Form.VALUE, (_, collation) -> new SingleValueAccumulators.Extreme(true, collation)),
            entry("$maxN", Form.FEW, (n, collation) -> new RankingAccumulator(Shape.MAX, count(n), false, collation)),
            entry("$median", Form.MEDIAN, (_, _) -> new MultiValueAccumulators.Quantiles(Optional.empty())),
            entry("$mergeObjects", () -> new CollectingAccumulators.MergeObjects()),
            entry("$min", Form.VALUE, (_, collation) -> new SingleValueAccumulators.Extreme(false, collation)),
            entry("$minN", Form.FEW, (n, collation) -> new RankingAccumulator(Shape.MIN, count(n), false, collation)),
            entry(
                    "$percentile",
                    Form.PERCENTILE,
                    (parts, _) -> new MultiValueAccumulators.Quantiles(Optional.of(Percentiles.checkParts(parts)))),
            entry("$push", () -> new CollectingAccumulators.Push()),
            entry("$stdDevPop", () -> new NumberAccumulators.Deviation(false)),
            entry("$stdDevSamp", () -> new NumberAccumulators.Deviation(true)),
            entry("$sum", () -> new NumberAccumulators.Sum()),
            entry("$top", Form.RANKED, (_, collation) -> new RankingAccumulator(Shape.TOP, 1, true, collation)),
            entry(
                    "$topN",
                    Form.RANKED_FEW,
                    (n, collation) -> new RankingAccumulator(Shape.TOP, count(n), false, collation)))));

    private final String name;
    private final Form form;
    private final Maker maker;

    private AccumulatorKind(String name, Form form, Maker maker) {
        this.name = name;
        this.form = form;
        this.maker = maker;
    }

    private static Map.Entry<String, AccumulatorKind> entry(String name, Supplier<Accumulator> maker) {
        return entry(name, Form.VALUE, (_, _) -> maker.get());
    }

    private static Map.Entry<String, AccumulatorKind> entry(String name, Form form, Maker maker) {
        return Map.entry(name, new AccumulatorKind(name, form, maker));
    }

    private static long count(BsonValue n) {
        if (!Values.isWhole(n) || Values.toLong(n) <= 0) {
            throw location(
                    7548606, "parameter 'n' must be coercible to a positive 64-bit integer, found %s", Values.show(n));
        }
        return Values.toLong(n);
    }

    public static Optional<AccumulatorKind> of(String name) {
        return Optional.ofNullable(TABLE.get(name));
    }

    /** Returns the kind of one accumulated field that runs JavaScript, whose factory takes the parameter. */
    public static AccumulatorKind scripted(String name, Function<BsonValue, Accumulator> factory) {
        return new AccumulatorKind(name, Form.SCRIPT, (parameter, _) -> factory.apply(parameter));
    }

    /** Returns all accumulator names, sorted. */
    public static List<String> names() {
        return Stream.concat(Stream.of(SCRIPT), TABLE.keySet().stream())
                .sorted()
                .toList();
    }

    public String name() {
        return name;
    }

    public Form form() {
        return form;
    }

    /** Creates an accumulator; {@code parameter} is {@code n}, {@code p} or {@link BsonNull}. */
    public Accumulator make(BsonValue parameter, Collation collation) {
        return maker.make(parameter, collation);
    }

    @Override
    public String toString() {
        return name;
    }

    /** Whether the result depends on the order of the input documents. */
    public boolean isOrderSensitive() {
        return switch (name) {
            case "$first", "$firstN", "$last", "$lastN", "$push", "$mergeObjects" -> true;
            default -> form == Form.SCRIPT;
        };
    }
}
