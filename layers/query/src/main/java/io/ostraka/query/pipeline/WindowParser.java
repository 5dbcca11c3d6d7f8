package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.RANK_NEEDS_SORT;
import static io.ostraka.core.error.ErrorCode.RANK_TAKES_NOTHING;
import static io.ostraka.core.error.ErrorCode.RANK_WITH_WINDOW;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.WINDOW_BOUNDS_CROSSED;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.expression.ComparedField;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Reads {@code $setWindowFields}: accumulators over windows by documents or by range, and the operators of windows alone. */
final class WindowParser {
    private static final Set<String> KNOWN = Set.of("partitionBy", "sortBy", "output");

    /** Operators of windows alone; accumulators are others. */
    static final List<String> OPERATORS = List.of(
            "$covariancePop",
            "$covarianceSamp",
            "$denseRank",
            "$derivative",
            "$documentNumber",
            "$expMovingAvg",
            "$integral",
            "$linearFill",
            "$locf",
            "$rank",
            "$shift");

    private final Variables variables;
    private final SortPattern order;
    private final boolean hasSortBy;

    private WindowParser(Variables variables, SortPattern order, boolean hasSortBy) {
        this.variables = variables;
        this.order = order;
        this.hasSortBy = hasSortBy;
    }

    static Stage setWindowFields(BsonValue argument, Variables variables) {
        if (!argument.isDocument()) {
            throw FAILED_TO_PARSE.because(
                    "the $setWindowFields stage specification must be an object, found %s", Values.typeName(argument));
        }
        BsonDocument options = argument.asDocument();
        for (String name : options.keySet()) {
            if (!KNOWN.contains(name)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '$setWindowFields.%s' is an unknown field.", name);
            }
        }
        if (options.get("output", BsonNull.VALUE).isNull()) {
            throw IDL_FAILED_TO_PARSE.because("BSON field '$setWindowFields.output' is missing but a required field");
        }
        BsonValue sortBy = options.get("sortBy", BsonNull.VALUE);
        if (!sortBy.isNull() && !sortBy.isDocument() || !options.isDocument("output")) {
            throw TYPE_MISMATCH.because("'sortBy' and 'output' of $setWindowFields must be objects");
        }
        SortPattern order =
                sortBy.isNull() ? SortPattern.NATURAL : SortPattern.parse(RawDocument.of(sortBy.asDocument()));
        WindowParser parser = new WindowParser(variables, order, !sortBy.isNull());
        List<Stage.WindowFields.Output> outputs = new ArrayList<>();
        options.getDocument("output").forEach((name, value) -> outputs.add(parser.output(name, value)));
        Expression partition = variables.expression(options.get("partitionBy", BsonNull.VALUE));
        return new Stage.WindowFields(partition, order, outputs, options);
    }

    private Stage.WindowFields.Output output(String name, BsonValue value) {
        BsonDocument spec = value.isDocument() ? value.asDocument().clone() : new BsonDocument();
        BsonValue window = spec.remove("window");
        if (spec.size() != 1) {
            boolean ranks =
                    spec.containsKey("$rank") || spec.containsKey("$denseRank") || spec.containsKey("$documentNumber");
            throw (ranks ? RANK_WITH_WINDOW : FAILED_TO_PARSE)
                    .because("Expected exactly one window function in the output field '%s'", name);
        }
        String operator = spec.getFirstKey();
        return new Stage.WindowFields.Output(
                ExpressionParser.path(name), computation(name, operator, spec.get(operator), window));
    }

    private Stage.WindowFields.Computation computation(
            String name, String operator, BsonValue argument, BsonValue window) {
        Stage.WindowFields.Rank.Kind rank = switch (operator) {
            case "$rank" -> Stage.WindowFields.Rank.Kind.RANK;
            case "$denseRank" -> Stage.WindowFields.Rank.Kind.DENSE_RANK;
            case "$documentNumber" -> Stage.WindowFields.Rank.Kind.DOCUMENT_NUMBER;
            default -> null;
        };
        if (rank != null || operator.equals("$shift")) {
            if (window != null) {
                throw (rank == null ? FAILED_TO_PARSE : RANK_WITH_WINDOW)
                        .because("%s does not accept a 'window' field", operator);
            }
            if (rank != null && !argument.equals(new BsonDocument())) {
                throw RANK_TAKES_NOTHING.because("%s must be specified with '{}' as the value", operator);
            }
            if (rank == null ? !hasSortBy : order.isEmpty()) {
                throw (rank == null ? FAILED_TO_PARSE : RANK_NEEDS_SORT)
                        .because("%s must be specified with a top level sortBy expression", operator);
            }
            return rank == null ? shift(argument) : new Stage.WindowFields.Rank(rank);
        }
        switch (operator) {
            case "$derivative", "$integral" -> {
                return overAxis(operator, argument, window);
            }
            case "$covariancePop", "$covarianceSamp" -> {
                return new Stage.WindowFields.Covariance(
                        variables.expression(argument), operator.equals("$covarianceSamp"), window(window));
            }
            case "$expMovingAvg", "$linearFill", "$locf" -> {
                if (window != null) {
                    throw FAILED_TO_PARSE.because("%s does not accept a 'window' field", operator);
                }
                if (!hasSortBy && operator.equals("$expMovingAvg")) {
                    throw FAILED_TO_PARSE.because("$expMovingAvg requires an explicit 'sortBy'");
                }
                return alongAll(operator, argument);
            }
            default -> {}
        }
        AccumulatorKind kind = AccumulatorKind.of(operator)
                .orElseThrow(() -> FAILED_TO_PARSE.because("Unrecognized window function, %s", operator));
        Stage.Accumulated accumulated = new AccumulatedParser(variables).accumulated(name, kind, argument);
        return new Stage.WindowFields.Over(accumulated, window(window));
    }

