package io.ostraka.node.write;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Tracks, for one term, which collections may hold a document with a {@link ShardKey#divergentIndexKey}. Thread-safe. */
@NullMarked
public final class DivergentKeys {
    private final Set<Integer> found = ConcurrentHashMap.newKeySet();
    private final Map<Integer, ShardKey> scanned = new ConcurrentHashMap<>();

    /** Records such a document. A writer calls this before it commits, so that a concurrent scan cannot miss it. */
    public void markFound(CollectionEntry collection) {
        found.add(collection.ident());
    }

    public void markScanned(CollectionEntry collection, ShardKey key) {
        scanned.put(collection.ident(), key);
    }

    public boolean mayExist(CollectionEntry collection, ShardKey key) {
        return found.contains(collection.ident()) || !key.equals(scanned.get(collection.ident()));
    }

    void forget(Set<Integer> idents) {
        found.removeAll(idents);
        idents.forEach(scanned::remove);
    }
}
