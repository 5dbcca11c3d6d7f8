package io.ostraka.sharding.mover;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.storage.RecordStore;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Limits a clone to the RecordIds that existed at its first batch, because it would never end under faster inserts. Later documents
 * arrive with the oplog. A new primary may choose a higher limit, so it is not stored. Thread-safe.
 */
@NullMarked
public final class CloneLimit {
    private final AtomicReference<Optional<RecordId>> last = new AtomicReference<>(Optional.empty());

    /** Selects the records to clone. The snapshot must not be older than the start of the recipient's oplog. */
    public Predicate<RecordId> included(View view, CollectionEntry collection) {
        Optional<RecordId> limit =
                last.updateAndGet(known -> known.or(() -> new RecordStore(collection.ident()).last(view.store())));
        return id -> limit.isEmpty() || id.compareTo(limit.get()) <= 0;
    }
}
