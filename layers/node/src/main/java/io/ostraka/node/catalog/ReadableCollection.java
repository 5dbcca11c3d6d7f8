package io.ostraka.node.catalog;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.storage.IndexStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A collection that queries can read. Writers accept only its stored form, {@link CollectionEntry}. */
@NullMarked
public sealed interface ReadableCollection permits CollectionEntry, VirtualCollection {
    /** Identifies the collection on this member. */
    int ident();

    Namespace namespace();

    UUID uuid();

    BsonDocument options();

    default StoredOptions parsedOptions() {
        return new StoredOptions(options());
    }

    List<IndexEntry> indexes();

    Optional<Ownership> ownership();

    /** Returns the order of the records, or empty for insertion order. */
    default Optional<RecordOrder> order() {
        return Optional.empty();
    }

    /** Whether each record's number is mapped to its order key. */
    default boolean hasLocators() {
        return order().isPresent() && order().get().kind() == RecordOrder.Kind.KEY;
    }

    /** Whether all records are sorted by series and time, so that they can be sealed. */
    default boolean isInSeriesOrder() {
        return order().isPresent() && order().get().kind() == RecordOrder.Kind.SERIES;
    }

    /** Returns the collection's key ranges in the index family: those of its stored indexes, and of its locators or blocks. */
    default List<IndexStore> indexStores() {
        return Stream.concat(
                        indexes().stream().filter(index -> !index.isImplicit()).map(IndexEntry::store),
                        order().map(_ -> new IndexStore(ident())).stream())
                .toList();
    }

    /** The limits of a capped collection. */
    default Optional<CollectionEntry.Capped> capped() {
        return parsedOptions().capped();
    }

    default boolean isTimeSeries() {
        return options().containsKey("timeseries");
    }

    /** Whether documents are ordered by {@code _id}. */
    default boolean isClustered() {
        return options().containsKey("clusteredIndex");
    }

    default boolean isView() {
        return options().containsKey("viewOn");
    }

    /** Throws CommandNotSupportedOnView for a view. */
    default void checkIsCollection() {
        if (isView()) {
            throw COMMAND_NOT_SUPPORTED_ON_VIEW.because("Namespace %s is a view, not a collection", namespace());
        }
    }

    /** The default collation. */
    default Collation collation() {
        return indexes().isEmpty() ? Collation.SIMPLE : idIndex().definition().collation();
    }

    default Optional<IndexEntry> index(String name) {
        for (IndexEntry index : indexes()) {
            if (index.name().equals(name)) {
                return Optional.of(index);
            }
        }
        return Optional.empty();
    }

    /** Returns the indexes that clients see. The others serve the server, and never conflict with a client's. */
    default List<IndexEntry> listedIndexes() {
        return indexes().stream()
                .filter(index -> !isInternal(index.definition()))
                .toList();
    }

    default boolean isInternal(IndexDefinition index) {
        return (isTimeSeries() && index.isId()) || index.method() instanceof AccessMethod.Placement;
    }

    default IndexEntry idIndex() {
        return indexes().getFirst();
    }

    default boolean hasSearchIndexes() {
        return options().containsKey(SearchIndexSpec.OPTION);
    }

    /** The UUID as binary of subtype 4. */
    default BsonBinary uuidValue() {
        byte[] bytes = ByteBuffer.allocate(16)
                .putLong(uuid().getMostSignificantBits())
                .putLong(uuid().getLeastSignificantBits())
                .array();
        return new BsonBinary((byte) 4, bytes);
    }

    /** Completes a key pattern that a client names: with the shard key's options if it is that key, or with the hash function. */
    default ShardKey resolveKey(ShardKey named) {
        return ownership()
                .map(Ownership::key)
                .filter(own -> own.withDefaults(new BsonDocument()).equals(named))
                .orElseGet(() -> hashVersion().map(named::withHashVersion).orElse(named));
    }

    /** The hash function shared by this collection's hashed shard key and indexes; empty if it has neither. */
    default Optional<HashVersion> hashVersion() {
        return ownership()
                .map(Ownership::key)
                .filter(ShardKey::hasHashed)
                .map(ShardKey::hashVersion)
                .or(() -> indexes().stream()
                        .flatMap(index -> index.definition().hashVersion().stream())
                        .findFirst());
    }
}
