package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NO_INDEX_AND_NOT_IMPLICIT;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The rules about indexes that a collection must meet to be sharded by a key.
 *
 * @param unique whether key values are to be unique
 * @param mayCreate whether a missing index may be made
 * @param checkUniqueness whether a unique key needs a unique index, and unique indexes must begin with the key
 */
public record SupportingIndex(
        Namespace namespace, ShardKey key, boolean unique, boolean mayCreate, boolean checkUniqueness) {
    /**
     * The order of a shard key is that of bytes, and a client must know that.
     *
     * @param simple whether the client has said so
     * @throws io.ostraka.core.error.CommandException 2, or 72 for a key that no index can serve
     */
    public void checkCollation(CollectionEntry entry, boolean simple) {
        if (entry.collation().isSimple()) {
            return;
        }
        if (!simple) {
            throw BAD_VALUE.because(
                    "Collection has default collation: %s. Must specify collation {locale: 'simple'}",
                    entry.collation());
        }
        if (key.fields().getFirst().equals("_id") && !key.isHashed(0)) {
            throw INVALID_OPTIONS.because(
                    "'%s' cannot use a ranged _id shard key because its _id index has a non-simple collation."
                            + " Use {_id: 'hashed'} or another key.",
                    namespace);
        }
    }

    /** Rejects a collection whose documents cannot be migrated by ranges of the key. */
    public void checkSplittable(CollectionEntry entry) {
        if (entry.capped().isPresent()) {
            throw INVALID_OPTIONS.because("Capped collection '%s' cannot be sharded", namespace);
        }
        if (entry.idIndex().definition().supports(key)) {
            checkCollation(entry, /* simple= */ true);
        }
    }

    /**
     * The indexes that must be made first: that on the key, and if the key has defaults one in which documents without the
     * fields have them.
     *
     * @param isEmpty whether the collection holds no document
     * @throws io.ostraka.core.error.CommandException 72, or 6373200, if the collection cannot be sharded by the key as it is
     */
    public List<IndexDefinition> missing(Optional<CollectionEntry> collection, boolean isEmpty) {
        if (checkUniqueness) {
            collection.ifPresent(this::checkUniqueIndexes);
        }
        if (!key.defaults().isEmpty()) {
            return placed(collection, isEmpty);
        }
        return onKey(collection, isEmpty).stream().toList();
    }

    private List<IndexDefinition> placed(Optional<CollectionEntry> collection, boolean isEmpty) {
        List<IndexDefinition> missing = new ArrayList<>();
        if (collection.stream()
                .flatMap(entry -> entry.indexes().stream())
                .noneMatch(index -> ShardKeyIndex.allowsSharding(index, key))) {
            missing.add(definition(new BsonDocument("hidden", BsonBoolean.TRUE).append("keyDefaults", key.defaults())));
        }
        // What answers queries: made where it costs nothing, as it is without defaults.
        boolean answers = collection.stream()
                .flatMap(entry -> entry.indexes().stream())
                .anyMatch(index ->
                        key.isSupportedBy(index.definition().keyPattern().toBson())
                                && index.definition().isComplete());
        if (isEmpty && mayCreate && !answers) {
            missing.add(definition(new BsonDocument()));
        }
        return missing;
    }

    private Optional<IndexDefinition> onKey(Optional<CollectionEntry> collection, boolean isEmpty) {
        boolean there = collection
                .map(entry -> entry.indexes().stream().anyMatch(index -> ShardKeyIndex.allowsSharding(index, key)))
                .orElse(false);
        boolean uniqueThere = collection
                .map(entry -> entry.indexes().stream().anyMatch(this::isUniqueOnKey))
                .orElse(false);
        boolean idAlone = key.fields().equals(List.of("_id")) && !key.hasHashed();
        if (there && (!unique || uniqueThere || idAlone || !checkUniqueness)) {
            return Optional.empty();
        }
        if (idAlone) {
            return Optional.empty();
        }
        if (!mayCreate) {
            throw NO_INDEX_AND_NOT_IMPLICIT.because(
                    "Collection '%s' has no index for the shard key %s, and implicitlyCreateIndex is false",
                    namespace, key);
        }
        if (!isEmpty) {
            collection.ifPresent(this::explainUnusableIndex);
        }
        if (!isEmpty && collection.filter(this::isKeyedByExpiryTime).isEmpty()) {
            throw INVALID_OPTIONS.because(
                    "Please create an index that starts with the proposed shard key before sharding the collection: db.getSiblingDB(\"%s\").getCollection(\"%s\").createIndex(%s%s)",
                    namespace.database(), namespace.collection(), key.pattern(), unique ? ", {unique: true}" : "");
        }
        collection.ifPresent(this::checkNoHiddenDuplicate);
        return Optional.of(definition(unique ? new BsonDocument("unique", BsonBoolean.TRUE) : new BsonDocument()));
    }

    /** Release 0.3.0 indexed the time of every expiring series, so its clients shard by it without creating an index. */
    private boolean isKeyedByExpiryTime(CollectionEntry entry) {
        return entry.isTimeSeries()
                && !unique
                && !key.hasHashed()
                && key.fields().equals(entry.expiresBy().stream().toList());
    }

    /** Rejects a hidden index that the shard key's new index would duplicate. */
    private void checkNoHiddenDuplicate(CollectionEntry collection) {
        for (IndexEntry index : collection.indexes()) {
            IndexDefinition existing = index.definition();
            BsonDocument pattern = existing.keyPattern().toBson();
            if (existing.hidden()
                    && existing.isComplete()
                    && existing.collation().isSimple()
                    && index.isUnique() == unique
                    && pattern.size() == key.size()
                    && key.isSupportedBy(pattern)) {
                throw INVALID_OPTIONS.because(
                        "Cannot shard '%s' by %s: index '%s' on the shard key is hidden. Unhide it with collMod",
                        namespace, key, index.name());
            }
        }
    }

    private boolean isUniqueOnKey(IndexEntry index) {
        return index.isReady()
                && index.isUnique()
                && index.definition().keyPattern().toBson().size() == key.size()
                && key.isSupportedBy(index.definition().keyPattern().toBson());
    }

    /** A unique index can only be kept unique by one shard alone if all its equal values live on one shard. */
    private void checkUniqueIndexes(CollectionEntry entry) {
        for (IndexEntry index : entry.indexes()) {
            boolean prefixed = ShardedUniqueness.isEnforceable(index.definition(), key);
            if (index.guardsKeys()
                    && !index.definition().isId()
                    && !prefixed
                    && entry.globalIndexes().stream()
                            .noneMatch(global -> global.name().equals(index.name()))) {
                throw INVALID_OPTIONS.because(
                        "can't shard collection '%s' with unique index %s: a unique index must start with the shard key %s%s. Drop the index, or choose a key that it starts with. A global index has no such limit: add the option globalUniqueIndexes: true to shardCollection or reshardCollection",
                        namespace,
                        index.definition().keyPattern().toBson(),
                        key,
                        key.defaults().isEmpty() ? "" : " and the key must have no defaults");
            }
        }
    }

    private IndexDefinition definition(BsonDocument options) {
        StringBuilder name = new StringBuilder(options.containsKey("keyDefaults") ? "placement" : "");
        for (Map.Entry<String, BsonValue> field : key.pattern().entrySet()) {
            name.append(name.isEmpty() ? "" : "_").append(field.getKey()).append('_');
            name.append(field.getValue().isString() ? "hashed" : "1");
        }
        BsonDocument spec = new BsonDocument("key", key.pattern()).append("name", new BsonString(name.toString()));
        spec.putAll(options);
        return IndexDefinition.parse(RawDocument.of(spec)).assignHash(key);
    }

    /** Fails with the reason why an existing index on the shard key fields cannot serve as the shard key index. */
    private void explainUnusableIndex(CollectionEntry collection) {
        for (IndexEntry index : collection.indexes()) {
            if (key.isSupportedBy(index.definition().keyPattern().toBson())
                    && !ShardKeyIndex.allowsSharding(index, key)) {
                throw INVALID_OPTIONS.because(
                        "Cannot shard '%s' by %s: index '%s' starts with the shard key but %s",
                        namespace, key, index.name(), obstacle(index));
            }
        }
    }

    private String obstacle(IndexEntry index) {
        if (!index.isReady()) {
            return "is still being built. Wait for the build to finish";
        }
        if (index.multikey() != 0) {
            return "is multikey: it has indexed an array. Shard key fields cannot hold arrays; remove them, then drop the index and create one on the shard key";
        }
        if (index.definition().hidden()) {
            return "is hidden. Unhide it with collMod";
        }
        if (!index.definition().collation().isSimple()) {
            return "has a collation. Create another with collation {locale: 'simple'}";
        }
        if (key.hasHashed() && !index.definition().hashesLike(key)) {
            return "has the hash function of another data format on some shards. Drop all hashed indexes of the collection, then recreate them";
        }
        return "is sparse, partial or of a special type. Create an ordinary index on the shard key under another name";
    }
}
