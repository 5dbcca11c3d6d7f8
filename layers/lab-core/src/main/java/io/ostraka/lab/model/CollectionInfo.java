package io.ostraka.lab.model;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The metadata that restricts the choice of a shard key.
 *
 * @param indexes as {@code listIndexes} returns them; empty if unknown
 * @param options as {@code listCollections} returns them
 * @param hasZones whether the collection or its colocation group has zone ranges
 * @param colocated the sorted namespaces of its colocation group, including its own; empty if it has no group
 * @param allowsRepeatedIds whether it is sharded with {@code uniqueIds: false}, which a new key keeps
 */
@NullMarked
public record CollectionInfo(
        Namespace namespace,
        List<BsonDocument> indexes,
        BsonDocument options,
        Optional<ShardKey> currentKey,
        boolean hasZones,
        List<String> colocated,
        boolean allowsRepeatedIds) {
    public Optional<RawDocument> collation() {
        return options.isDocument("collation")
                ? Optional.of(Query.portableCollation(options.getDocument("collation")))
                : Optional.empty();
    }

    public List<BsonDocument> globalIndexes() {
        return indexes.stream().filter(CollectionInfo::isGlobal).toList();
    }

    private static boolean isGlobal(BsonDocument index) {
        return isSet(index, "global") || index.isDocument("global");
    }

    /** Returns the ascending or descending index on exactly this field, which a plan would make global. */
    public Optional<BsonDocument> indexOn(String field) {
        return indexes.stream()
                .filter(index -> index.getDocument("key").size() == 1
                        && index.getDocument("key").isNumber(field))
                // Prefer the index that serves the most lookups.
                .min(Comparator.comparing((BsonDocument index) -> index.containsKey("partialFilterExpression"))
                        .thenComparing(index -> !Objects.equals(index.get("collation"), options.get("collation"))));
    }

    /** Returns whether adopting a key requires leaving a colocation group. */
    public boolean leavesGroupFor(ShardKey key) {
        return !colocated.isEmpty() && !isShardedBy(key) && !isRefinedBy(key);
    }

    public boolean isTimeSeries() {
        return options.containsKey("timeseries");
    }

    public Optional<String> timeField() {
        return Optional.ofNullable(options.get("timeseries"))
                .map(series -> series.asDocument().getString("timeField").getValue());
    }

    /** Returns the paths that Queryable Encryption protects. */
    public List<String> encryptedFields() {
        return options.get("encryptedFields") instanceof BsonDocument config && config.isArray("fields")
                ? config.getArray("fields").stream()
                        .filter(field ->
                                field.isDocument() && field.asDocument().isString("path"))
                        .map(field -> field.asDocument().getString("path").getValue())
                        .toList()
                : List.of();
    }

    public boolean isEncryptionMetadata() {
        return namespace.collection().matches("enxcol_\\..+\\.(esc|ecc|ecoc)(\\.compact)?");
    }

    public List<BsonDocument> uniqueIndexes() {
        return indexes.stream()
                .filter(index -> isSet(index, "unique") || isSet(index, "prepareUnique"))
                .toList();
    }

    /** Returns whether a key extends the current one, so that adopting it copies no data. */
    public boolean isRefinedBy(ShardKey key) {
        return currentKey
                .filter(current -> current.size() < key.size() && current.isSupportedBy(key.pattern()))
                .isPresent();
    }

    public boolean isShardedBy(ShardKey key) {
        return currentKey.filter(key::equals).isPresent();
    }

    /** Reads an index option that can be a boolean or a number. */
    public static boolean isSet(BsonDocument index, String flag) {
        return BsonBoolean.TRUE.equals(index.get(flag))
                || (index.isNumber(flag) && index.getNumber(flag).intValue() != 0);
    }
}
