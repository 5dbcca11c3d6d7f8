package io.ostraka.query.filter;

import io.ostraka.core.path.FieldPath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Merges many equalities on one path into a list, which is searched instead of tested value by value. */
@NullMarked
final class EqualityLists {
    private static final int FEW_CONDITIONS = 8;

    private EqualityLists() {}

    /** Rewrites the branches of a disjunction, or with {@code negated} the parts of a conjunction, such as {@code $ne}. */
    static List<Filter> merge(List<Filter> conditions, boolean negated) {
        if (conditions.size() <= FEW_CONDITIONS) {
            return conditions;
        }
        List<Filter> merged = new ArrayList<>();
        Map<FieldPath, List<BsonValue>> lists = new LinkedHashMap<>();
        for (Filter condition : conditions) {
            List<BsonValue> values =
                    condition instanceof Filter.Field field ? values(field.test(), negated) : List.of();
            if (values.isEmpty()) {
                merged.add(condition);
            } else {
                lists.computeIfAbsent(((Filter.Field) condition).path(), _ -> new ArrayList<>())
                        .addAll(values);
            }
        }
        // The lists cannot fail, so they go first and still guard the errors of other conditions.
        merged.addAll(
                0,
                lists.entrySet().stream()
                        .map(list -> {
                            ValueTest in = new ValueTest.In(list.getValue(), List.of());
                            return new Filter.Field(list.getKey(), negated ? new ValueTest.Not(List.of(in)) : in);
                        })
                        .toList());
        return merged;
    }

    private static List<BsonValue> values(ValueTest test, boolean negated) {
        return switch (test) {
            case ValueTest.Not(var all) when negated && all.size() == 1 -> values(all.getFirst(), false);
            case ValueTest.Compare(var comparison, var operand)
            when !negated && comparison == ValueTest.Comparison.EQUAL -> List.of(operand);
            case ValueTest.In in when !negated && in.patterns().isEmpty() -> in.values();
            default -> List.of();
        };
    }
}
