package io.ostraka.lab.analysis;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.query.filter.FilterBounds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which assigned fields really change, by comparing updates with the sampled documents and with each other.
 * A sample is usually newer than the log, so an update that equals its document in every field proves nothing.
 * An update of a few fields is compared only with its repetitions and with older samples: any other later state keeps
 * the values that it assigned, and may differ just in a modification date.
 */
@NullMarked
final class UpdateEffects {
    private static final int MIN_COMPARISONS = 5;
    private static final int MAX_INDEXES = 8;
    private static final double MAX_RETRY_SHARE = 0.2;

    /** Updates with one filter shape that set the same fields. Saves of whole objects form one group. */
    private record Group(String shape, Set<FieldPath> fields, FieldPath field) {}

    /** Updates of one document that set the same fields, or that all save it. */
    private record Series(Map<FieldPath, BsonValue> filter, Set<FieldPath> fields) {}

    private static final class Evidence {
        private int updates;
        private int repetitions;
        private int compared;
        private int changed;
        private double credit = 0.5;

        /** A few repetitions that change nothing may be retries, which do not show what the first attempt changed. */
        boolean isSufficient(boolean save) {
            boolean mayBeRetries = !save && changed == 0 && repetitions < MAX_RETRY_SHARE * updates;
            return compared - (mayBeRetries ? repetitions : 0) >= MIN_COMPARISONS;
        }

        /** Returns true for the observed share of calls. */
        boolean nextChanges(boolean save) {
            if (!save && !isSufficient(save)) {
                return true;
            }
            credit += (double) changed / Math.max(1, compared);
            boolean changes = credit >= 1;
            credit -= changes ? 1 : 0;
            return changes;
        }
    }

    private final Sample sample;
    private final double meanFields;
    private final Map<FieldPath, Map<BsonValue, List<SampledDocument>>> indexes = new HashMap<>();
    private final Map<Group, Evidence> evidence = new HashMap<>();
    private final List<Query> queries;

    UpdateEffects(Sample sample, List<Query> logged) {
        this.sample = sample;
        meanFields = sample.documents().stream()
                .limit(100)
                .mapToInt(document -> document.fields().toBson().size())
                .average()
                .orElse(0);
        Map<Series, Map<FieldPath, BsonValue>> latest = new HashMap<>();
        // Going backwards, each update is compared with the next known state of its document.
        for (Query query : logged.reversed()) {
            Map<FieldPath, BsonValue> values = query.assignments().values();
            Map<FieldPath, BsonValue> filter = values.isEmpty() ? Map.of() : FilterBounds.equalities(query.filter());
            if (!filter.isEmpty()) {
                values.keySet().stream()
                        .filter(path -> !path.first().equals("_id") && !filter.containsKey(path))
                        .forEach(path -> evidence(query, path).updates++);
                Map<FieldPath, BsonValue> next = latest.put(new Series(filter, groupFields(query)), values);
                if (next != null && next.keySet().containsAll(values.keySet())) {
                    compare(query, true, path -> next.getOrDefault(path, BsonNull.VALUE));
                } else {
                    find(filter)
                            .filter(document -> isSave(query) || predates(document, values))
                            .ifPresent(document -> compare(query, false, document::get));
                }
            }
        }
        queries = logged.stream().map(this::resolve).toList();
    }

    /** Returns the queries, with only the fields that they change as modified. */
    List<Query> queries() {
        return queries;
    }

    /** Returns whether saves of whole objects were assumed, without enough evidence, to leave a field unchanged. */
    boolean isAssumedConstant(String field) {
        return lacksEvidence(field, true);
    }

    /** Returns whether updates of a few fields were assumed, without enough evidence, to change a field. */
    boolean isAssumedChanging(String field) {
        return lacksEvidence(field, false);
    }

