package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.ARRAY_ELEM_AT_INVALID;
import static io.ostraka.core.error.ErrorCode.ARRAY_POSITION_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.ARRAY_POSITION_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.FIRST_N_INVALID;
import static io.ostraka.core.error.ErrorCode.FIRST_N_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.FIRST_N_NOT_POSITIVE;
import static io.ostraka.core.error.ErrorCode.FIRST_N_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.INDEX_OF_ARRAY_INVALID;
import static io.ostraka.core.error.ErrorCode.IN_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.OPERAND_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.RANGE_END_NOT_INT;
import static io.ostraka.core.error.ErrorCode.RANGE_END_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.RANGE_INVALID;
import static io.ostraka.core.error.ErrorCode.RANGE_START_NOT_INT;
import static io.ostraka.core.error.ErrorCode.RANGE_STEP_NOT_INT;
import static io.ostraka.core.error.ErrorCode.RANGE_STEP_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.RANGE_WITHOUT_STEP;
import static io.ostraka.core.error.ErrorCode.REVERSE_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.SIZE_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.SLICE_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.SLICE_OF_NOTHING;
import static io.ostraka.core.error.ErrorCode.SLICE_SECOND_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.SLICE_SECOND_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.SLICE_THIRD_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.SLICE_THIRD_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.SORT_ARRAY_INVALID;
import static io.ostraka.core.error.ErrorCode.ZIP_DEFAULTS_LENGTH;
import static io.ostraka.core.error.ErrorCode.ZIP_DEFAULTS_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.ZIP_DEFAULTS_WITHOUT_LONGEST;
import static io.ostraka.core.error.ErrorCode.ZIP_INPUTS_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.ZIP_LONGEST_NOT_BOOLEAN;
import static io.ostraka.core.error.ErrorCode.ZIP_NEEDS_ARRAYS;
import static io.ostraka.core.error.ErrorCode.ZIP_NEEDS_INPUTS;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.ElementOrder;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Functions of arrays. */
final class ArrayFunctions {

    static final List<Function> ALL = List.of(
            Function.binary("$arrayElemAt", (array, at) -> elementAt("$arrayElemAt", array, at)),
            Function.of("$concatArrays", 0, Integer.MAX_VALUE, (arguments, _) -> concat(arguments)),
            Function.unary("$first", array -> elementAt("$first", array, new BsonInt32(0))),
            Function.named("$firstN", 2, List.of("input", "n"), (arguments, _) -> some("$firstN", arguments, true)),
            Function.of("$in", 2, 2, (both, context) -> in(both[0], both[1], context)),
            Function.of("$indexOfArray", 2, 4, (arguments, context) -> indexOf(arguments, context)),
            Function.unary("$isArray", value -> Values.of(value.isArray())),
            Function.unary("$last", array -> elementAt("$last", array, new BsonInt32(-1))),
            Function.named("$lastN", 2, List.of("input", "n"), (arguments, _) -> some("$lastN", arguments, false)),
            Function.named(
                    "$maxN",
                    2,
                    List.of("input", "n"),
                    (arguments, context) -> extremes("$maxN", arguments, true, context)),
            Function.named(
                    "$minN",
                    2,
                    List.of("input", "n"),
                    (arguments, context) -> extremes("$minN", arguments, false, context)),
            Function.of("$range", 2, 3, (arguments, context) -> range(arguments, context)),
            Function.unary("$reverseArray", ArrayFunctions::reverse),
            Function.unary("$size", ArrayFunctions::size),
            Function.of("$slice", 2, 3, (arguments, _) -> slice(arguments)),
            Function.named(
                    "$sortArray", 2, List.of("input", "sortBy"), (arguments, context) -> sort(arguments, context)),
            Function.named(
                    "$zip",
                    1,
                    List.of("inputs", "useLongestLength", "defaults"),
                    (arguments, context) -> zip(arguments, context)));

    private ArrayFunctions() {}

