package io.ostraka.sharding.mover;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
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
    /** The highest number and the last ID of a collection, which belong to one record only in insertion order. */
    public record Bounds(long number, RecordId last) implements Predicate<RecordId> {
        /** Whether a record is cloned. */
        @Override
        public boolean test(RecordId id) {
            return id.number() <= number;
        }

        /** Whether a scan in record order can end at this record. */
        public boolean endsAt(RecordId id) {
            return id.compareTo(last) > 0;
        }
    }

    private final AtomicReference<Optional<Bounds>> bounds = new AtomicReference<>(Optional.empty());

    /** Selects the records to clone. The snapshot must not be older than the start of the recipient's oplog. */
    public Bounds included(Snapshot snapshot, CollectionEntry collection) {
        return bounds.updateAndGet(known -> known.or(() -> Optional.of(new Bounds(
                        snapshot.highestNumber(collection),
                        snapshot.stored(collection).lastId().orElse(RecordId.START)))))
                .orElseThrow();
    }
}
