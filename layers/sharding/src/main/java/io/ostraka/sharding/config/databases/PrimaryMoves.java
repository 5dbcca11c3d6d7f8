package io.ostraka.sharding.config.databases;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.resharding.MoveCollectionCommands;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.UntrackedReply;
import io.ostraka.sharding.protocol.DdlReplies.UntrackedReply.Entry;
import io.ostraka.sharding.protocol.DdlRequests.CreateCollectionRequest;
import io.ostraka.sharding.protocol.DdlRequests.DropEmptiedRequest;
import io.ostraka.sharding.protocol.DdlRequests.LeaveDatabaseRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.remote.Interruptions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/**
 * The work of {@code movePrimary}. Each collection that is not sharded is tracked for the time of its move, as one chunk of
 * {@code {_id: 1}} that is never split, and moved by the mover; then the database changes its primary and they are tracked no more, in
 * one change of the catalog. Interrupted, it leaves everything readable and writable. Those that {@code moveCollection} has put on a
 * third shard stay there. Unique indexes cannot be made on a collection while it moves.
 */
public final class PrimaryMoves {
    /** Rounds of looking for collections that were made while others moved. */
    private static final int ROUNDS_MAX = 10;
    /** Within which a shard answers one command. None of them waits for documents to be copied. */
    private static final long CALL_MILLIS = 60_000;
    /** The same for what clients wait for that make collections: routers ask again for five seconds. */
    private static final long CLOSE_MILLIS = 2_000;

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Operation operation;

    /** Creates the step of one coordinator. A step-down kills {@code operation}. */
    public PrimaryMoves(ConfigServices services, ChunkMigrations moves, Operation operation) {
        this.services = services;
        this.moves = moves;
        this.operation = operation;
    }

