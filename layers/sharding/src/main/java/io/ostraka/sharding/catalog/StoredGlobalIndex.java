package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.ShardedUniqueness;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** An element of {@code globalIndexes} in {@code config.collections}. It holds all that a new primary needs to continue. */
@NullMarked
public record StoredGlobalIndex(BsonDocument document) {
    /** Set to request the drop. */
    public static final String DROP = "drop";
    /** Whether the drop includes the local index. */
    public static final String DROP_LOCAL = "dropLocal";
    /** Whether routers know of an index that is still being prepared. */
    public static final String ANNOUNCED = "announced";

    /** Set from the end of the build until every owning shard knows that the index is ready. */
    public static final String PUBLISHING = "publishing";

    /** Whether the build sets {@code prepareUnique} on an existing local index, instead of creating one. */
    public static final String MODIFIES_LOCAL = "modifiesLocal";

    /** Set while an index with {@code prepareUnique} is scanned for duplicates, after which it is unique. */
    public static final String CONVERTING = "converting";

    /** Whether that scan leaves the index as it was. */
    public static final String DRY_RUN = "dryRun";

    /** The scan position of each shard, during the build. */
    public static final String PROGRESS = "progress";
    /** The layout that all entries refer to. */
    public static final String LAYOUT = "layout";

    /** Set on an ID index that stays only while a resharding or its reversal can lead to a key that needs it. */
    public static final String PROVISIONAL = "provisional";
    /** The ICU version for which an ID index has been rebuilt. */
    public static final String REBUILT_FOR = "rebuiltFor";

    /** The names are stored. */
    public enum State {
        /** The local indexes and the collection of entries are being created. */
        PREPARING,
        /** Writers maintain the index, and the existing documents are being scanned. */
        BUILDING,
        READY,
        /** Writers maintain the index until no router reads it. */
        DROPPING,
        /** Nothing maintains the index, and its data is being deleted. */
        REMOVING
    }

    /** Creates an index whose collection of entries has a name ending in {@code id}. */
    public static StoredGlobalIndex create(
            Namespace collection, String id, BsonDocument spec, State state, Optional<String> zone) {
        BsonDocument document = new BsonDocument(
                        "entries", new BsonString(collection.database() + "." + GlobalIndex.ENTRIES_PREFIX + id))
                .append("state", new BsonString(state.name()));
        zone.ifPresent(name -> document.append("zone", new BsonString(name)));
        return new StoredGlobalIndex(document).withSpec(spec);
    }

    /**
     * Creates an ID index. Its collection of entries is created when a document needs it.
     *
     * @param complete whether no document has an entry, and no write is running
     */
    public static StoredGlobalIndex ofIds(CollectionRow collection, ObjectId id, UUID secret, boolean complete) {
        String entries = collection.namespace().database() + "." + IdHash.ENTRIES_PREFIX + id.toHexString();
        StoredGlobalIndex index = new StoredGlobalIndex(new BsonDocument("entries", new BsonString(entries))
                        .append(IdHash.SECRET, new BsonBinary(new BsonBinary(secret).getData())))
                .withSpec(IndexDefinition.ID
                        .withCollation(collection.collation())
                        .toDocument()
                        .toBson());
        return complete ? index.in(State.READY) : index.in(State.PREPARING).with(ANNOUNCED, BsonBoolean.TRUE);
    }

    /**
     * Returns global indexes for those unique indexes that single shards cannot enforce under a key.
     *
     * @param maintainAtOnce required if the collection starts on several shards. No write may be running, and later ones wait
     *     until the collections of entries exist. On one shard, the local indexes suffice until then.
     */
    public static List<StoredGlobalIndex> convert(
            Namespace collection,
            ObjectId id,
            BsonArray indexes,
            ShardKey key,
            Optional<String> zone,
            boolean maintainAtOnce) {
        List<StoredGlobalIndex> converted = new ArrayList<>();
        for (BsonValue spec : indexes) {
            IndexDefinition index = IndexDefinition.parse(RawDocument.of(spec.asDocument()));
            if (ShardedUniqueness.needsGlobal(index, key)) {
                checkConvertible(index);
                StoredGlobalIndex global = create(
                        collection, id.toHexString() + converted.size(), spec.asDocument(), State.PREPARING, zone);
                converted.add(maintainAtOnce ? global.in(State.BUILDING) : global.with(ANNOUNCED, BsonBoolean.TRUE));
            }
        }
        return converted;
    }

    /** Rejects an index that cannot become global for a new shard key. */
    public static void checkConvertible(IndexDefinition index) {
        checkKind(index);
        if (!index.unique()) {
            throw ErrorCode.CANNOT_CREATE_INDEX.because(
                    "Index %s cannot be global while it has prepareUnique. Use collMod to make it unique, or to unset prepareUnique.",
                    index.name());
        }
    }

    public static void checkKind(IndexDefinition index) {
        if (!index.isOrdered() || !index.fields().stream().allMatch(IndexField::isValue)) {
            throw ErrorCode.CANNOT_CREATE_INDEX.because(
                    "Index %s cannot be global: hashed, text, geospatial and wildcard indexes are not supported",
                    index.name());
        }
    }

    public static List<StoredGlobalIndex> allOf(BsonDocument collection) {
        return collection.getArray(GlobalIndex.FIELD, new BsonArray()).stream()
                .map(each -> new StoredGlobalIndex(each.asDocument()))
                .toList();
    }

