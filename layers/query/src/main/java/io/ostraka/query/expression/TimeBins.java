package io.ostraka.query.expression;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.Slots;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonDateTime;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Evaluates {@code $dateTrunc} of a field once per bin, for documents that arrive in time order. Not thread-safe.
 */
@NullMarked
public final class TimeBins {
    private static final List<BsonValue> FIXED_UNITS =
            List.of(new BsonString("second"), new BsonString("minute"), new BsonString("hour"));

    private final Expression.Call call;
    private final int slot;
    private BsonValue bin = BsonNull.VALUE;
    private long start;
    private long end;

    private TimeBins(Expression.Call call, int slot) {
        this.call = call;
        this.slot = slot;
    }

    /** Returns empty unless the expression truncates a top-level field to bins of a constant length. */
    public static Optional<TimeBins> of(Expression expression, Slots slots) {
        return truncatedField(expression)
                .filter(_ -> FIXED_UNITS.contains(constant((Expression.Call) expression, 1)))
                .map(field -> new TimeBins((Expression.Call) expression, slots.of(field)));
    }

    /** If the expression truncates the field, returns an interval whose multiples include all bin boundaries since 1973. */
    public static OptionalLong stepMillis(Expression expression, String field) {
        if (!truncatedField(expression).equals(Optional.of(field))
                || !(expression instanceof Expression.Call call)
                || !constant(call, 1).isString()) {
            return OptionalLong.empty();
        }
        DateUnit longest = Function.isOmitted(constant(call, 3)) ? DateUnit.DAY : DateUnit.MINUTE;
        long unit = Math.min(DateArguments.unit("$dateTrunc", constant(call, 1)).millis(), longest.millis());
        long size = constant(call, 2) instanceof BsonInt32 number ? Math.max(1, number.getValue()) : 1;
        // Bins are counted from a midnight.
        return OptionalLong.of(commonStep(unit * size, longest.millis()));
    }

    /** Returns the greatest common divisor of two intervals. */
    public static long commonStep(long one, long other) {
        return other == 0 ? one : commonStep(other, one % other);
    }

    /** Returns the top-level field of a {@code $dateTrunc} whose other arguments are constant. */
    private static Optional<String> truncatedField(Expression expression) {
        return expression instanceof Expression.Call call
                        && call.function().name().equals("$dateTrunc")
                        && call.arguments().getFirst() instanceof Expression.FirstPresent(var choices)
                        && choices.getFirst() instanceof Expression.Field(var path)
                        && path.length() == 1
                        && call.arguments().stream().skip(1).allMatch(Expression.Literal.class::isInstance)
                ? Optional.of(path.text())
                : Optional.empty();
    }

    private static BsonValue constant(Expression.Call call, int argument) {
        return ((Expression.Literal) call.arguments().get(argument)).value();
    }

    /** Returns the row's bin. {@code truncation} evaluates the expression. */
    public BsonValue evaluate(PipelineRow row, Evaluator truncation) {
        RawCursor date = row.find(slot);
        if (date != null && date.type() == BsonType.DATE_TIME && date.int64() >= start && date.int64() < end) {
            return bin;
        }
        BsonValue result = truncation.view(row);
        if (result instanceof BsonDateTime first) {
            bin = first;
            start = first.getValue();
            // An overflow leaves an empty range.
            end = start
                    + DateArguments.binSize(constant(call, 2))
                            * DateArguments.unit("$dateTrunc", constant(call, 1))
                                    .millis();
        }
        return result;
    }
}
