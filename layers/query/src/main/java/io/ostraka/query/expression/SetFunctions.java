package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.ALL_ELEMENTS_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.ANY_ELEMENT_NEEDS_ARRAY;
import static io.ostraka.core.error.ErrorCode.DIFFERENCE_FIRST_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.DIFFERENCE_SECOND_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.INTERSECTION_NEEDS_ARRAYS;
import static io.ostraka.core.error.ErrorCode.SET_EQUALS_NEEDS_ARRAYS;
import static io.ostraka.core.error.ErrorCode.SET_EQUALS_NEEDS_TWO;
import static io.ostraka.core.error.ErrorCode.SUBSET_FIRST_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.SUBSET_SECOND_NOT_ARRAY;
import static io.ostraka.core.error.ErrorCode.UNION_NEEDS_ARRAYS;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Arrays as sets: equal values count once, order does not matter. */
final class SetFunctions {
    private static final int MANY = Integer.MAX_VALUE;

    static final List<Function> ALL = List.of(
            Function.of(
                    "$allElementsTrue",
                    1,
                    1,
                    (arguments, context) ->
                            Values.of(elements("$allElementsTrue", ALL_ELEMENTS_NEEDS_ARRAY, arguments[0]).stream()
                                    .allMatch(Values::isTrue))),
            Function.of(
                    "$anyElementTrue",
                    1,
                    1,
                    (arguments, context) ->
                            Values.of(elements("$anyElementTrue", ANY_ELEMENT_NEEDS_ARRAY, arguments[0]).stream()
                                    .anyMatch(Values::isTrue))),
            Function.of("$setDifference", 2, 2, SetFunctions::difference),
            Function.of("$setEquals", 0, MANY, SetFunctions::equal),
            Function.of("$setIntersection", 0, MANY, SetFunctions::intersection),
            Function.of("$setIsSubset", 2, 2, SetFunctions::subset),
            Function.of("$setUnion", 0, MANY, SetFunctions::union));

    private SetFunctions() {}

    private static Map<KeyString, BsonValue> set(String name, ErrorCode code, BsonValue array, RunContext context) {

        Map<KeyString, BsonValue> set = new LinkedHashMap<>();
        elements(name, code, array)
                .forEach(value -> set.putIfAbsent(context.collation().key(value), value));
        return set;
    }

    /** Returns the keys of an operand whose values are not needed. A constant's are prepared once. */
    private static Set<KeyString> keys(String name, ErrorCode code, BsonValue array, RunContext context) {
        return array instanceof ConstantArray constant && constant.positions().isPresent()
                ? constant.positions().get().keySet()
                : set(name, code, array, context).keySet();
    }

    private static BsonValue array(Map<KeyString, BsonValue> set) {
        return new BsonArray(new ArrayList<>(set.values()));
    }

    private static BsonValue subset(BsonValue[] both, RunContext context) {
        Set<KeyString> part = keys("$setIsSubset", SUBSET_FIRST_NOT_ARRAY, both[0], context);
        return Values.of(
                keys("$setIsSubset", SUBSET_SECOND_NOT_ARRAY, both[1], context).containsAll(part));
    }

    private static BsonValue difference(BsonValue[] both, RunContext context) {
        if (Values.isNullish(both[0]) || Values.isNullish(both[1])) {
            return BsonNull.VALUE;
        }
        Map<KeyString, BsonValue> rest = set("$setDifference", DIFFERENCE_FIRST_NOT_ARRAY, both[0], context);
        rest.keySet().removeAll(keys("$setDifference", DIFFERENCE_SECOND_NOT_ARRAY, both[1], context));
        return array(rest);
    }

    private static BsonValue equal(BsonValue[] arguments, RunContext context) {
        if (arguments.length < 2) {
            throw SET_EQUALS_NEEDS_TWO.because("$setEquals needs at least two arguments had: %d", arguments.length);
        }
        Set<KeyString> first = keys("$setEquals", SET_EQUALS_NEEDS_ARRAYS, arguments[0], context);
        for (BsonValue argument : arguments) {
            if (!keys("$setEquals", SET_EQUALS_NEEDS_ARRAYS, argument, context).equals(first)) {
                return Values.of(false);
            }
        }
        return Values.of(true);
    }

    private static BsonValue intersection(BsonValue[] arguments, RunContext context) {
        Map<KeyString, BsonValue> common = null;
        for (BsonValue argument : arguments) {
            if (Values.isNullish(argument)) {
                return BsonNull.VALUE;
            }
            if (common == null) {
                common = set("$setIntersection", INTERSECTION_NEEDS_ARRAYS, argument, context);
            } else {
                common.keySet().retainAll(keys("$setIntersection", INTERSECTION_NEEDS_ARRAYS, argument, context));
            }
        }
        return common == null ? new BsonArray() : array(new TreeMap<>(common));
    }

    private static BsonValue union(BsonValue[] arguments, RunContext context) {
        Map<KeyString, BsonValue> all = new TreeMap<>();
        for (BsonValue argument : arguments) {
            if (Values.isNullish(argument)) {
                return BsonNull.VALUE;
            }
            set("$setUnion", UNION_NEEDS_ARRAYS, argument, context).forEach(all::putIfAbsent);
        }
        return array(all);
    }

    private static BsonArray elements(String name, ErrorCode code, BsonValue array) {
        if (!array.isArray()) {
            throw code.because(
                    "All operands of %s must be arrays. One argument is of type: %s", name, Values.typeName(array));
        }
        return array.asArray();
    }
}