    private static BsonValue elementAt(String name, BsonValue array, BsonValue at) {
        if (Values.isNullish(array) || Values.isNullish(at)) {
            return BsonNull.VALUE;
        }
        if (!array.isArray()) {
            throw ARRAY_ELEM_AT_INVALID.because(
                    "%s's argument must be an array, but is %s", name, Values.typeName(array));
        }
        whole(name, at, ARRAY_POSITION_NOT_NUMBER, ARRAY_POSITION_NOT_WHOLE);
        long index = Values.toLong(at);
        BsonArray all = array.asArray();
        index = index < 0 ? all.size() + index : index;
        return index >= 0 && index < all.size() ? all.get((int) index) : Values.MISSING;
    }

    private static BsonValue concat(BsonValue[] arguments) {
        for (BsonValue value : arguments) {
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            if (!value.isArray()) {
                throw OPERAND_NOT_ARRAY.because("$concatArrays only supports arrays, not %s", Values.typeName(value));
            }
        }
        return ValueSize.concatenate("$concatArrays", arguments);
    }

    private static BsonValue some(String name, BsonValue[] arguments, boolean first) {
        if (whole(name, arguments[1], FIRST_N_INVALID, FIRST_N_NOT_WHOLE) <= 0) {
            throw FIRST_N_NOT_POSITIVE.because("'n' must be greater than 0, found %s", Values.show(arguments[1]));
        }
        if (!arguments[0].isArray()) {
            throw FIRST_N_NEEDS_ARRAY.because("%s: input must be an array, found %s", name, Values.show(arguments[0]));
        }
        List<BsonValue> all = arguments[0].asArray().getValues();
        int count = (int) Math.min(all.size(), Values.toLong(arguments[1]));
        return new BsonArray(first ? all.subList(0, count) : all.subList(all.size() - count, all.size()));
    }

    private static BsonValue extremes(String name, BsonValue[] arguments, boolean greatest, RunContext context) {
        Comparator<BsonValue> order = context.collation().order();
        BsonValue[] sorted = arguments.clone();
        if (sorted[0].isArray()) {
            sorted[0] = new BsonArray(sorted[0].asArray().stream()
                    .filter(value -> !Values.isNullish(value))
                    .sorted(greatest ? order.reversed() : order)
                    .toList());
        }
        return some(name, sorted, true);
    }

    private static BsonValue in(BsonValue value, BsonValue array, RunContext context) {
        if (!array.isArray()) {
            throw IN_NEEDS_ARRAY.because(
                    "$in requires an array as a second argument, found: %s", Values.typeName(array));
        }
        return Values.of(position(array.asArray(), value, 0, Long.MAX_VALUE, context) >= 0);
    }

    /** Returns the first position of a value within a range, or -1. */
    private static int position(BsonArray array, BsonValue value, long from, long to, RunContext context) {
        if (array instanceof ConstantArray constant && constant.positions().isPresent()) {
            int first =
                    constant.positions().get().getOrDefault(context.collation().key(value), -1);
            if (first < 0 || first >= from) {
                return first < to ? first : -1;
            }
        }
        Iterator<BsonValue> elements =
                from == 0 ? array.iterator() : array.listIterator((int) Math.min(from, array.size()));
        BsonValue wanted = context.collation().fold(value);
        for (long i = from; i < to && elements.hasNext(); i++) {
            if (ValueOrder.equal(context.collation().fold(elements.next()), wanted)) {
                return (int) i;
            }
        }
        return -1;
    }

    private static BsonValue indexOf(BsonValue[] arguments, RunContext context) {
        if (Values.isNullish(arguments[0])) {
            return BsonNull.VALUE;
        }
        if (!arguments[0].isArray()) {
            throw INDEX_OF_ARRAY_INVALID.because(
                    "$indexOfArray requires an array as a first argument, found: %s", Values.typeName(arguments[0]));
        }
        BsonArray all = arguments[0].asArray();
        long from = arguments.length > 2 ? StringFunctions.position("$indexOfArray", arguments[2]) : 0;
        long to = arguments.length > 3 ? StringFunctions.position("$indexOfArray", arguments[3]) : Long.MAX_VALUE;
        return new BsonInt32(position(all, arguments[1], from, to, context));
    }

