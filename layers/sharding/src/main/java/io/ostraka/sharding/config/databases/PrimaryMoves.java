package io.ostraka.sharding.config.databases;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.services.CollectionTracker;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.UntrackedReply;
import io.ostraka.sharding.protocol.DdlReplies.UntrackedReply.Entry;
import io.ostraka.sharding.protocol.DdlRequests.CreateCollectionRequest;
import io.ostraka.sharding.protocol.DdlRequests.DropEmptiedRequest;
import io.ostraka.sharding.protocol.DdlRequests.LeaveDatabaseRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.remote.Interruptions;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Runs {@code movePrimary}. Each unsharded collection is tracked and migrated as one chunk. One catalog write then changes the
 * primary shard and untracks them. After an interruption, every collection is still readable and writable.
 *
 * <p>A collection that {@code moveCollection} has put on a third shard stays there.
 */
@NullMarked
public final class PrimaryMoves {
    /** The limit of repeated searches for collections that were created or renamed during the migrations. */
    private static final int MAX_ROUNDS = 10;
    /** The timeout of a shard command. None of them waits for documents to be copied. */
    private static final long SHARD_TIMEOUT_MILLIS = 60_000;
    /** The timeout while the database is closed. Routers retry the creation of a collection for only five seconds. */
    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    private final ClusterCatalog catalog;
    private final CatalogStore store;
    private final CollectionChanges changes;
    private final CollectionTracker tracker;
    private final ChunkMigrations migrations;
    private final ShardCaller shards;
    private final Operation operation;

    /** Creates the step of one coordinator. A step-down kills {@code operation}. */
    public PrimaryMoves(
            ClusterCatalog catalog,
            CatalogStore store,
            CollectionChanges changes,
            CollectionTracker tracker,
            ChunkMigrations migrations,
            ShardCaller shards,
            Operation operation) {
        this.catalog = catalog;
        this.store = store;
        this.changes = changes;
        this.tracker = tracker;
        this.migrations = migrations;
        this.shards = shards;
        this.operation = operation;
    }

