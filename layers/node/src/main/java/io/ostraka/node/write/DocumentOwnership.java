package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Optional;

/** Where a document to be written belongs, by the ownership of its collection's entry. */
public enum DocumentOwnership {
    /** Here: write it. */
    OWNED,
    /** On another shard: the router must look again. */
    UNOWNED,
    /** Being handed over: let go of all locks and wait for a change of the catalog. */
    BLOCKED;

    /**
     * The same for a statement of many documents that has begun: whoever blocks a range waits for its end before anything
     * changes hands, so it need not wait for them.
     */
    public static DocumentOwnership ofMany(CollectionEntry now, CollectionEntry known, Optional<byte[]> shardKey) {
        DocumentOwnership placement = of(now, known, shardKey);
        if (placement != BLOCKED) {
            return placement;
        }
        Ownership ownership = now.ownership().orElseThrow();
        if (ownership.isPrepared()) {
            return OWNED; // about to be sharded, and wholly here until we have ended
        }
        return knowsKey(known, ownership) && shardKey.isPresent() && ownership.owns(shardKey.get()) ? OWNED : BLOCKED;
    }

    /** Lets a writer stay out of the locks that a critical section is draining. It must still call {@link #of} under its lock. */
    public static boolean isBlocked(Catalog catalog, CollectionEntry known, Optional<byte[]> shardKey) {
        return shardKey.isPresent()
                && catalog.byIdent(known.ident())
                        .flatMap(CollectionEntry::ownership)
                        .filter(ownership -> ownership.blocks(shardKey.get()) && knowsKey(known, ownership))
                        .isPresent();
    }

    private static boolean knowsKey(CollectionEntry known, Ownership ownership) {
        return known.ownership()
                .map(before -> before.key().equals(ownership.key()))
                .orElse(false);
    }

    /**
     * Asked under the document's lock.
     *
     * @param now the collection as it is now
     * @param known as it was when the key was made. If it was sharded since, or by another key, then whoever drained the range
     *     before did not see this writer, who must begin again: the same as one who comes while the range is handed over.
     */
    public static DocumentOwnership of(CollectionEntry now, CollectionEntry known, Optional<byte[]> shardKey) {
        if (now.ownership().isEmpty()) {
            return OWNED;
        }
        Ownership ownership = now.ownership().get();
        if (!knowsKey(known, ownership)) {
            return BLOCKED;
        }
        if (shardKey.isEmpty()) {
            return OWNED;
        }
        if (ownership.blocks(shardKey.get())) {
            return BLOCKED;
        }
        return ownership.owns(shardKey.get()) ? OWNED : UNOWNED;
    }

    /** @throws io.ostraka.core.error.CommandException 61 ShardKeyNotFound where it has none */
    public static Optional<byte[]> shardKey(CollectionEntry collection, RawDocument document) {
        if (collection.ownership().isEmpty() && collection.hasLocators()) {
            // A collection keeps its layout when its shard leaves the cluster.
            collection.order().ifPresent(order -> order.keyOf(document));
        }
        return collection.ownership().map(ownership -> {
            byte[] key = ownership.key().keyOf(document);
            ownership.retainedKey().ifPresent(retained -> checkFits(collection, retained, document));
            return key;
        });
    }

    /** The shard key of a document that is already stored, and is therefore never rejected. */
    public static Optional<byte[]> storedKey(CollectionEntry collection, RawDocument document) {
        return collection.ownership().map(ownership -> ownership.key().keyOfStored(document));
    }

    private static void checkFits(CollectionEntry collection, ShardKey retained, RawDocument document) {
        try {
            var _ = retained.keyOf(document);
        } catch (CommandException e) {
            throw e.code()
                    .because(
                            "The resharding of '%s' is still reversible, and its previous shard key cannot hold this document. %s. Change the document, or run finalizeReshardCollection.",
                            collection.namespace(), e.getMessage());
        }
    }

    /** The error that makes a router repeat an update or upsert in a transaction across shards. */
    public static CommandException wouldChangeOwningShard() {
        return ErrorCode.WOULD_CHANGE_OWNING_SHARD.because(
                "The document's new shard key value belongs to another shard. Send the update through a router.");
    }
}