    private Stage.WindowFields.Computation overAxis(String operator, BsonValue argument, BsonValue window) {
        BsonDocument parts = parts(operator, argument, Set.of("input", "unit"), "input");
        if (order.parts().size() != 1) {
            throw FAILED_TO_PARSE.because("%s requires a 'sortBy' of a single field", operator);
        }
        if (operator.equals("$derivative") && window == null) {
            throw FAILED_TO_PARSE.because("%s requires explicit window bounds", operator);
        }
        Stage.WindowFields.Window bounds = window(window);
        Expression input = variables.expression(parts.get("input"));
        Optional<Long> unit = Optional.empty();
        if (parts.containsKey("unit")) {
            DateUnit named = DateUnit.of(text(parts.get("unit")));
            if (named.millis() > DateUnit.WEEK.millis()) {
                throw location(5490710, "the 'unit' of %s must be 'week' or smaller", operator);
            }
            unit = Optional.of(named.millis());
        }
        return operator.equals("$derivative")
                ? new Stage.WindowFields.Slope(input, unit, bounds)
                : new Stage.WindowFields.Area(input, unit, bounds);
    }

    private static String text(BsonValue value) {
        return value.isString() ? value.asString().getValue() : Values.show(value);
    }

    private static BsonDocument parts(String operator, BsonValue argument, Set<String> known, String needed) {
        BsonDocument parts = argument.isDocument() ? argument.asDocument() : new BsonDocument();
        for (String part : parts.keySet()) {
            if (!known.contains(part)) {
                throw FAILED_TO_PARSE.because("%s got unexpected argument: %s", operator, part);
            }
        }
        if (!parts.containsKey(needed)) {
            throw FAILED_TO_PARSE.because("%s requires an '%s' expression", operator, needed);
        }
        return parts;
    }

    private Stage.WindowFields.Computation alongAll(String operator, BsonValue argument) {
        if (operator.equals("$locf")) {
            return new Stage.WindowFields.Filled(variables.expression(argument), Stage.Fill.Method.LOCF);
        }
        if (operator.equals("$linearFill")) {
            if (order.parts().size() != 1) {
                throw location(605001, "$linearFill must be specified with a sortBy of a single field");
            }
            return new Stage.WindowFields.Filled(variables.expression(argument), Stage.Fill.Method.LINEAR);
        }
        BsonDocument parts = parts(operator, argument, Set.of("input", "N", "alpha"), "input");
        if (parts.containsKey("N") == parts.containsKey("alpha")) {
            throw FAILED_TO_PARSE.because("$expMovingAvg requires either 'N' or 'alpha', and not both");
        }
        Expression input = variables.expression(parts.get("input"));
        if (parts.containsKey("N")) {
            BsonValue n = parts.get("N");
            if (!Values.isNumber(n) || !Values.isWhole(n) || Values.toLong(n) <= 0) {
                throw FAILED_TO_PARSE.because("'N' of $expMovingAvg must be an integer greater than 0");
            }
            return new Stage.WindowFields.MovingAverage(
                    input,
                    Decimals.divide(new BsonInt32(2), Decimals.add(new BsonInt64(Values.toLong(n)), new BsonInt32(1))));
        }
        BsonValue alpha = parts.get("alpha");
        if (!Values.isNumber(alpha) || !(Values.toDouble(alpha) > 0 && Values.toDouble(alpha) < 1)) {
            throw FAILED_TO_PARSE.because("'alpha' of $expMovingAvg must be between 0 and 1 (exclusive)");
        }
        return new Stage.WindowFields.MovingAverage(input, Decimals.of(alpha));
    }

    private Stage.WindowFields.Window window(BsonValue window) {
        if (window == null || window.isDocument() && window.asDocument().isEmpty()) {
            return Stage.WindowFields.DocumentOffsets.ALL;
        }
        BsonDocument bounds = window.isDocument() ? window.asDocument() : new BsonDocument();
        for (String name : bounds.keySet()) {
            if (!Set.of("documents", "range", "unit").contains(name)) {
                throw FAILED_TO_PARSE.because("'window' field can only contain 'documents', 'range' or 'unit'");
            }
        }
        if (bounds.containsKey("range")) {
            return range(bounds);
        }
        if (bounds.containsKey("unit")) {
            throw FAILED_TO_PARSE.because("Window bounds can only specify 'unit' with range-based bounds.");
        }
        return documents(bounds.get("documents"));
    }

