package io.ostraka.lab.analysis;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.query.filter.FilterBounds;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds signs that the queries do not describe the application, or do not belong to the documents. */
@NullMarked
final class InputWarnings {
    private static final double MIN_SHARE = 0.1;

    private InputWarnings() {}

    static List<String> of(Dataset data, FieldUsage usage) {
        List<String> warnings = new ArrayList<>(data.warnings());
        List<Query> queries = data.queries();
        double redacted = (double) queries.stream()
                        .filter(query -> query.flags().contains(Query.Flag.REDACTED))
                        .count()
                / Math.max(1, queries.size());
        if (redacted >= MIN_SHARE) {
            warnings.add(
                    "The values in " + Formats.percent(redacted)
                            + " of the queries are redacted. Equalities were given values from the sampled documents, and ranges count as broadcasts."
                            + " Hot values are therefore not detected; a log without redaction would show them, or sampled queries if the collection has no zones.");
        }
        usage.fields().stream()
                .filter(field -> usage.count(field) >= MIN_SHARE * queries.size()
                        && KeyRules.unusableValue(field, data.sample()).isEmpty())
                .forEach(field -> (KeyRules.absence(field, data.sample()).isPresent()
                                ? absentField(field, data)
                                : otherType(field, data))
                        .ifPresent(warnings::add));
        return warnings;
    }

    private static Optional<String> absentField(String field, Dataset data) {
        // A condition such as {deletedAt: null} expects the field to be absent.
        double share = (double) data.queries().stream()
                        .filter(query -> !FilterBounds.of(query.filter(), FieldPath.of(field), true)
                                .intervals()
                                .contains(BsonNull.VALUE))
                        .count()
                / data.queries().size();
        return share < MIN_SHARE
                ? Optional.empty()
                : Optional.of(
                        "No sampled document has " + Formats.name(field) + ", which " + Formats.percent(share)
                                + " of the queries use. "
                                + similarField(field, data.sample())
                                        .map(other -> "Did you mean " + Formats.name(other)
                                                + "? Field names must match exactly.")
                                        .orElse(
                                                "Check that the export includes it, and that the queries belong to this collection."));
    }

    /** Finds a field that differs only in case, punctuation or its parents. */
    private static Optional<String> similarField(String field, Sample sample) {
        Set<String> paths = FieldProfile.of(sample).keySet();
        return paths.stream()
                .filter(path -> letters(path).equals(letters(field)))
                .findFirst()
                .or(() -> paths.stream()
                        .filter(path -> path.endsWith("." + field) || field.endsWith("." + path))
                        .findFirst());
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N}]", "");
    }

    /** An export can lose types, so that a string of digits becomes a number or an ObjectId a string. */
    private static Optional<String> otherType(String field, Dataset data) {
        FieldPath path = FieldPath.of(field);
        List<BsonValue> stored = data.sample().documents().stream()
                .map(document -> document.get(path))
                .filter(value -> !value.isNull())
                .toList();
        Set<Integer> types = stored.stream()
                .map(value -> ValueOrder.canonicalType(value.getBsonType()))
                .collect(Collectors.toSet());
        List<BsonValue> unmatched = data.queries().stream()
                .map(query -> FilterBounds.equalities(query.filter()).getOrDefault(path, BsonNull.VALUE))
                .filter(value -> !value.isNull() && !types.contains(ValueOrder.canonicalType(value.getBsonType())))
                .toList();
        double share = (double) unmatched.size() / data.queries().size();
        return share < MIN_SHARE
                ? Optional.empty()
                : Optional.of(Formats.percent(share) + " of the queries compare " + Formats.name(field)
                        + " with a value of type " + typeName(unmatched.getFirst())
                        + ", but the sampled documents have " + typeName(stored.getFirst())
                        + ", so ranged keys on it are misjudged. Use a dump or Extended JSON, which keep the types.");
    }

    private static String typeName(BsonValue value) {
        return value.getBsonType()
                .name()
                .toLowerCase(Locale.ROOT)
                .replace("_id", "Id")
                .replace("_time", "");
    }
}
