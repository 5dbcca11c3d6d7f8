package io.ostraka.sharding.placement;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The state of a collection's name on this shard. It is not stored, but derived from the catalog entry, the collection's counters
 * and, if the shard owns no range, the incoming migrations. {@link LocalPlacements} lists the transitions.
 */
@NullMarked
public sealed interface LocalPlacement {
    /** No collection or view has the name. */
    record Absent() implements LocalPlacement {}

    /** A collection or view has the name. */
    sealed interface Present extends LocalPlacement {
        CollectionEntry entry();

        Totals totals();
    }

    /** Has no ownership, so all its documents count. */
    record Untracked(CollectionEntry entry, Totals totals) implements Present {}

    /** The hidden collection that a resharding fills. Only that resharding changes or drops it. */
    record ReshardingCopy(CollectionEntry entry, Totals totals) implements Present {}

    /** Has an ownership, which filters its reads and can block its writes. */
    sealed interface Filtered extends Present {
        default Ownership ownership() {
            return entry().ownership().orElseThrow();
        }
    }

    /** A DDL operation blocks all writes. The ownership belongs to no generation. */
    sealed interface Prepared extends Filtered {}

    /** An empty collection that keeps the name free for the target of a rename. */
    record Reserved(CollectionEntry entry, Totals totals) implements Prepared {}

    /** About to become tracked. Until then, the shard owns every key. */
    record Preparing(CollectionEntry entry, Totals totals) implements Prepared {}

    /** The ownership came from the config servers. */
    sealed interface Tracked extends Filtered {}

    /** The shard owns at least one range. */
    record Owning(CollectionEntry entry, Totals totals) implements Tracked {}

    /** The shard owns no range, and a migration is bringing one. */
    record Receiving(CollectionEntry entry, Totals totals) implements Tracked {}

    /** The shard owns no range and expects none. Any documents are orphans. */
    record Vacated(CollectionEntry entry, Totals totals) implements Tracked {}

    /**
     * The shard owns no range, but has documents that no migration has made orphans, so they may be the only copies. This happens
     * if another collection takes the name while this one is {@link Preparing}.
     */
    record Stray(CollectionEntry entry, Totals totals) implements Tracked {}

    static LocalPlacement of(Snapshot snapshot, Namespace namespace) {
        return snapshot.find(namespace)
                .<LocalPlacement>map(entry -> of(snapshot, entry))
                .orElseGet(Absent::new);
    }

    static Present of(Snapshot snapshot, CollectionEntry entry) {
        return PlacementTransitions.stateOf(entry, snapshot.totals(entry), StateDocuments.in(snapshot));
    }

    /** Whether the collection with this UUID has the name. */
    default boolean is(UUID collection) {
        return this instanceof Present present && present.entry().uuid().equals(collection);
    }

    /** Whether the shard owns neither a range nor a document of a collection that was tracked. */
    default boolean holdsOnlyOrphans() {
        return this instanceof Receiving || this instanceof Vacated;
    }
}