    private Stage.WindowFields.Window range(BsonDocument window) {
        if (window.containsKey("documents")) {
            throw FAILED_TO_PARSE.because("Window bounds can specify either 'documents' or 'range', not both.");
        }
        Optional<DateUnit> unit =
                Optional.ofNullable(window.get("unit")).map(WindowParser::text).map(DateUnit::of);
        BsonValue both = window.get("range");
        if (!both.isArray() || both.asArray().size() != 2) {
            throw FAILED_TO_PARSE.because("'range' must be an array of two bounds");
        }
        Optional<BsonValue> lower = rangeBound(evaluated(both.asArray().get(0)), unit);
        Optional<BsonValue> upper = rangeBound(evaluated(both.asArray().get(1)), unit);
        if (lower.isPresent()
                && upper.isPresent()
                && ValueOrder.ORDER.compare(offset(lower.get()), offset(upper.get())) > 0) {
            throw WINDOW_BOUNDS_CROSSED.because("Lower bound must not exceed upper bound: %s", Values.show(both));
        }
        boolean bounded = lower.isPresent() || upper.isPresent();
        if (bounded && (order.parts().size() != 1 || order.parts().getFirst().descending())) {
            throw location(
                    order.parts().size() == 1 ? 8947401 : 5339902,
                    "Range-based bounds require an ascending sortBy of a single field");
        }
        return new Stage.WindowFields.Range(lower, upper, unit);
    }

    private static Optional<BsonValue> rangeBound(BsonValue bound, Optional<DateUnit> unit) {
        if (bound.isString() && bound.asString().getValue().equals("unbounded")) {
            return Optional.empty();
        }
        if (bound.isString() && bound.asString().getValue().equals("current")) {
            return Optional.of(Stage.WindowFields.Range.CURRENT);
        }
        if (!Values.isNumber(bound)
                || unit.isPresent() && (!Values.isWhole(bound) || Math.abs(Values.toDouble(bound)) > 1e12)) {
            throw FAILED_TO_PARSE.because(
                    "Range-based bounds are 'unbounded', 'current', or %s, not %s",
                    unit.isPresent() ? "integers of units" : "numbers", Values.show(bound));
        }
        return Optional.of(bound);
    }

    private Stage.WindowFields.Window documents(BsonValue bounds) {
        if (bounds == null || !bounds.isArray() || bounds.asArray().size() != 2) {
            throw FAILED_TO_PARSE.because("'window' must be an object with the bounds 'documents: [lower, upper]'");
        }
        BsonArray both = bounds.asArray();
        long lower = bound(evaluated(both.get(0)), Long.MIN_VALUE);
        long upper = bound(evaluated(both.get(1)), Long.MAX_VALUE);
        if (lower > upper) {
            throw WINDOW_BOUNDS_CROSSED.because("Lower bound must not exceed upper bound: %s", Values.show(both));
        }
        if (!hasSortBy && (lower != Long.MIN_VALUE || upper != Long.MAX_VALUE)) {
            throw location(5339901, "Document-based bounds require a sortBy");
        }
        return new Stage.WindowFields.DocumentOffsets(lower, upper);
    }

    private static long bound(BsonValue bound, long unbounded) {
        if (bound.isString()) {
            switch (bound.asString().getValue()) {
                case "current" -> {
                    return 0;
                }
                case "unbounded" -> {
                    return unbounded;
                }
                default -> {}
            }
        }
        if (!Values.isWholeInt(bound)) {
            throw FAILED_TO_PARSE.because(
                    "Window bounds must be 'unbounded', 'current', or an integer, not %s", Values.show(bound));
        }
        return Values.toLong(bound);
    }

    private Stage.WindowFields.Shift shift(BsonValue argument) {
        BsonDocument parts = argument.isDocument() ? argument.asDocument() : new BsonDocument();
        BsonValue by = parts.get("by");
        if (!parts.containsKey("output") || by == null || !Values.isNumber(by) || !Values.isWhole(by)) {
            throw FAILED_TO_PARSE.because("$shift requires an 'output' expression and an integer 'by'");
        }
        for (Map.Entry<String, BsonValue> part : parts.entrySet()) {
            if (!Set.of("output", "by", "default").contains(part.getKey())) {
                throw FAILED_TO_PARSE.because("Unknown argument in $shift: %s", part.getKey());
            }
        }
        Expression otherwise = variables.expression(parts.get("default", BsonNull.VALUE));
        BsonValue constant = ComparedField.constant(otherwise)
                .orElseThrow(() -> FAILED_TO_PARSE.because("the 'default' of $shift must be a constant"));
        return new Stage.WindowFields.Shift(variables.expression(parts.get("output")), Values.toLong(by), constant);
    }

    private static BsonValue offset(BsonValue bound) {
        return bound.equals(Stage.WindowFields.Range.CURRENT) ? new BsonInt32(0) : bound;
    }

    /** A bound may be a constant expression. Anything else is returned unchanged, for the caller to reject. */
    private BsonValue evaluated(BsonValue bound) {
        return ComparedField.constant(variables.expression(bound)).orElse(bound);
    }
}
