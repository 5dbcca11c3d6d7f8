package io.ostraka.node.write;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.Snapshots;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Decides whether an operation may change a collection, by its name, its UUID and this shard's placement. Thread-safe. */
@NullMarked
public final class WriteChecks {
    private final Snapshots snapshots;
    private final PlacementGuard guard;

    public WriteChecks(Snapshots snapshots, PlacementGuard guard) {
        this.snapshots = snapshots;
        this.guard = guard;
    }

    public PlacementGuard guard() {
        return guard;
    }

    /** Returns a watch with which a write waits for the end of a migration's critical section. */
    public CatalogWatch watch(Operation operation, Namespace namespace) {
        return snapshots.watch(operation, () -> guard.waits(operation, namespace));
    }

    /** Checks that a write may run on this collection. The caller holds the collection lock. */
    public void checkWrite(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        checkAccess(operation, namespace, ReservedCollections.Access.DOCUMENTS);
        guard.check(operation, namespace, collection);
        checkUuid(operation, namespace, collection);
    }

    /** Checks that a DDL operation may run on this collection. The caller holds the collection lock. */
    public void checkDdl(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        checkDdl(operation, namespace, collection, ReservedCollections.Access.ALTER);
    }

    /** Checks a DDL operation that some reserved collections allow. */
    public void checkDdl(
            Operation operation,
            Namespace namespace,
            Optional<CollectionEntry> collection,
            ReservedCollections.Access access) {
        checkAccess(operation, namespace, access);
        guard.checkChange(operation, namespace, collection);
        checkUuid(operation, namespace, collection);
    }

    /**
     * Rejects a client's first collection of a database that exists in another case, or that an uncommitted write creates in
     * another case. In a cluster, the config servers do.
     */
    public void reserveDatabaseName(Operation operation, String database, LockSet locks) {
        if (!operation.client().ofCluster() && !ReservedCollections.isInternal(operation)) {
            // A write reaches the catalog before it ends its reservation, so the catalog is checked last.
            checkSpelling(
                    database,
                    locks.reserveDatabaseName(database, !snapshots.catalog().hasDatabase(database)));
            checkSpelling(database, snapshots.catalog().databaseInOtherCase(database));
        }
    }

    private static void checkSpelling(String database, Optional<String> other) {
        if (other.isPresent()) {
            throw ErrorCode.DATABASE_DIFFER_CASE.because(
                    "db already exists with different case already have: [%s] trying to create [%s]",
                    other.get(), database);
        }
    }

    /** Rejects a client's change of a reserved collection. It needs no lock. */
    public void checkAccess(Operation operation, Namespace namespace, ReservedCollections.Access access) {
        ReservedCollections.check(snapshots, guard, operation, namespace, access);
    }

    private void checkUuid(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        Optional<UUID> expected = CollectionUuid.of(operation);
        // A retryable write also creates the session collections in the config database on first use.
        boolean incidental =
                namespace.database().equals("config") && !operation.database().equals("config");
        if (expected.isPresent() && !incidental && !expected.equals(collection.map(CollectionEntry::uuid))) {
            throw CollectionUuid.mismatch(
                    namespace,
                    expected.get(),
                    snapshots.catalog().find(expected.get()).map(CollectionEntry::namespace));
        }
    }
}
