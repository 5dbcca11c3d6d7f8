package io.ostraka.sharding.mover;

import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.sharding.catalog.MovePlan;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.UUID;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers, for each donor and collection, the {@link SessionChanges} marker of the last complete copy of session records. It lasts
 * for one term as primary, so it never describes other data than this store's. Thread-safe.
 */
@NullMarked
final class SessionMarkers {
    private static final int MAX_MARKERS = 1_000;

    /** {@code records} is the UUID of this shard's {@code config.transactions}. */
    private record Key(ShardId donor, UUID collection, Optional<UUID> records) {}

    private final Snapshots snapshots;
    private final SequencedMap<Key, BsonBinary> markers = new LinkedHashMap<>();

    SessionMarkers(Snapshots snapshots) {
        this.snapshots = snapshots;
    }

    synchronized Optional<BsonBinary> find(MovePlan plan) {
        return Optional.ofNullable(markers.get(key(plan)));
    }

    synchronized void put(MovePlan plan, BsonBinary marker) {
        markers.putLast(key(plan), marker);
        if (markers.size() > MAX_MARKERS) {
            markers.pollFirstEntry();
        }
    }

    private Key key(MovePlan plan) {
        return new Key(
                plan.from(),
                plan.uuid(),
                snapshots.catalog().find(ReservedCollections.TRANSACTIONS).map(CollectionEntry::uuid));
    }
}
