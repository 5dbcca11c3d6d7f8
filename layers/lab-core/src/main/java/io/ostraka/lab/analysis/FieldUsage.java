package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Query;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.Intervals;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Counts the fields that queries restrict, alone and in combination. */
@NullMarked
final class FieldUsage {
    private static final int MAX_COMBINED = 3;

    private record Conditions(List<String> equalities, List<String> ranges) {}

    private final Map<String, Integer> counts = new TreeMap<>();
    private final Map<Conditions, Integer> combinations = new LinkedHashMap<>();

    FieldUsage(List<Query> queries) {
        for (Query query : queries) {
            Conditions conditions = new Conditions(new ArrayList<>(), new ArrayList<>());
            for (FieldPath path : paths(query.filter()).distinct().sorted().toList()) {
                Intervals values = FilterBounds.of(query.filter(), path, true).intervals();
                if (!values.isAll()) {
                    counts.merge(path.text(), 1, Integer::sum);
                    (values.isPoints() ? conditions.equalities : conditions.ranges).add(path.text());
                }
            }
            conditions.ranges.addAll(query.sort());
            combinations.merge(conditions, 1, Integer::sum);
        }
    }

    static Stream<FieldPath> paths(Filter filter) {
        return switch (filter) {
            case Filter.And and -> and.all().stream().flatMap(FieldUsage::paths);
            case Filter.Or or -> or.any().stream().flatMap(FieldUsage::paths);
            case Filter.Field field -> Stream.of(field.path());
            default -> Stream.empty();
        };
    }

    int count(String field) {
        return counts.getOrDefault(field, 0);
    }

    int equalityCount(String field) {
        return combinations.entrySet().stream()
                .filter(entry -> entry.getKey().equalities.contains(field))
                .mapToInt(Map.Entry::getValue)
                .sum();
    }

    /** Returns the restricted fields, most used first. */
    List<String> fields() {
        return counts.keySet().stream()
                .sorted(Comparator.comparingInt(field -> -count(field)))
                .toList();
    }

    /** Returns the fields used together, most frequent combination first, each with its equalities before its ranges. */
    List<List<String>> combinations(Predicate<String> usable) {
        return combinations.entrySet().stream()
                .sorted(Comparator.comparingInt(entry -> -entry.getValue()))
                .map(Map.Entry::getKey)
                .map(conditions -> Stream.concat(
                                conditions.equalities.stream().sorted(Comparator.comparingInt(field -> -count(field))),
                                conditions.ranges.stream())
                        .filter(usable)
                        .distinct()
                        .limit(MAX_COMBINED)
                        .toList())
                .filter(fields -> fields.size() > 1)
                .distinct()
                .toList();
    }
}
