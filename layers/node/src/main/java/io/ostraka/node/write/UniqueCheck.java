package io.ostraka.node.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.DuplicateKeys;
import io.ostraka.storage.KeyLookup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Whether keys are free, in a snapshot and among the documents of the same proposal. The keys are locked by the caller. One
 * thread.
 */
public final class UniqueCheck implements AutoCloseable {

    private record Taken(int index, KeyString key) {}

    private final Snapshot snapshot;
    private final CollectionEntry collection;
    // What this proposal will have changed when a later document of it is looked at.
    private final Map<Taken, RecordId> taken = new HashMap<>();
    private final Map<Taken, RecordId> freed = new HashMap<>();
    // One an index for all documents of the proposal: opening one costs more than moving it.
    private final Map<Integer, KeyLookup> looks = new HashMap<>();

    /** The indexes that hold none of the announced keys. */
    private final Set<Integer> vacant = new HashSet<>();

    public UniqueCheck(Snapshot snapshot, CollectionEntry collection) {
        this.snapshot = snapshot;
        this.collection = collection;
    }

    /** A check of a collection as it stands in the snapshot. */
    public static UniqueCheck of(Snapshot snapshot, CollectionEntry collection) {
        return new UniqueCheck(
                snapshot, snapshot.catalog().byIdent(collection.ident()).orElseThrow());
    }

    /** The collection as it stands in the snapshot. */
    public CollectionEntry collection() {
        return collection;
    }

    /** The keys to lock before this check can be believed. */
    public static List<IndexKey> toLock(List<DocumentKeys> keys) {
        List<IndexKey> locks = new ArrayList<>();
        keys.forEach(each -> toLock(each, Set.of(), locks));
        return locks;
    }

    /** Adds those of one index that the document has not had before. */
    public static void toLock(DocumentKeys keys, Set<KeyString> before, List<IndexKey> to) {
        if (keys.index().guardsKeys()) {
            for (KeyString key : keys.keys()) {
                if (!before.contains(key)) {
                    to.add(new IndexKey(keys.index().ident(), key.bytes()));
                }
            }
        }
    }

    /**
     * Takes all unique keys of a document, or none.
     *
     * @param before the keys it has had so far; empty for a new one
     * @throws CommandException 11000 DuplicateKey
     */
    public void take(RecordId id, List<DocumentKeys> keys, List<DocumentKeys> before) {
        for (int i = 0; i < keys.size(); i++) {
            DocumentKeys each = keys.get(i);
            if (each.index().guardsKeys()) {
                for (KeyString key : each.keys()) {
                    boolean had = !before.isEmpty() && before.get(i).keys().contains(key);
                    if (!had && isTaken(each.index(), key, id)) {
                        throw duplicate(each.index(), key);
                    }
                }
            }
        }
        free(id, before);
        for (DocumentKeys each : keys) {
            if (each.index().guardsKeys()) {
                each.keys().forEach(key -> taken.put(new Taken(each.index().ident(), key), id));
            }
        }
    }

    /** A document of this proposal gives its keys back. */
    public void free(RecordId id, List<DocumentKeys> before) {
        for (DocumentKeys each : before) {
            if (each.index().guardsKeys()) {
                for (KeyString key : each.keys()) {
                    Taken name = new Taken(each.index().ident(), key);
                    taken.remove(name, id);
                    freed.put(name, id);
                }
            }
        }
    }

    private boolean isTaken(IndexEntry index, KeyString key, RecordId own) {
        Taken name = new Taken(index.ident(), key);
        RecordId taker = taken.get(name);
        if (taker != null && !taker.equals(own)) {
            return true;
        }
        if (vacant.contains(index.ident())) {
            return false;
        }
        KeyLookup equal = looks.computeIfAbsent(index.ident(), _ -> snapshot.lookup(index));
        for (boolean on = equal.first(key.bytes()); on; on = equal.next()) {
            RecordId id = equal.record();
            if (!id.equals(own) && !id.equals(freed.get(name)) && counts(id)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        looks.values().forEach(KeyLookup::close);
        looks.clear();
    }

    /** Documents left behind by a move, or on their way in, do not stand in anybody's way. */
    private boolean counts(RecordId id) {
        if (collection.ownership().isEmpty()) {
            return true;
        }
        return snapshot.document(collection, id)
                .filter(document -> Snapshot.owns(collection, document))
                .isPresent();
    }

    private CommandException duplicate(IndexEntry index, KeyString key) {
        return duplicate(collection, index, key);
    }

    static CommandException duplicate(CollectionEntry collection, IndexEntry index, KeyString key) {
        return DuplicateKeys.error(collection.namespace(), index.definition(), key);
    }

    /** Announces all keys that will be taken. One seek per index then covers keys that ascend beyond the stored ones. */
    public void announce(List<IndexKey> keys) {
        Comparator<byte[]> order = Arrays::compareUnsigned;
        for (IndexEntry index : collection.indexes()) {
            List<byte[]> own = keys.stream()
                    .filter(key -> key.index() == index.ident())
                    .map(IndexKey::key)
                    .toList();
            if (own.size() > 1
                    && index.hasCurrentKeys()
                    && looks.computeIfAbsent(index.ident(), _ -> snapshot.lookup(index))
                            .isEmpty(Collections.min(own, order), Collections.max(own, order))) {
                vacant.add(index.ident());
            }
        }
    }
}