    /** @param noNumber the error for what is no number, {@code notWhole} the one for what is no whole one */
    private static long whole(String name, BsonValue value, ErrorCode noNumber, ErrorCode notWhole) {
        if (!Values.isNumber(value) || !Values.isWhole(value)) {
            throw (Values.isNumber(value) ? notWhole : noNumber)
                    .because("%s requires an integer, found: %s", name, Values.show(value));
        }
        return Values.toLong(value);
    }

    private static int small(BsonValue value, ErrorCode noNumber, ErrorCode notWhole) {
        long number = whole("$range", value, noNumber, notWhole);
        if (number != (int) number) {
            throw notWhole.because("$range requires numbers that fit into 32 bits, found: %s", Values.show(value));
        }
        return (int) number;
    }

    private static BsonValue range(BsonValue[] arguments, RunContext context) {
        long from = small(arguments[0], RANGE_INVALID, RANGE_START_NOT_INT);
        long to = small(arguments[1], RANGE_END_NOT_NUMBER, RANGE_END_NOT_INT);
        long step = arguments.length > 2 ? small(arguments[2], RANGE_STEP_NOT_NUMBER, RANGE_STEP_NOT_INT) : 1;
        if (step == 0) {
            throw RANGE_WITHOUT_STEP.because("$range requires a non-zero step value");
        }
        long count = Math.max(0, Math.ceilDiv(to - from, step));
        ValueSize size = new ValueSize("$range").grow(count * ValueSize.VALUE_BYTES, count * Long.BYTES);
        try (OperatorMemory memory = new OperatorMemory("$range", context)) {
            memory.hold(size.heapBytes());
            BsonArray all = new BsonArray((int) count);
            for (long i = 0; i < count; i++) {
                all.add(new BsonInt32((int) (from + i * step)));
            }
            return all;
        }
    }

    private static BsonValue reverse(BsonValue array) {
        if (Values.isNullish(array)) {
            return BsonNull.VALUE;
        }
        if (!array.isArray()) {
            throw REVERSE_NEEDS_ARRAY.because(
                    "The argument to $reverseArray must be an array, but was of type: %s", Values.typeName(array));
        }
        List<BsonValue> all = new ArrayList<>(array.asArray());
        Collections.reverse(all);
        return new BsonArray(all);
    }

    private static BsonValue size(BsonValue array) {
        if (!array.isArray()) {
            throw SIZE_NEEDS_ARRAY.because(
                    "The argument to $size must be an array, but was of type: %s", Values.typeName(array));
        }
        return new BsonInt32(array.asArray().size());
    }

    private static BsonValue slice(BsonValue[] arguments) {
        for (BsonValue argument : arguments) {
            if (Values.isNullish(argument)) {
                return BsonNull.VALUE;
            }
        }
        if (!arguments[0].isArray()) {
            throw SLICE_NEEDS_ARRAY.because(
                    "First argument to $slice must be an array, but is of type: %s", Values.typeName(arguments[0]));
        }
        List<BsonValue> all = arguments[0].asArray().getValues();
        long first = whole("$slice", arguments[1], SLICE_SECOND_NOT_NUMBER, SLICE_SECOND_NOT_WHOLE);
        long count = arguments.length > 2
                ? whole("$slice", arguments[2], SLICE_THIRD_NOT_NUMBER, SLICE_THIRD_NOT_WHOLE)
                : Math.abs(Math.max(first, -Long.MAX_VALUE));
        if (arguments.length > 2 && count <= 0) {
            throw SLICE_OF_NOTHING.because("Third argument to $slice must be positive: %d", count);
        }
        long from =
                first < 0 ? Math.max(0, all.size() + first) : arguments.length > 2 ? Math.min(first, all.size()) : 0;
        long to = Math.min(all.size(), count > all.size() ? all.size() : from + count);
        return new BsonArray(all.subList((int) from, (int) Math.max(from, to)));
    }

