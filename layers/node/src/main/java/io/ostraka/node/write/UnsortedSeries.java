package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The time series that received unsorted metadata from another shard in one term. Migration and resharding verify checksums, so
 * it can be sorted only after they commit. Thread-safe.
 */
@NullMarked
public final class UnsortedSeries {
    private final Set<Integer> idents = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Boolean> first = new CompletableFuture<>();

    /** Adds the collection if an incoming document is an unsorted measurement. */
    public void inspect(CollectionEntry collection, RawDocument document) {
        if (collection.isTimeSeries()
                && !contains(collection)
                && !Buckets.normalize(collection, document).equals(document)) {
            add(collection);
        }
    }

    public void add(CollectionEntry series) {
        idents.add(series.ident());
        first.complete(true);
    }

    public boolean contains(CollectionEntry series) {
        return idents.contains(series.ident());
    }

    public boolean isEmpty() {
        return idents.isEmpty();
    }

    /** Waits until a time series is added or the operation is killed. */
    public void awaitFirst(Operation operation) {
        var _ = operation.await(first);
    }

    void forget(Set<Integer> dropped) {
        idents.removeAll(dropped);
    }
}
