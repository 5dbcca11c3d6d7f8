package io.ostraka.node.view;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Checks that a past snapshot holds the documents that the current routing table assigns to this shard. */
@NullMarked
public final class SnapshotPlacement {
    private SnapshotPlacement() {}

    /** Throws MigrationConflict if the collection's placement differs between the snapshot and now. */
    public static void check(
            Operation operation, Namespace namespace, Optional<CollectionEntry> then, Optional<CollectionEntry> now) {
        if (operation.options().shardVersion().isEmpty()) {
            return;
        }
        PlacementVersion requested =
                PlacementVersion.of(operation.options().shardVersion().get());
        boolean unchanged;
        if (then.isPresent()) {
            unchanged = then.get()
                    .ownership()
                    .map(owned ->
                            owned.committing().isEmpty() && owned.version().agreesWith(requested))
                    .orElseGet(() -> requested.generation().isUntracked());
        } else {
            // A collection that appeared since is new, unless a migration or movePrimary can have brought it.
            unchanged = now.isEmpty() || (requested.generation().isUntracked() && !primaryHasMoved(operation));
        }
        if (!unchanged) {
            throw ErrorCode.MIGRATION_CONFLICT.because(
                    "Collection %s was migrated, dropped, renamed or resharded after the snapshot was taken. Retry with a new snapshot.",
                    namespace);
        }
    }

    /**
     * Returns a snapshot with the ownership that a request was routed by, unless that is not the ownership of its time.
     *
     * @param committed the ownership at that time on the config servers, which commit a migration before its shards learn of it
     */
    public static Optional<Snapshot> asRouted(
            Operation operation, Namespace namespace, Snapshot past, Supplier<Optional<Ownership>> committed) {
        PlacementVersion requested =
                PlacementVersion.of(operation.options().shardVersion().orElseThrow());
        CollectionEntry entry =
                past.find(namespace).filter(found -> !found.isView()).orElse(null);
        if (entry == null) {
            return Optional.empty();
        }
        Ownership known = entry.ownership().orElse(null);
        if (known == null) {
            return Optional.empty();
        }
        if (known.committing().isEmpty() && known.version().agreesWith(requested)) {
            return Optional.of(past);
        }
        if (!known.version().generation().equals(requested.generation())) {
            return Optional.empty();
        }
        return committed
                .get()
                .filter(owned -> owned.version().agreesWith(requested))
                .map(owned -> past.with(
                        past.catalog().with(new CatalogChange.SetOwnership(entry.ident(), Optional.of(owned)))));
    }

    private static boolean primaryHasMoved(Operation operation) {
        return operation
                .options()
                .databaseVersion()
                .map(version -> version.find("lastMod"))
                .filter(lastMod -> lastMod.int32() > 1)
                .isPresent();
    }
}
