package io.ostraka.undo.source;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.client.Bsons;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.jspecify.annotations.NullMarked;

/** A collection or view at one time, as {@code snapshotCatalog} describes it. */
@NullMarked
public record CollectionInfo(RawBsonDocument stored) {
    public static CollectionInfo of(BsonDocument description) {
        return new CollectionInfo(Bsons.encode(description));
    }

    public String namespace() {
        return text(stored, "ns");
    }

    public BsonDocument options() {
        return stored.getDocument("options");
    }

    /** Returns the document of {@code config.collections}, which is empty for a collection on its database's primary shard. */
    public BsonDocument sharding() {
        return stored.getDocument("sharding", doc());
    }

    public boolean isView() {
        return options().containsKey("viewOn");
    }

    public boolean isCapped() {
        return flag(options(), "capped");
    }

    public boolean allowsTransactions() {
        return !isCapped() && !Namespace.parse(namespace()).isSystem();
    }

    public boolean isSharded() {
        return !sharding().isEmpty() && !isMoved();
    }

    /** Whether {@code moveCollection} or {@code unshardCollection} placed it on one shard. */
    public boolean isMoved() {
        return flag(sharding(), "unsplittable");
    }

    /** Whether it is sharded, and nothing kept two of its shards from having one {@code _id}. */
    public boolean mayRepeatIds() {
        return isSharded()
                && !options().containsKey("timeseries")
                && (options().containsKey("collation")
                        || !ShardKey.parse(sharding().getDocument("key")).isOfId())
                && globalIndexes().noneMatch(CollectionInfo::isIdIndex);
    }

    private Stream<GlobalIndex> globalIndexes() {
        return StoredGlobalIndex.published(Bsons.encode(sharding()).decode(new BsonDocumentCodec())).stream();
    }

    /** A snapshot of the catalog omits the secret that marks an ID index. */
    private static boolean isIdIndex(GlobalIndex index) {
        return IdHash.holdsEntries(index.entries());
    }

    public List<String> shardKeyFields() {
        return isSharded() ? List.copyOf(sharding().getDocument("key").keySet()) : List.of();
    }

    public Collation collation() {
        return options().get("collation") instanceof BsonDocument rules
                ? Collation.parse(Bsons.without(rules, List.of("version")))
                : Collation.SIMPLE;
    }

    /** Returns its UUID, and those that it had before it was resharded or moved. */
    public List<BsonValue> uuids() {
        return Stream.concat(
                        Stream.ofNullable(stored.get("uuid")),
                        sharding().getArray("formerly", new BsonArray()).stream())
                .toList();
    }

    /** Whether it is an earlier collection, rather than another that has taken the name. */
    public boolean continues(CollectionInfo earlier) {
        return uuids().contains(earlier.stored.get("uuid"));
    }

    /** Returns the options as {@code create} takes them. */
    public BsonDocument creationOptions() {
        return Catalog.options(namespace(), stored);
    }

    /** Returns the indexes as {@code createIndexes} takes them, without the ordinary one on {@code _id}. */
    public List<BsonDocument> indexes() {
        Map<String, BsonValue> global = globalIndexes()
                .filter(index -> index.maintained() && !isIdIndex(index))
                .collect(Collectors.toMap(GlobalIndex::name, GlobalIndex::option));
        return Catalog.indexes(
                namespace(),
                Bsons.documents(stored, "indexes").stream()
                        .map(index -> Optional.ofNullable(global.get(text(index, "name")))
                                .map(option -> Bsons.merge(index, doc("global", option)))
                                .orElse(index))
                        .map(Bsons::encode)
                        .toList());
    }

    /** Returns the search indexes as {@code createSearchIndexes} takes them. */
    public List<BsonDocument> searchIndexes() {
        return Bsons.documents(stored, "searchIndexes").stream()
                .map(index -> doc(
                        "name",
                        text(index, "name"),
                        "type",
                        text(index, "type"),
                        "definition",
                        index.getDocument("definition")))
                .toList();
    }

    /** Describes a collection for a copy of the documents. It neither rejects nor deletes any. */
    public CollectionInfo asCopy(String target, boolean sharded) {
        BsonDocument key = Bsons.merge(sharded ? sharding() : doc(), doc());
        key.keySet().retainAll(Set.of("key", "keyDefaults"));
        BsonDocument kept = Bsons.merge(options(), doc());
        kept.keySet().retainAll(Set.of("collation", "timeseries"));
        return of(doc("ns", target, "options", kept, "sharding", key));
    }
}