    /** See {@link io.ostraka.sharding.ddl.DatabaseSteps#movePrimary}. */
    public void movePrimary(String database, ShardId asked, ShardId to, boolean onlyFromThere) {
        try {
            move(database, asked, to, onlyFromThere);
        } catch (CommandException error) {
            if (Interruptions.includes(error) && primary(database).equals(to)) {
                // The coordinator retries this error. A client's retry would skip the cleanup.
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "The cleanup after movePrimary of '%s' was interrupted: %s", database, error.getMessage());
            }
            throw error;
        }
    }

    private void move(String database, ShardId asked, ShardId to, boolean onlyFromThere) {

        ShardId now = primary(database);
        // Another move may have ended while this one waited for it.
        ShardId from = now.equals(to) ? asked : now;
        if (from.equals(to) || onlyFromThere && !from.equals(asked)) {
            return;
        }
        // Whoever led the config servers before may have closed it.
        services.changes().close(database, false);
        for (int round = 0; round < ROUNDS_MAX; round++) {
            if (primary(database).equals(to)) {
                // An interrupted one may have left empty copies, or a change that was given up an empty collection:
                // none of them was
                // made since, and clients may have one of the name on the new primary.
                dropEmptied(from, untracked(database, from));
                dropStaleViews(database, from, Map.of());
            } else {
                dropStaleViews(database, to, uuids(views(database, from)));
            }
            Map<Namespace, UUID> moved = moveAll(database, from, to);
            List<Entry> views = copyViews(database, from, to);
            boolean committed;
            try (var _ = services.locks().acquire(LockRequest.movePrimaryCommit(database, moved.keySet()), operation)) {
                committed = commit(database, from, to, moved, views);
                if (committed) {
                    settle(from, to, moved);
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
     * Gives the database its new primary, if everything has been moved: what a client made on the old one after that would be seen
     * by nobody, and another of its name would be made on the new one.
     *
     * @return false if something was created or a view has changed meanwhile, which must be moved first
     */
    private boolean commit(String database, ShardId from, ShardId to, Map<Namespace, UUID> moved, List<Entry> views) {
        BsonDocument forget = new LeaveDatabaseRequest(database, Optional.empty()).toBson();
        BsonDocument leave =
                new LeaveDatabaseRequest(database, Optional.of(row(database).version())).toBson();
        boolean done = false;
        // First here, where whoever leads the old primary asks, and then there, where it is known already.
        services.changes().close(database, true);
        try {
            var _ = services.shards().call(from, leave, operation.deadline().atMost(CLOSE_MILLIS));
            Set<Entry> viewsNow = Set.copyOf(views(database, from));
            if (untracked(database, from).isEmpty() && viewsNow.equals(Set.copyOf(views))) {
                var _ = services.changes().movePrimary(database, to, moved);
                done = true;
            }
        } finally {
            if (!done) {
                services.changes().close(database, false);
            }
            var _ = call(from, forget);
        }
        return done;
    }

    private ShardId primary(String database) {
        return row(database).primary();
    }

    private DatabaseRow row(String database) {
        return services.catalog()
                .database(database)
                .orElseThrow(
                        () -> NAMESPACE_NOT_FOUND.because("Database '%s' was dropped during the operation", database));
    }

    private UntrackedReply list(String database, ShardId shard) {
        return UntrackedReply.parse(call(shard, MoveCollectionCommands.untracked(services, database)));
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
            services.store().confirm(); // A deposed config server primary may not know the primary shard.
            if (!primary(database).equals(shard)) {
                dropEmptied(shard, stale);
            }
        }
    }

    /** Views have no documents: they are made anew, and dropped where they were when the database has moved. */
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

    /** @return collections that are on the new primary by now, and need not be tracked there */
    private Map<Namespace, UUID> moveAll(String database, ShardId from, ShardId to) {
        for (Namespace namespace : untracked(database, from).keySet()) {
            track(namespace, from);
        }
        // A collection that is renamed during one pass is found by the next.
        for (int pass = 1; pass <= ROUNDS_MAX; pass++) {
            for (CollectionRow collection : unshardedOn(database, from)) {
                migrate(collection, from, to, pass == ROUNDS_MAX);
            }
            if (unshardedOn(database, from).isEmpty()) {
                break;
            }
        }
        Map<Namespace, UUID> moved = new TreeMap<>();
        for (CollectionRow collection : services.catalog().collections(Optional.of(database))) {
            // A collection that moveCollection is taking elsewhere stays tracked.
            if (isUnshardedOn(collection, to) && !Reshardings.isMarked(collection)) {
                moved.put(collection.namespace(), collection.uuid());
            }
        }
        return moved;
    }

    private List<CollectionRow> unshardedOn(String database, ShardId shard) {
        return services.catalog().collections(Optional.of(database)).stream()
                .filter(collection -> isUnshardedOn(collection, shard))
                .toList();
    }

    /** False also if the collection was dropped, renamed, replaced or sharded since it was listed. */
    private boolean isUnshardedOn(CollectionRow listed, ShardId shard) {
        return services.catalog()
                .collection(listed.namespace())
                .filter(now -> now.uuid().equals(listed.uuid()) && now.isUnsplittable())
                .flatMap(now -> services.catalog().table(now.namespace()))
                .filter(table -> table.shards().contains(shard))
                .isPresent();
    }

    /** Leaves a collection to the next pass if a DDL operation aborts its migration or replaces it. */
    private void migrate(CollectionRow collection, ShardId from, ShardId to, boolean lastPass) {
        if (!isUnshardedOn(collection, from)) {
            return;
        }
        Namespace namespace = collection.namespace();
        ShardKey key = MoveCollectionCommands.ID;
        try {
            if (lastPass) {
                moves.move(namespace, key.lowestBound(), key.highestBound(), to, true, operation);
            } else {
                var _ = moves.moveUnlessDdl(namespace, key.lowestBound(), key.highestBound(), to, true, operation);
            }
        } catch (CommandException failed) {
            operation.checkAlive();
            boolean unchanged = isUnshardedOn(collection, from) || isUnshardedOn(collection, to);
            if (lastPass || (unchanged && failed.code() != CONFLICTING_OPERATION_IN_PROGRESS)) {
                throw failed;
            }
        }
    }

    private void track(Namespace namespace, ShardId from) {
        try {
            MoveCollectionCommands.track(services, namespace, from, operation);
        } catch (CommandException failed) {
            boolean changed = failed.code() == NAMESPACE_NOT_FOUND
                    || services.catalog().collection(namespace).isPresent();
            if (!changed) {
                throw failed;
            }
            // Dropped meanwhile, or sharded: then it stays where its chunks are.
            operation.checkAlive();
        }
    }

    /** Both shards learn that the collections are tracked no more, and the old primary drops what it has of them. */
    private void settle(ShardId from, ShardId to, Map<Namespace, UUID> moved) {
        for (Namespace namespace : moved.keySet()) {
            var _ = call(to, new RefreshPlacementRequest(namespace, true).toBson());
        }
        dropEmptied(from, moved);
    }

    /** Bounded: what a shard does not do in time is asked for again with the whole move, which is done in steps that may be repeated. */
    private BsonDocument call(ShardId shard, BsonDocument command) {
        return services.shards().call(shard, command, operation.deadline().atMost(CALL_MILLIS));
    }

    /** @param emptied by name and UUID: others may have been made under these names since */
    private void dropEmptied(ShardId shard, Map<Namespace, UUID> emptied) {
        emptied.forEach((namespace, uuid) -> {
            var _ = call(shard, new DropEmptiedRequest(namespace, uuid).toBson());
        });
    }
}