    private boolean lacksEvidence(String field, boolean saves) {
        return evidence.entrySet().stream()
                .anyMatch(entry -> entry.getKey().fields.isEmpty() == saves
                        && entry.getKey().field.text().equals(field)
                        && !entry.getValue().isSufficient(saves));
    }

    private boolean isSave(Query query) {
        if (query.flags().contains(Query.Flag.MULTI)
                && !FilterBounds.equalities(query.filter()).containsKey(FieldPath.of("_id"))) {
            // An update of many documents saves no object, however many fields it sets.
            return false;
        }
        return query.assignments().replacement() || query.assignments().fields() >= Math.max(2, 0.6 * meanFields);
    }

    private Set<FieldPath> groupFields(Query query) {
        return isSave(query) ? Set.of() : query.assignments().values().keySet();
    }

    /** Returns whether an update advances a date of a sampled document and sets none back. */
    private static boolean predates(SampledDocument document, Map<FieldPath, BsonValue> assigned) {
        IntSummaryStatistics orders = assigned.entrySet().stream()
                .filter(field -> field.getValue().isDateTime()
                        && document.get(field.getKey()).isDateTime())
                .mapToInt(field -> ValueOrder.ORDER.compare(field.getValue(), document.get(field.getKey())))
                .summaryStatistics();
        return orders.getMax() > 0 && orders.getMin() >= 0;
    }

    private Evidence evidence(Query query, FieldPath field) {
        return evidence.computeIfAbsent(new Group(query.shape(), groupFields(query), field), _ -> new Evidence());
    }

    private void compare(Query query, boolean repetition, Function<FieldPath, BsonValue> other) {
        Map<FieldPath, BsonValue> values = query.assignments().values();
        Set<FieldPath> different = values.keySet().stream()
                .filter(path -> !ValueOrder.equal(values.getOrDefault(path, BsonNull.VALUE), other.apply(path)))
                .collect(Collectors.toSet());
        if (!different.isEmpty()) {
            for (FieldPath path : values.keySet()) {
                if (!path.first().equals("_id")) {
                    Evidence found = evidence(query, path);
                    found.compared++;
                    found.repetitions += repetition ? 1 : 0;
                    found.changed += different.contains(path) ? 1 : 0;
                }
            }
        }
    }

    private Optional<SampledDocument> find(Map<FieldPath, BsonValue> filter) {
        return filter.entrySet().stream()
                .filter(condition -> indexes.size() < MAX_INDEXES || indexes.containsKey(condition.getKey()))
                .map(condition -> indexes.computeIfAbsent(condition.getKey(), this::index)
                        .getOrDefault(condition.getValue(), List.of()))
                .min(Comparator.comparingInt(List::size))
                .stream()
                .flatMap(List::stream)
                .limit(100)
                .filter(document -> filter.entrySet().stream()
                        .allMatch(
                                condition -> ValueOrder.equal(document.get(condition.getKey()), condition.getValue())))
                .findFirst();
    }

    private Map<BsonValue, List<SampledDocument>> index(FieldPath field) {
        return sample.documents().stream()
                .collect(Collectors.groupingBy(
                        document -> document.get(field), () -> new TreeMap<>(ValueOrder.ORDER), Collectors.toList()));
    }

    private Query resolve(Query query) {
        Map<FieldPath, BsonValue> values = query.assignments().values();
        if (values.isEmpty()) {
            return query;
        }
        Map<FieldPath, BsonValue> filter = FilterBounds.equalities(query.filter());
        List<FieldPath> modified = new ArrayList<>(query.modified());
        modified.removeIf(path -> values.keySet().stream().anyMatch(path::isPrefixOf));
        values.forEach((path, value) -> {
            BsonValue before = filter.get(path);
            if (!path.first().equals("_id")
                    && (before == null
                            ? evidence(query, path).nextChanges(isSave(query))
                            : !ValueOrder.equal(before, value))) {
                modified.add(path);
            }
        });
        return query.withModified(modified);
    }
}