    /** See {@link io.ostraka.sharding.ddl.DatabaseSteps#movePrimary}. */
    public void movePrimary(String database, ShardId expected, ShardId to, boolean onlyFromExpected) {
        try {
            move(database, expected, to, onlyFromExpected);
        } catch (CommandException error) {
            if (Interruptions.includes(error) && primary(database).equals(to)) {
                // The coordinator retries this error. A client's retry would skip the cleanup.
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "The cleanup after movePrimary of '%s' was interrupted: %s", database, error.getMessage());
            }
            throw error;
        }
    }

    private void move(String database, ShardId expected, ShardId to, boolean onlyFromExpected) {
        ShardId current = primary(database);
        // Another movePrimary may have finished during the wait for the locks.
        ShardId from = current.equals(to) ? expected : current;
        if (from.equals(to) || (onlyFromExpected && !from.equals(expected))) {
            return;
        }
        // The previous config server primary may have left the database closed.
        changes.close(database, false);
        for (int round = 0; round < MAX_ROUNDS; round++) {
            if (primary(database).equals(to)) {
                // Clients no longer create collections on the old primary shard, so any there are empty leftovers
                // of an interrupted movePrimary or an aborted DDL operation.
                dropEmptied(from, untracked(database, from));
                dropStaleViews(database, from, Map.of());
            } else {
                dropStaleViews(database, to, uuids(views(database, from)));
            }
            Map<Namespace, UUID> moved = moveAll(database, from, to);
            List<Entry> views = copyViews(database, from, to);
            boolean committed;
            try (var _ = catalog.locks().acquire(LockRequest.movePrimaryCommit(database, moved.keySet()), operation)) {
                committed = commit(database, from, to, moved, views);
                if (committed) {
                    refreshAndDropSources(from, to, moved);
                }
            }
            if (!committed) {
                continue;
            }
            dropEmptied(from, uuids(views));
            boolean more = !untracked(database, from).isEmpty()
                    || !views(database, from).isEmpty();
            if (!more) {
                return;
            }
        }
        throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                "movePrimary cannot finish: collections in '%s' are created faster than they are moved. Retry later.",
                database);
    }

    /**
     * Changes the primary shard if everything has been moved. The database is closed to new collections during the check, because
     * one created on the old primary shard afterwards would be unreachable.
     *
     * @return false if a collection was created or a view has changed, which needs another round
     */
    private boolean commit(String database, ShardId from, ShardId to, Map<Namespace, UUID> moved, List<Entry> views) {
        BsonDocument reopen = new LeaveDatabaseRequest(database, Optional.empty()).toBson();
        BsonDocument close = new LeaveDatabaseRequest(
                        database, Optional.of(requireDatabase(database).version()))
                .toBson();
        boolean done = false;
        // Close the catalog entry first, so that a shard that refreshes afterwards reads it as closed.
        changes.close(database, true);
        try {
            var _ = shards.call(from, close, operation.deadline().atMost(CLOSE_TIMEOUT_MILLIS));
            Set<Entry> viewsNow = Set.copyOf(views(database, from));
            if (untracked(database, from).isEmpty() && viewsNow.equals(Set.copyOf(views))) {
                var _ = changes.movePrimary(database, to, moved);
                done = true;
            }
        } finally {
            if (!done) {
                changes.close(database, false);
            }
            var _ = call(from, reopen);
        }
        return done;
    }

    private ShardId primary(String database) {
        return requireDatabase(database).primary();
    }

    private DatabaseRow requireDatabase(String database) {
        return catalog.database(database)
                .orElseThrow(
                        () -> NAMESPACE_NOT_FOUND.because("Database '%s' was dropped during the operation", database));
    }

    private UntrackedReply list(String database, ShardId shard) {
        return UntrackedReply.parse(call(shard, tracker.listUntrackedRequest(database)));
    }

    private Map<Namespace, UUID> untracked(String database, ShardId shard) {
        return uuids(list(database, shard).collections());
    }

    private List<Entry> views(String database, ShardId shard) {
        return list(database, shard).views();
    }

    private static Map<Namespace, UUID> uuids(List<Entry> entries) {
        Map<Namespace, UUID> uuids = new TreeMap<>();
        entries.forEach(entry -> uuids.put(entry.namespace(), entry.uuid()));
        return uuids;
    }

    /** Drops the views that an earlier attempt left on a shard, unless it is the primary. Clients may have changed or dropped them. */
    private void dropStaleViews(String database, ShardId shard, Map<Namespace, UUID> keep) {
        Map<Namespace, UUID> stale = uuids(views(database, shard));
        keep.forEach(stale::remove);
        if (!stale.isEmpty()) {
            store.confirm(); // A deposed config server primary may not know the primary shard.
            if (!primary(database).equals(shard)) {
                dropEmptied(shard, stale);
            }
        }
    }

    /** Creates the views on the new primary shard. The originals are dropped after the commit. */
    private List<Entry> copyViews(String database, ShardId from, ShardId to) {
        List<Entry> copied = views(database, from);
        dropStaleViews(database, to, uuids(copied));
        for (Entry view : copied) {
            var _ = call(
                    to,
                    new CreateCollectionRequest(
                                    view.namespace(), view.uuid(), view.options(), new BsonArray(), Optional.empty())
                            .toBson());
        }
        return copied;
    }

    /** Migrates the unsharded collections, and returns those that the commit can untrack. */
    private Map<Namespace, UUID> moveAll(String database, ShardId from, ShardId to) {
        for (Namespace namespace : untracked(database, from).keySet()) {
            track(namespace, from);
        }
        // A collection that is renamed during one pass is found by the next.
        for (int pass = 1; pass <= MAX_ROUNDS; pass++) {
            for (CollectionRow collection : unshardedOn(database, from)) {
                migrate(collection, from, to, pass == MAX_ROUNDS);
            }
            if (unshardedOn(database, from).isEmpty()) {
                break;
            }
        }
        Map<Namespace, UUID> moved = new TreeMap<>();
        for (CollectionRow collection : catalog.collections(Optional.of(database))) {
            // A collection that moveCollection is taking elsewhere stays tracked.
            if (isUnshardedOn(collection, to) && !Reshardings.isMarked(collection)) {
                moved.put(collection.namespace(), collection.uuid());
            }
        }
        return moved;
    }

    private List<CollectionRow> unshardedOn(String database, ShardId shard) {
        return catalog.collections(Optional.of(database)).stream()
                .filter(collection -> isUnshardedOn(collection, shard))
                .toList();
    }

    /** False also if the collection was dropped, renamed, replaced or sharded since it was listed. */
    private boolean isUnshardedOn(CollectionRow listed, ShardId shard) {
        return catalog.collection(listed.namespace())
                .filter(now -> now.uuid().equals(listed.uuid()) && now.isUnsplittable())
                .flatMap(now -> catalog.table(now.namespace()))
                .filter(table -> table.shards().contains(shard))
                .isPresent();
    }

    /** Leaves a collection to the next pass if a DDL operation aborts its migration or replaces it. */
    private void migrate(CollectionRow collection, ShardId from, ShardId to, boolean lastPass) {
        if (!isUnshardedOn(collection, from)) {
            return;
        }
        Namespace namespace = collection.namespace();
        ShardKey key = CollectionTracker.UNSHARDED_KEY;
        try {
            if (lastPass) {
                migrations.move(namespace, key.bounds().min(), key.bounds().max(), to, true, operation);
            } else {
                var _ = migrations.moveUnlessDdl(
                        namespace, key.bounds().min(), key.bounds().max(), to, true, operation);
            }
        } catch (CommandException e) {
            operation.checkAlive();
            boolean unchanged = isUnshardedOn(collection, from) || isUnshardedOn(collection, to);
            if (lastPass || (unchanged && e.code() != CONFLICTING_OPERATION_IN_PROGRESS)) {
                throw e;
            }
        }
    }

    private void track(Namespace namespace, ShardId from) {
        try {
            tracker.track(namespace, from, operation);
        } catch (CommandException e) {
            boolean changed = e.code() == NAMESPACE_NOT_FOUND
                    || catalog.collection(namespace).isPresent();
            if (!changed) {
                throw e;
            }
            // The collection was dropped or sharded concurrently, so it needs no move.
            operation.checkAlive();
        }
    }

    /** Informs both shards that the collections are untracked, and drops the empty ones on the old primary shard. */
    private void refreshAndDropSources(ShardId from, ShardId to, Map<Namespace, UUID> moved) {
        for (Namespace namespace : moved.keySet()) {
            var _ = call(to, new RefreshPlacementRequest(namespace, true).toBson());
        }
        dropEmptied(from, moved);
    }

    /** Runs a shard command. After a timeout, the coordinator repeats the whole move, whose steps are idempotent. */
    private BsonDocument call(ShardId shard, BsonDocument command) {
        return shards.call(shard, command, operation.deadline().atMost(SHARD_TIMEOUT_MILLIS));
    }

    /** Drops by name and UUID, because a client may have reused a name. */
    private void dropEmptied(ShardId shard, Map<Namespace, UUID> emptied) {
        emptied.forEach((namespace, uuid) -> {
            var _ = call(shard, new DropEmptiedRequest(namespace, uuid).toBson());
        });
    }
}