    private static BsonValue sort(BsonValue[] arguments, RunContext context) {
        Comparator<BsonValue> order = sortOrder(arguments[1], context);
        if (Values.isNullish(arguments[0])) {
            return BsonNull.VALUE;
        }
        if (!arguments[0].isArray()) {
            throw SORT_ARRAY_INVALID.because(
                    "The input argument to $sortArray must be an array, but was of type: %s",
                    Values.typeName(arguments[0]));
        }
        List<BsonValue> all = new ArrayList<>(arguments[0].asArray());
        all.sort(order);
        return new BsonArray(all);
    }

    private static void checkZip(BsonValue[] arguments) {
        if (!arguments[0].isArray()) {
            throw ZIP_INPUTS_NOT_ARRAY.because("$zip: 'inputs' must be an array of arrays");
        }
        if (arguments[0].asArray().isEmpty()) {
            throw ZIP_NEEDS_INPUTS.because("$zip requires at least one input array");
        }
        if (!Values.isMissing(arguments[1]) && !arguments[1].isBoolean()) {
            throw ZIP_LONGEST_NOT_BOOLEAN.because("$zip: 'useLongestLength' must be a bool");
        }
        if (Values.isMissing(arguments[2])) {
            return;
        }
        if (!arguments[2].isArray()) {
            throw ZIP_DEFAULTS_NOT_ARRAY.because("$zip: 'defaults' must be an array");
        }
        if (!Values.isTrue(arguments[1])) {
            throw ZIP_DEFAULTS_WITHOUT_LONGEST.because("$zip: 'defaults' needs 'useLongestLength' to be true");
        }
        if (arguments[2].asArray().size() != arguments[0].asArray().size()) {
            throw ZIP_DEFAULTS_LENGTH.because("$zip: 'defaults' must have as many values as 'inputs'");
        }
    }

    private static BsonValue zip(BsonValue[] arguments, RunContext context) {
        checkZip(arguments);
        boolean longest = Values.isTrue(arguments[1]);
        int length = longest ? 0 : Integer.MAX_VALUE;
        for (BsonValue input : arguments[0].asArray()) {
            if (input.isNull()) {
                return BsonNull.VALUE;
            }
            if (!input.isArray()) {
                throw ZIP_NEEDS_ARRAYS.because("$zip found a non-array expression in input: %s", Values.show(input));
            }
            int size = input.asArray().size();
            length = longest ? Math.max(length, size) : Math.min(length, size);
        }
        try (BoundedArray zipped = new BoundedArray("$zip", context)) {
            for (int i = 0; i < length; i++) {
                BsonArray row = new BsonArray();
                int column = 0;
                for (BsonValue input : arguments[0].asArray()) {
                    boolean there = i < input.asArray().size();
                    BsonValue otherwise =
                            arguments[2].isArray() ? arguments[2].asArray().get(column) : BsonNull.VALUE;
                    row.add(there ? input.asArray().get(i) : otherwise);
                    column++;
                }
                zipped.add(row);
            }
            return zipped.values();
        }
    }

    private static Comparator<BsonValue> sortOrder(BsonValue by, RunContext context) {
        if (by instanceof BsonDocument fields) {
            if (!fields.values().stream().allMatch(ArrayFunctions::isDirection)
                    || fields.keySet().stream()
                            .anyMatch(name -> FieldPath.of(name).hasEmptyPart())) {
                throw location(2942505, "$sortArray needs field paths with the value 1 or -1 in 'sortBy'");
            }
        } else if (!isDirection(by)) {
            throw location(Values.isNumber(by) ? 2942506 : 2942507, "$sortArray needs 1, -1 or a document as 'sortBy'");
        }
        return ElementOrder.of(by, context.collation());
    }

    private static boolean isDirection(BsonValue value) {
        return Values.isNumber(value) && Math.abs(Values.toDouble(value)) == 1;
    }
}
