package io.ostraka.lab.analysis;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Sample;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Proposes ranged, hashed and compound keys from the fields, indexes and queries. */
@NullMarked
final class CandidateGenerator {
    private static final int MAX_QUERIED_FIELDS = 8;
    private static final int MIN_LEADING_FIELDS = 5;
    private static final int MAX_COMBINATIONS = 4;
    private static final int MAX_ARRAYS_LISTED = 5;
    private static final int RANGED = -1;

    private final Set<ShardKey> keys = new LinkedHashSet<>();
    private final Map<String, FieldProfile> profiles;
    private final Optional<String> timeField;

    private CandidateGenerator(Sample sample, CollectionInfo collection) {
        timeField = collection.timeField();
        profiles = FieldProfile.of(sample);
    }

    static Set<ShardKey> generate(
            Sample sample, CollectionInfo collection, FieldUsage usage, Optional<FieldPath> tenant) {
        CandidateGenerator generator = new CandidateGenerator(sample, collection);
        generator.addVariants(List.of("_id"));
        generator.addFromMetadata(collection);
        usage.combinations(generator.profiles::containsKey).stream()
                .limit(MAX_COMBINATIONS)
                .forEach(generator::addVariants);
        generator.leadingFields(collection, usage, tenant).forEach(field -> generator.addVariants(List.of(field)));
        // These are the usual first ideas, so the report should say what is wrong with them.
        generator.profiles.values().stream()
                .filter(FieldProfile::isDate)
                .limit(2)
                .forEach(date -> generator.add(List.of(date.path()), RANGED));
        sample.unusablePaths().keySet().stream()
                .sorted(Comparator.comparingInt(path -> -usage.count(path)))
                .limit(MAX_ARRAYS_LISTED)
                .forEach(path -> generator.add(List.of(path), RANGED));
        return generator.keys;
    }

    private void addFromMetadata(CollectionInfo collection) {
        collection
                .currentKey()
                .ifPresent(current -> add(
                        withSuffix(current.fields()),
                        IntStream.range(0, current.size())
                                .filter(current::isHashed)
                                .findFirst()
                                .orElse(RANGED)));
        collection.uniqueIndexes().stream().limit(MAX_COMBINATIONS).forEach(index -> {
            List<String> fields = List.copyOf(index.getDocument("key").keySet());
            for (int length = 1; length <= fields.size(); length++) {
                add(fields.subList(0, length), RANGED);
                add(fields.subList(0, length), 0);
                add(fields.subList(0, length), length - 1);
            }
        });
    }

    private Set<String> leadingFields(CollectionInfo collection, FieldUsage usage, Optional<FieldPath> tenant) {
        Set<String> fields = new LinkedHashSet<>();
        tenant.ifPresent(path -> fields.add(path.text()));
        usage.fields().stream()
                .filter(profiles::containsKey)
                .limit(MAX_QUERIED_FIELDS)
                .forEach(fields::add);
        Set<String> indexed = collection.indexes().stream()
                .map(index -> index.getDocument("key").getFirstKey())
                .collect(Collectors.toSet());
        fields.addAll(profiles.values().stream()
                .filter(field -> field.isPlausibleKey()
                        && !field.isDate()
                        && !fields.contains(field.path())
                        && !field.path().equals("_id"))
                .sorted(Comparator.comparing((FieldProfile field) -> !indexed.contains(field.path()))
                        .thenComparing(FieldProfile::isUnique)
                        .thenComparingInt(field -> -field.distinct()))
                .limit(Math.max(1, MIN_LEADING_FIELDS - fields.size()))
                .map(FieldProfile::path)
                .toList());
        return fields;
    }

    private void addVariants(List<String> fields) {
        add(fields, RANGED);
        add(fields, 0);
        add(fields, fields.size() - 1);
        if (fields.stream().map(profiles::get).allMatch(field -> field != null && !field.isUnique())) {
            add(withSuffix(fields), RANGED);
            add(withSuffix(fields), 0);
            if (fields.size() == 1) {
                add(withSuffix(fields), 1);
            }
        }
    }

    /** Appends the field that best separates equal keys: {@code _id}, unless the key cannot contain it. */
    private List<String> withSuffix(List<String> fields) {
        Optional<String> suffix = timeField;
        if (suffix.isEmpty()) {
            suffix = fields.stream().noneMatch(field -> field.startsWith("_id."))
                    ? Optional.of("_id")
                    : profiles.values().stream()
                            .filter(field -> field.path().startsWith("_id.") && !fields.contains(field.path()))
                            .max(Comparator.comparingInt(FieldProfile::distinct))
                            .map(FieldProfile::path);
        }
        return Stream.concat(fields.stream(), suffix.stream()).distinct().toList();
    }

    private void add(List<String> fields, int hashed) {
        BsonDocument pattern = new BsonDocument();
        fields.forEach(
                field -> pattern.put(field, pattern.size() == hashed ? new BsonString("hashed") : new BsonInt32(1)));
        try {
            keys.add(ShardKey.parse(pattern));
        } catch (CommandException ignored) {
            // Overlapping paths and names that start with '$' form no key pattern.
        }
    }
}
