package io.ostraka.query.expression;

import io.ostraka.core.bson.RawCursor;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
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
    private final String field;
    private BsonValue bin = BsonNull.VALUE;
    private long start;
    private long end;

    private TimeBins(Expression.Call call, String field) {
        this.call = call;
        this.field = field;
    }

    /** Returns empty unless the expression truncates a top-level field to bins of a constant length. */
    public static Optional<TimeBins> of(Expression expression) {
        return expression instanceof Expression.Call call
                        && call.function().name().equals("$dateTrunc")
                        && call.arguments().getFirst() instanceof Expression.FirstPresent(var choices)
                        && choices.getFirst() instanceof Expression.Field(var path)
                        && path.length() == 1
                        && call.arguments().stream().skip(1).allMatch(Expression.Literal.class::isInstance)
                        && FIXED_UNITS.contains(constant(call, 1))
                ? Optional.of(new TimeBins(call, path.text()))
                : Optional.empty();
    }

    private static BsonValue constant(Expression.Call call, int argument) {
        return ((Expression.Literal) call.arguments().get(argument)).value();
    }

    public BsonValue evaluate(Scope scope) {
        RawCursor date = scope.root().find(field);
        if (date != null && date.type() == BsonType.DATE_TIME && date.int64() >= start && date.int64() < end) {
            return bin;
        }
        BsonValue result = Evaluator.evaluate(call, scope);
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