    public static void putInto(BsonDocument collection, List<StoredGlobalIndex> indexes) {
        collection.remove(GlobalIndex.FIELD);
        if (!indexes.isEmpty()) {
            collection.put(
                    GlobalIndex.FIELD,
                    new BsonArray(
                            indexes.stream().map(StoredGlobalIndex::document).toList()));
        }
    }

    /** Returns the indexes that routers and shards know of. */
    public static List<GlobalIndex> published(BsonDocument collection) {
        return allOf(collection).stream()
                .filter(index ->
                        (index.state() != State.PREPARING || index.has(ANNOUNCED)) && index.state() != State.REMOVING)
                .map(StoredGlobalIndex::toPublished)
                .toList();
    }

    /** An ID index is never readable. */
    public GlobalIndex toPublished() {
        return new GlobalIndex(
                name(),
                RawDocument.of(spec()),
                entries(),
                state() == State.READY && !isPrepared() && !isIdIndex(),
                state() != State.PREPARING,
                zone(),
                Optional.ofNullable(document.getBinary(IdHash.SECRET, null))
                        .map(secret -> new IdHash(secret, state() == State.READY)));
    }

    public boolean isIdIndex() {
        return document.containsKey(IdHash.SECRET);
    }

    /** Rejects a client's DDL operation on a collection of entries. */
    public static void checkNotEntries(Namespace namespace) {
        if (GlobalIndex.holdsEntries(namespace)) {
            throw ErrorCode.COMMAND_NOT_SUPPORTED.because(
                    "Cannot change %s: it holds a global index. Run dropIndexes on the indexed collection.", namespace);
        }
    }

    public BsonDocument spec() {
        return document.getDocument("spec");
    }

    public String name() {
        return isIdIndex() ? entries().collection() : spec().getString("name").getValue();
    }

    public IndexDefinition definition() {
        return IndexDefinition.parse(RawDocument.of(spec()));
    }

    /** Whether it has {@code prepareUnique}. It then has one entry for all documents with a key, so it serves no lookups. */
    public boolean isPrepared() {
        return definition().uniqueness() == IndexDefinition.Uniqueness.PREPARED;
    }

    public Namespace entries() {
        return Namespace.parse(document.getString("entries").getValue());
    }

    public State state() {
        return State.valueOf(document.getString("state").getValue());
    }

    public Optional<String> zone() {
        return Optional.ofNullable(document.getString("zone", null)).map(BsonString::getValue);
    }

    /** Returns the change that assigns all entries to the zone, if there is one. */
    public Optional<CatalogStore.Change> zoneRange() {
        BsonString name = new BsonString(entries().toString());
        return zone().map(zone -> new CatalogStore.Change.Put(
                "tags",
                new BsonDocument("_id", name)
                        .append("ns", name)
                        .append("min", new BsonDocument("_id", new BsonMinKey()))
                        .append("max", new BsonDocument("_id", new BsonMaxKey()))
                        .append("tag", new BsonString(zone))));
    }

    public boolean has(String flag) {
        return document.getBoolean(flag, BsonBoolean.FALSE).getValue();
    }

    public boolean isSettled() {
        return state() == State.READY && !has(DROP) && !has(PUBLISHING) && !has(CONVERTING);
    }

    /** Rejects a {@code collMod} of this index while it is being built, changed or dropped. */
    public void checkModifiable() {
        if (!isSettled()) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot modify global index %s while it is being built or dropped. Retry when that finishes.",
                    name());
        }
    }

    public StoredGlobalIndex with(String field, BsonValue value) {
        return new StoredGlobalIndex(document.clone().append(field, value));
    }

    public StoredGlobalIndex in(State next) {
        StoredGlobalIndex moved = with("state", new BsonString(next.name()));
        moved.document.remove(PROGRESS);
        moved.document.remove(ANNOUNCED);
        moved.document.remove(PUBLISHING);
        return moved;
    }

    /** Sets the definition, with the ICU version from whose collation keys the entries are built. */
    public StoredGlobalIndex withSpec(BsonDocument spec) {
        BsonDocument stored = spec.clone();
        if (stored.get("collation") instanceof BsonDocument collation
                && !Collation.parse(collation).isSimple()) {
            collation.put("version", new BsonString(Collation.VERSION));
        }
        return with("spec", stored);
    }

    /** Changes options that do not affect the entries. The ICU version stays. */
    public StoredGlobalIndex withOptions(UnaryOperator<IndexDefinition> change) {
        BsonDocument changed = change.apply(definition()).toDocument().toBson().clone();
        Optional.ofNullable(spec().get("collation")).ifPresent(collation -> changed.put("collation", collation));
        return with("spec", changed);
    }

    /** Ends a build or a scan for duplicates. */
    public StoredGlobalIndex finished() {
        StoredGlobalIndex ready = in(State.READY).with(PUBLISHING, BsonBoolean.TRUE);
        ready.document.remove(CONVERTING);
        ready.document.remove(DRY_RUN);
        return ready;
    }

    /** Ends a scan for duplicates without making the index unique. */
    public StoredGlobalIndex unconverted() {
        return finished().withOptions(index -> index.withUniqueness(IndexDefinition.Uniqueness.PREPARED));
    }
}
