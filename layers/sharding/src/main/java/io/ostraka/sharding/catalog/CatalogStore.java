package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/**
 * The collections of the {@code config} database as the catalog uses them: replicated, and changed atomically.
 */
public interface CatalogStore {
    /** One document to be stored or to go. */
    sealed interface Change {
        /** Stores a document, in place of the one with the same {@code _id} if there is one. */
        record Put(String collection, BsonDocument document) implements Change {}

        /** Removes the document of this {@code _id}; nothing if there is none. */
        record Delete(String collection, BsonValue id) implements Change {}
    }

    /** The documents of a collection that match a filter, in natural order; none where there is no such collection. */
    default List<BsonDocument> find(String collection, BsonDocument filter) {
        return raw(collection, filter).stream().map(RawDocument::toBson).toList();
    }

    /** The same, not decoded: for many. */
    List<RawDocument> raw(String collection, BsonDocument filter);

    /** Visits the documents that a collection has now, without holding them in memory. The visitor may commit. */
    default void scan(String collection, Consumer<RawDocument> visitor) {
        raw(collection, new BsonDocument()).forEach(visitor);
    }

    /** Visits the documents of a time that have been updated or deleted since. Throws SnapshotTooOld if that time has expired. */
    default void scanReplaced(String collection, BsonTimestamp time, Consumer<RawDocument> visitor) {
        throw ErrorCode.SNAPSHOT_TOO_OLD.because("This catalog keeps no history");
    }

    /** The document of an {@code _id}. */
    Optional<BsonDocument> get(String collection, BsonValue id);

    /**
     * Stores all changes or none. When this returns they are durable and applied.
     *
     * @throws io.ostraka.core.error.CommandException if nothing was stored, or if this process has stepped down; only then is the outcome unknown
     */
    void commit(List<Change> changes);

    /** Returns the collections as they were at a time, for reading. Its reads throw SnapshotTooOld if that has expired. */
    default CatalogStore at(BsonTimestamp time) {
        throw ErrorCode.SNAPSHOT_TOO_OLD.because("This catalog keeps no history");
    }

    /** Returns the time of the latest write that reads see, for {@link #at}. */
    default BsonTimestamp appliedTime() {
        throw ErrorCode.SNAPSHOT_TOO_OLD.because("This catalog keeps no history");
    }

    /** A cluster time after all that were given before. */
    BsonTimestamp tick();

    /**
     * What is read now is not older than anything that another process of the cluster has heard from a config server.
     *
     * @throws io.ostraka.core.error.CommandException 10107 if this process was replaced and does not know it yet
     */
    default void checkPresent() {}

    /** This process leads: something was decided after this was asked. */
    default void confirm() {}

    /** The data format of the config servers, which every shard supports. */
    int formatVersion();
}
