package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.FILTER_LIMIT_INVALID;
import static io.ostraka.core.error.ErrorCode.FILTER_LIMIT_NOT_POSITIVE;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_FILTER;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_MAP;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_REDUCE;

import io.ostraka.query.expression.ExpressionCompiler.Step;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.Iterator;
import org.bson.BsonArray;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The operators that evaluate an expression for each element, which they put in the variable at {@code slot}. */
@NullMarked
final class ArrayLoops {
    private ArrayLoops() {}

    static Step map(Step source, int slot, Step body) {
        return run -> {
            BsonValue input = source.value(run);
            if (Values.isNullish(input)) {
                return BsonNull.VALUE;
            }
            if (!input.isArray()) {
                throw NEEDS_ARRAY_MAP.because("input to $map must be an array not %s", Values.typeName(input));
            }
            long mark = run.mark();
            ValueSize size = new ValueSize("$map");
            BsonArray mapped = new BsonArray();
            for (BsonValue element : input.asArray()) {
                run.variables[slot] = element;
                BsonValue value = body.value(run);
                run.holdTotal(mark + size.add(value).heapBytes());
                run.addWork(1);
                mapped.add(Values.isMissing(value) ? BsonNull.VALUE : value);
            }
            return mapped;
        };
    }

    static Step filter(Step source, Step limit, int slot, Step test) {
        return run -> {
            BsonValue input = source.value(run);
            if (Values.isNullish(input)) {
                return BsonNull.VALUE;
            }
            if (!input.isArray()) {
                throw NEEDS_ARRAY_FILTER.because("input to $filter must be an array not %s", Values.typeName(input));
            }
            long most = input.asArray().isEmpty() ? 0 : limit(limit.value(run));
            BsonArray kept = new BsonArray();
            for (Iterator<BsonValue> all = input.asArray().iterator(); all.hasNext() && kept.size() < most; ) {
                BsonValue element = all.next();
                run.variables[slot] = element;
                long mark = run.mark();
                boolean passes = Values.isTrue(test.value(run));
                run.holdTotal(mark);
                if (passes) {
                    kept.add(element);
                }
                run.addElement(passes ? element : Values.MISSING);
            }
            return kept;
        };
    }

    private static long limit(BsonValue value) {
        if (Values.isNullish(value)) {
            return Long.MAX_VALUE;
        }
        if (!Values.isNumber(value) || !Values.isWhole(value)) {
            throw FILTER_LIMIT_INVALID.because("$filter: limit must be an integer, found %s", Values.show(value));
        }
        if (Values.toLong(value) <= 0) {
            throw FILTER_LIMIT_NOT_POSITIVE.because(
                    "$filter: limit must be greater than 0, found %s", Values.show(value));
        }
        return Values.toLong(value);
    }

    /** The accumulated value takes the slot after that of the element. */
    @SuppressWarnings("ReferenceEquality")
    static Step reduce(Step source, Step initial, int slot, Step body) {
        return run -> {
            BsonValue input = source.value(run);
            if (Values.isNullish(input)) {
                return BsonNull.VALUE;
            }
            if (!input.isArray()) {
                throw NEEDS_ARRAY_REDUCE.because(
                        "$reduce requires that 'input' be an array, found: %s", Values.show(input));
            }
            long mark = run.mark();
            BsonValue value = initial.value(run);
            long retained = run.mark();
            for (BsonValue element : input.asArray()) {
                run.variables[slot] = element;
                run.variables[slot + 1] = value;
                BsonValue next = body.value(run);
                // An unchanged value is not measured again.
                if (next != value) {
                    value = run.keep(mark, "$reduce", next);
                    retained = run.mark();
                }
                run.holdTotal(retained);
                run.addWork(1);
            }
            return value;
        };
    }
}
