package io.ostraka.lab.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds the reason why a collection cannot be sharded by a key. */
@NullMarked
final class KeyRules {
    private KeyRules() {}

    static Optional<String> violation(ShardKey key, Sample sample, CollectionInfo collection) {
        if (BsonBoolean.TRUE.equals(collection.options().get("capped"))) {
            return Optional.of("a capped collection cannot be sharded");
        }
        return key.fields().stream()
                .flatMap(field -> unusableValue(field, sample).or(() -> absence(field, sample)).stream())
                .findFirst()
                .or(() -> uniqueConflict(key, collection))
                .or(() -> timeSeriesConflict(key, collection.options()));
    }

    static Optional<String> unusableValue(String field, Sample sample) {
        FieldPath path = FieldPath.of(field);
        return IntStream.rangeClosed(1, path.length())
                .mapToObj(length -> path.prefix(length).text())
                .filter(sample.unusablePaths()::containsKey)
                .findFirst()
                .map(prefix -> Formats.name(prefix) + " holds "
                        + sample.unusablePaths().get(prefix) + " in at least one document");
    }

    static Optional<String> absence(String field, Sample sample) {
        FieldPath path = FieldPath.of(field);
        return sample.documents().stream()
                        .allMatch(document -> document.get(path).isNull())
                ? Optional.of("no sampled document has a value for " + Formats.name(field))
                : Optional.empty();
    }

    private static Optional<String> uniqueConflict(ShardKey key, CollectionInfo collection) {
        for (BsonDocument index : collection.uniqueIndexes()) {
            BsonDocument pattern = index.getDocument("key");
            BsonDocument spec = new BsonDocument("key", pattern).append("name", new BsonString("unique"));
            if (index.isDocument("collation")) {
                spec.put(
                        "collation",
                        Query.portableCollation(index.getDocument("collation")).toBson());
            }
            IndexDefinition definition = IndexDefinition.parse(RawDocument.of(spec));
            if (!pattern.keySet().equals(Set.of("_id")) && !ShardedUniqueness.isEnforceable(definition, key)) {
                return Optional.of("the unique index " + Formats.shell(pattern)
                        + (definition.collation().isSimple()
                                ? " does not start with the key's fields"
                                : " has a non-simple collation"));
            }
        }
        return Optional.empty();
    }

    private static Optional<String> timeSeriesConflict(ShardKey key, BsonDocument options) {
        if (!options.isDocument("timeseries")) {
            return Optional.empty();
        }
        BsonDocument series = options.getDocument("timeseries");
        for (int i = 0; i < key.size(); i++) {
            String field = key.fields().get(i);
            boolean time =
                    new BsonString(field).equals(series.get("timeField")) && i == key.size() - 1 && !key.isHashed(i);
            if (!time && !new BsonString(FieldPath.of(field).first()).equals(series.get("metaField"))) {
                return Optional.of("a time series key can use only the metaField, followed by the ranged timeField");
            }
        }
        return Optional.empty();
    }
}
