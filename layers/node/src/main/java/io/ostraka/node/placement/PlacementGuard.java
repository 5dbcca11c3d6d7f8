package io.ostraka.node.placement;

import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;

import io.ostraka.command.transaction.GlobalIndexRequests.WriteEntriesRequest;
import io.ostraka.command.transaction.OneStepCommit;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/**
 * Says whether an operation may run on this member, given the placement it was sent under. Asked on arrival, as a
 * shortcut; writes are checked again by ownership under their locks. Safe for many threads.
 */
public interface PlacementGuard {
    /**
     * Called when a command arrives, before anything is read. May refresh what this member knows, where the versions of the
     * operation's {@link Operation#options} are newer, and wait for it.
     *
     * @throws CommandException 13388 StaleConfig or 249 StaleDbVersion if the operation was sent under an older placement
     */
    void arrive(Operation operation, Namespace namespace);

    /**
     * Called with the View a command is going to read, or the state a write begins from. Compares, and waits for nothing.
     *
     * @param collection the namespace's entry there
     * @throws CommandException 13388 StaleConfig or 249 StaleDbVersion if the versions differ
     */
    void check(Operation operation, Namespace namespace, Optional<CollectionEntry> collection);

    /**
     * Called under the exclusive lock of a collection that is about to be created, dropped, renamed or given other
     * indexes or options: as {@link #check}, and also refuses while the collection is being handed to the cluster.
     */
    default void checkChange(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        check(operation, namespace, collection);
    }

    /** Checks, under the exclusive locks of both names, that routers will look for a renamed collection on this shard. */
    default void checkRename(Operation operation, Namespace from, Namespace to) {}

    /**
     * Called before a command creates a collection because somebody writes to it.
     *
     * @throws CommandException 227 CannotImplicitlyCreateCollection, or as {@link #arrive}
     */
    void checkImplicitCreate(Operation operation, Namespace namespace);

    /**
     * Checks that a collection which a snapshot lacks does not exist on another shard. It may wait, so the caller holds no lock.
     *
     * @param collection empty to check only the database, for a listing
     * @return false if the snapshot may predate the collection's move to this shard, and the caller needs a new one
     * @throws CommandException StaleConfig or StaleDbVersion if the collection or its database is elsewhere
     */
    default boolean confirmAbsent(
            Operation operation, String database, Optional<String> collection, long snapshotTime) {
        return true;
    }

    /** Returns what this shard owned of a collection at a time according to the config servers, if it was tracked then. */
    default Optional<Ownership> ownershipAt(Operation operation, Namespace namespace, BsonTimestamp time) {
        return Optional.empty();
    }

    /** Whether, according to the config servers, a name was untracked at a time and this shard was its database's primary. */
    default boolean heldUntrackedAt(Operation operation, Namespace namespace, BsonTimestamp time) {
        return false;
    }

    /** The error of a write that found, under its locks, a document this shard does not own. */
    CommandException unowned(Operation operation, CollectionEntry collection);

    /**
     * A document of a tracked collection is being written under its locks. Counts for splitting chunks, so it is cheap,
     * waits for nothing and never fails; the write may still be refused.
     *
     * @param shardKey its key bytes
     * @param bytes its size
     */
    default void wrote(CollectionEntry collection, byte[] shardKey, int bytes) {}

    /**
     * Throws IllegalOperation if a write would take a document of a moved tenant outside its zone.
     *
     * @param before empty for an insert
     */
    default void checkZone(
            Operation operation, CollectionEntry collection, Optional<RawDocument> before, RawDocument after) {}

    /** An operation begins to wait, as the range of keys it needs is being handed over. For those who count. */
    default void waits(Operation operation, Namespace namespace) {}

    /** Whether this member is one of a shard, and no config server, which keeps the settings of the whole cluster. */
    default boolean isOfShard() {
        return true;
    }

    /** Returns the collections that list, by {@code ns}, the migrations, reshardings and range deletions of this shard. */
    default List<Namespace> rangeTaskCollections() {
        return List.of();
    }

    /** Everything may run here: a member that is no shard. */
    PlacementGuard OPEN = new PlacementGuard() {
        @Override
        public boolean isOfShard() {
            return false;
        }

        @Override
        public void arrive(Operation operation, Namespace namespace) {}

        @Override
        public void check(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {}

        @Override
        public void checkImplicitCreate(Operation operation, Namespace namespace) {}

        @Override
        public CommandException unowned(Operation operation, CollectionEntry collection) {
            return STALE_CONFIG.because(
                    "a document of %s belongs to a key range this shard does not own", collection.namespace());
        }
    };

    /** Commits an insert's open transaction together with its entry on another shard. NoSuchTransaction means that it has aborted. */
    default void commitWithEntry(OneStepCommit commit, WriteEntriesRequest entry, Operation operation) {
        throw TransactionId.of(operation).notFound();
    }

    /** Deletes this shard's expired documents from a collection with global indexes, and returns their number. */
    default long expire(Operation operation, Namespace namespace, BsonDocument filter, BsonDocument collation) {
        throw ErrorCode.ILLEGAL_OPERATION.because(
                "%s has global indexes, but this member does not run as a shard", namespace);
    }
}
