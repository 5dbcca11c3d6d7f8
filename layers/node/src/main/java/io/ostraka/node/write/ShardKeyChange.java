package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * An update that gives a document another shard key. A migration can bring two documents with one {@code _id} to a shard. Only their
 * shard keys tell them apart, so such an update must not make the keys equal.
 */
@NullMarked
public final class ShardKeyChange {
    private final CollectionEntry collection;
    private final ShardKey pattern;
    private final byte[] newKey;
    private final KeyString id;

    private ShardKeyChange(CollectionEntry collection, ShardKey pattern, byte[] newKey, KeyString id) {
        this.collection = collection;
        this.pattern = pattern;
        this.newKey = newKey;
        this.id = id;
    }

    /** Returns empty if the shard key stays, or if the collection has no {@code _id} index. */
    public static Optional<ShardKeyChange> of(
            CollectionEntry collection, RawDocument before, RawDocument after, List<DocumentKeys> keys) {
        if (collection.ownership().isEmpty()
                || keys.isEmpty()
                || !keys.getFirst().index().definition().isId()) {
            return Optional.empty();
        }
        ShardKey pattern = collection.ownership().get().key();
        byte[] newKey = pattern.keyOfStored(after);
        return Arrays.equals(pattern.keyOfStored(before), newKey)
                ? Optional.empty()
                : Optional.of(new ShardKeyChange(
                        collection,
                        pattern,
                        newKey,
                        keys.getFirst().keys().iterator().next()));
    }

    /** The key to lock before {@link #conflicts} is called. */
    public IndexKey lock() {
        return new IndexKey(collection.idIndex().ident(), id.bytes());
    }

    /** Returns the records that already have this {@code _id} and the new shard key. */
    public List<RecordId> conflicts(Snapshot snapshot) {
        // A migration may have brought the other document while the writer waited for its locks.
        CollectionEntry current = snapshot.catalog().byIdent(collection.ident()).orElse(collection);
        return Lookup.all(snapshot, current, id).stream()
                .filter(found -> Arrays.equals(pattern.keyOfStored(found.document()), newKey))
                .map(StoredRecord::id)
                .toList();
    }

    /** Throws DuplicateKey if a record conflicts. */
    public void check(Snapshot snapshot) {
        if (!conflicts(snapshot).isEmpty()) {
            throw UniqueCheck.duplicate(collection, collection.idIndex(), id);
        }
    }
}
