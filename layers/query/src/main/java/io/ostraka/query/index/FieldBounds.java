package io.ostraka.query.index;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.ValueTest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Derives bounds for all fields of an index, such that every matching document has one key that lies within all of them.
 *
 * <p>Fields below the same array take a key's values from one element, but separate conditions can match different elements.
 * So each such group of fields takes its bounds from a single condition.
 */
@NullMarked
final class FieldBounds {
    private static final int MAX_ALTERNATIVES = 4;

    private final List<IndexField> fields;
    private final long multikey;

    private FieldBounds(List<IndexField> fields, long multikey) {
        this.fields = fields;
        this.multikey = multikey;
    }

    /** Returns alternatives, the narrowest first. Values are not hashed, and derived fields are unbounded. */
    static List<List<Intervals>> of(List<IndexField> fields, Filter filter, long multikey) {
        List<Intervals> plain = new ArrayList<>(fields.size());
        for (int i = 0; i < fields.size(); i++) {
            plain.add(
                    fields.get(i).isDerived() || Multikey.isSet(multikey, i)
                            ? Intervals.ALL
                            : FilterBounds.of(filter, fields.get(i).path(), true)
                                    .intervals());
        }
        return multikey == 0
                ? List.of(plain)
                : new FieldBounds(fields, multikey).withArrays(plain, Filters.conjuncts(filter));
    }

    private List<List<Intervals>> withArrays(List<Intervals> plain, List<Filter> conditions) {
        Map<String, List<Integer>> groups = new LinkedHashMap<>();
        for (int i = 0; i < fields.size(); i++) {
            if (Multikey.isSet(multikey, i) && !fields.get(i).isDerived()) {
                groups.computeIfAbsent(fields.get(i).path().first(), _ -> new ArrayList<>())
                        .add(i);
            }
        }
        List<List<Intervals>> alternatives = List.of(plain);
        for (List<Integer> group : groups.values()) {
            List<List<Intervals>> narrowed = new ArrayList<>();
            for (List<Intervals> base : alternatives) {
                Cancellation.checkBefore(conditions.size());
                conditions.forEach(condition -> narrow(base, group, condition).ifPresent(narrowed::add));
            }
            if (!narrowed.isEmpty()) {
                Comparator<List<Intervals>> order = (_, _) -> 0;
                for (int field : group) {
                    order = order.thenComparingInt(bounds -> width(bounds.get(field)));
                }
                alternatives =
                        narrowed.stream().sorted(order).limit(MAX_ALTERNATIVES).toList();
            }
        }
        return alternatives;
    }

    private static int width(Intervals values) {
        return values.isAll() ? Integer.MAX_VALUE : FilterBounds.width(values);
    }

    private Optional<List<Intervals>> narrow(List<Intervals> base, List<Integer> group, Filter condition) {
        List<Intervals> bounds = new ArrayList<>(base);
        Set<String> taken = new HashSet<>();
        for (int field : group) {
            FieldPath path = fields.get(field).path();
            Intervals values = FilterBounds.of(condition, path, Multikey.depth(multikey, field))
                    .intervals();
            if (!values.isAll() && taken.add(sharedArray(condition, field))) {
                bounds.set(field, values);
            }
        }
        return taken.isEmpty() ? Optional.empty() : Optional.of(bounds);
    }

    /** Returns a name that is equal for fields whose bounds from one condition may concern different elements. */
    private String sharedArray(Filter condition, int field) {
        FieldPath path = fields.get(field).path();
        if (condition instanceof Filter.Field(var array, ValueTest.ElementMatches _) && !array.hasIndex()) {
            return Multikey.depth(multikey, field) == FilterBounds.ArrayDepth.ONE
                    ? path.text()
                    : path.part(array.length());
        }
        return "";
    }
}
