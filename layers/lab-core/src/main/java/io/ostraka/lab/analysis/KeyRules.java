package io.ostraka.lab.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds the reason why a collection cannot be sharded by a key. */
@NullMarked
public final class KeyRules {
    private KeyRules() {}

    /** Returns a reason that no change to the indexes can remove. */
    static Optional<String> violation(ShardKey key, Dataset data) {
        Sample sample = data.sample();
        CollectionInfo collection = data.collection();
        if (data.indirectUses().contains(Dataset.IndirectUse.OUT)
                && collection.currentKey().isEmpty()) {
            return Optional.of(
                    "the workload writes it with $out, which fails on a sharded collection; use $merge first");
        }
        if (collection.collation().isPresent()
                && key.fields().equals(List.of("_id"))
                && !key.isHashed(0)
                && !collection.isShardedBy(key)) {
            return Optional.of("the _id index has the collection's collation, and a shard key needs the simple one");
        }
        if (BsonBoolean.TRUE.equals(collection.options().get("capped"))) {
            return Optional.of("a capped collection cannot be sharded");
        }
        if (collection.isEncryptionMetadata()) {
            return Optional.of("a metadata collection of Queryable Encryption cannot be sharded");
        }
        return key.fields().stream()
                .flatMap(field -> unusableValue(field, sample).or(() -> absence(field, sample)).stream())
                .findFirst()
                .or(() -> encryptionConflict(key, collection))
                .or(() -> timeSeriesConflict(key, collection.options()));
    }

    private static Optional<String> encryptionConflict(ShardKey key, CollectionInfo collection) {
        return collection.encryptedFields().stream()
                .filter(path -> key.fields().stream().anyMatch(field -> (path + ".").startsWith(field + ".")))
                .findFirst()
                .map(path -> Formats.name(path) + " uses Queryable Encryption");
    }

    public static Optional<String> unusableValue(String field, Sample sample) {
        FieldPath path = FieldPath.of(field);
        Stream<String> enclosing = IntStream.rangeClosed(1, path.length())
                .mapToObj(length -> path.prefix(length).text())
                .filter(sample.unusablePaths()::containsKey);
        Stream<String> enclosed = sample.unusablePaths().entrySet().stream()
                .filter(entry -> entry.getValue().equals(Sample.RANDOMLY_ENCRYPTED))
                .map(Map.Entry::getKey)
                .filter(inner -> inner.startsWith(field + "."));
        return Stream.concat(enclosing, enclosed)
                .findFirst()
                .map(found -> Formats.name(found) + " holds "
                        + sample.unusablePaths().get(found) + " in at least one document");
    }

    public static Optional<String> absence(String field, Sample sample) {
        FieldPath path = FieldPath.of(field);
        return sample.documents().stream()
                        .allMatch(document -> document.get(path).isNull())
                ? Optional.of("no sampled document has a value for " + Formats.name(field))
                : Optional.empty();
    }

    /** Returns the unique indexes that shards cannot enforce under a key. */
    public static List<BsonDocument> conflictingIndexes(ShardKey key, CollectionInfo collection, Product target) {
        return collection.uniqueIndexes().stream()
                .filter(index -> !index.getDocument("key").keySet().equals(Set.of("_id"))
                        && !(target == Product.OSTRAKA
                                && collection.globalIndexes().contains(index))
                        && !ShardedUniqueness.isEnforceable(definition(index), key))
                .toList();
    }

    static String describeConflict(BsonDocument index) {
        return "the unique index " + Formats.shell(index.getDocument("key"))
                + (definition(index).collation().isSimple()
                        ? " does not start with the key's fields"
                        : " has a non-simple collation");
    }

    private static IndexDefinition definition(BsonDocument index) {
        BsonDocument spec = new BsonDocument("key", index.getDocument("key")).append("name", new BsonString("unique"));
        if (index.isDocument("collation")) {
            spec.put(
                    "collation",
                    Query.portableCollation(index.getDocument("collation")).toBson());
        }
        return IndexDefinition.parse(RawDocument.of(spec));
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
