package io.ostraka.sharding.config.databases;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.resharding.MoveCollectionCommands;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.DropDatabase;
import io.ostraka.sharding.ddl.Jobs;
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
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The work of {@code movePrimary}. Each collection that is not sharded is tracked for the time of its move, as one chunk of
 * {@code {_id: 1}} that is never split, and moved by the mover; then the database changes its primary and they are tracked no more, in
 * one change of the catalog. Interrupted, it leaves everything readable and writable. Those that {@code moveCollection} has put on a
 * third shard stay there. Unique indexes cannot be made on a collection while it moves.
 */
public final class PrimaryMoves implements Jobs {
    /** Rounds of looking for collections that were made while others moved. */
    private static final int ROUNDS_MAX = 10;
    /** Within which a shard answers one command. None of them waits for documents to be copied. */
    private static final long CALL_MILLIS = 60_000;
    /** The same for what clients wait for that make collections: routers ask again for five seconds. */
    private static final long CLOSE_MILLIS = 2_000;

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Supplier<Operation> operations;

    /** @param operations lives as long as this process leads the config servers */
    public PrimaryMoves(ConfigServices services, ChunkMigrations moves, Supplier<Operation> operations) {
        this.services = services;
        this.moves = moves;
        this.operations = operations;
    }

    @Override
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
        Operation operation = operations.get();
        // A drop that resumed after a failover does not hold this operation's lock.
        services.driver().awaitFinished(Coordinator.id(DropDatabase.TYPE, database), operation.deadline());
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
                dropEmptied(from, untracked(database, from, operation), operation);
                dropStaleViews(database, from, Map.of(), operation);
            } else {
                dropStaleViews(database, to, uuids(views(database, from, operation)), operation);
            }
            Map<Namespace, UUID> moved = moveAll(database, from, to, operation);
            List<BsonDocument> views = copyViews(database, from, to, operation);
            // The commit untracks these collections, so no other DDL operation may be running on them.
            List<String> names =
                    moved.keySet().stream().map(Namespace::toString).toList();
            boolean committed = services.driver().whileStill(names, operation.deadline(), () -> {
                boolean done = commit(database, from, to, moved, views, operation);
                if (done) {
                    settle(from, to, moved, operation);
                }
                return done;
            });
            if (!committed) {
                continue;
            }
            dropEmptied(from, uuids(views), operation);
            boolean more = !untracked(database, from, operation).isEmpty()
                    || !views(database, from, operation).isEmpty();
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
    private boolean commit(
            String database,
            ShardId from,
            ShardId to,
            Map<Namespace, UUID> moved,
            List<BsonDocument> views,
            Operation operation) {
        BsonDocument forget = new LeaveDatabaseRequest(database, Optional.empty()).toBson();
        BsonDocument leave =
                new LeaveDatabaseRequest(database, Optional.of(row(database).version())).toBson();
        boolean done = false;
        // First here, where whoever leads the old primary asks, and then there, where it is known already.
        services.changes().close(database, true);
        try {
            BsonDocument unusedClosed =
                    services.shards().call(from, leave, operation.deadline().atMost(CLOSE_MILLIS));
            Set<BsonDocument> viewsNow = Set.copyOf(views(database, from, operation));
            if (untracked(database, from, operation).isEmpty() && viewsNow.equals(Set.copyOf(views))) {
                var _ = services.driver()
                        .betweenMigrations(
                                moved.keySet(), () -> services.changes().movePrimary(database, to, moved));
                done = true;
            }
        } finally {
            if (!done) {
                services.changes().close(database, false);
            }
            BsonDocument unusedOpened = call(from, forget, operation);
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

    /** The untracked collections of a database on a shard. */
    private Map<Namespace, UUID> untracked(String database, ShardId shard, Operation operation) {
        BsonDocument reply = call(shard, MoveCollectionCommands.untracked(services, database), operation);
        Map<Namespace, UUID> found = new TreeMap<>();
        reply.getArray("collections").forEach(each -> put(found, each.asDocument()));
        return found;
    }

    private static void put(Map<Namespace, UUID> all, BsonDocument row) {
        all.put(
                Namespace.parse(row.getString("ns").getValue()),
                row.getBinary("uuid").asUuid());
    }

    private List<BsonDocument> views(String database, ShardId shard, Operation operation) {
        BsonDocument reply = call(shard, MoveCollectionCommands.untracked(services, database), operation);
        return reply.getArray("views").stream().map(BsonValue::asDocument).toList();
    }

    private static Map<Namespace, UUID> uuids(List<BsonDocument> views) {
        Map<Namespace, UUID> uuids = new TreeMap<>();
        views.forEach(view -> put(uuids, view));
        return uuids;
    }

    /** Drops the views that an earlier attempt left on a shard, unless it is the primary. Clients may have changed or dropped them. */
    private void dropStaleViews(String database, ShardId shard, Map<Namespace, UUID> keep, Operation operation) {
        Map<Namespace, UUID> stale = uuids(views(database, shard, operation));
        keep.forEach(stale::remove);
        if (!stale.isEmpty()) {
            services.store().confirm(); // A deposed config server primary may not know the primary shard.
            if (!primary(database).equals(shard)) {
                dropEmptied(shard, stale, operation);
            }
        }
    }

    /** Views have no documents: they are made anew, and dropped where they were when the database has moved. */
    private List<BsonDocument> copyViews(String database, ShardId from, ShardId to, Operation operation) {
        List<BsonDocument> copied = views(database, from, operation);
        dropStaleViews(database, to, uuids(copied), operation);
        for (BsonDocument view : copied) {
            BsonDocument unused = call(
                    to,
                    new CreateCollectionRequest(
                                    Namespace.parse(view.getString("ns").getValue()),
                                    view.getBinary("uuid").asUuid(),
                                    view.getDocument("options"),
                                    new BsonArray(),
                                    Optional.empty())
                            .toBson(),
                    operation);
        }
        return copied;
    }

    /** @return collections that are on the new primary by now, and need not be tracked there */
    private Map<Namespace, UUID> moveAll(String database, ShardId from, ShardId to, Operation operation) {
        for (Namespace namespace : untracked(database, from, operation).keySet()) {
            track(namespace, from, operation);
        }
        // A collection that is renamed during one pass is found by the next.
        for (int pass = 1; pass <= ROUNDS_MAX; pass++) {
            for (CollectionRow collection : unshardedOn(database, from)) {
                migrate(collection, from, to, pass < ROUNDS_MAX, operation);
            }
            if (unshardedOn(database, from).isEmpty()) {
                break;
            }
        }
        Map<Namespace, UUID> moved = new TreeMap<>();
        for (CollectionRow collection : services.catalog().collections(Optional.of(database))) {
            awaitRenameTo(collection, operation);
            if (isUnshardedOn(collection, to)) {
                moved.put(collection.namespace(), collection.uuid());
            }
        }
        // A former primary's migration may have committed without finishing. Untracking its collection now would leave
        // the donor with a second, blocked copy.
        for (MovePlan plan : services.plans().all()) {
            if (moved.containsKey(plan.namespace())) {
                var _ = operation.await(services.moves().run(plan));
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

    /** @param mayDefer whether a later pass can repeat a migration that another DDL operation aborts */
    private void migrate(CollectionRow collection, ShardId from, ShardId to, boolean mayDefer, Operation operation) {
        awaitRenameTo(collection, operation);
        if (!isUnshardedOn(collection, from)) {
            return;
        }
        Namespace namespace = collection.namespace();
        try {
            moves.moveWhenFree(
                    namespace,
                    MoveCollectionCommands.ID.lowestBound(),
                    MoveCollectionCommands.ID.highestBound(),
                    to,
                    true,
                    operation);
        } catch (CommandException failed) {
            operation.checkAlive();
            if (!mayDefer || failed.code() == ErrorCode.RESHARD_COLLECTION_IN_PROGRESS) {
                throw failed;
            }
            if (services.driver().isChanging(namespace)) {
                var _ = services.driver().whileStill(namespace.toString(), operation.deadline(), () -> true);
            } else if (isUnshardedOn(collection, from) || isUnshardedOn(collection, to)) {
                throw failed;
            }
        }
    }

    /** A collection must stay tracked until its shard has renamed it. Otherwise a write would create another in its place. */
    private void awaitRenameTo(CollectionRow collection, Operation operation) {
        BsonDocument filter = new BsonDocument(
                        "to", new BsonString(collection.namespace().toString()))
                .append("uuid", new BsonBinary(collection.uuid()));
        for (BsonDocument rename : services.store().find(CoordinatorDriver.COORDINATORS, filter)) {
            services.driver().awaitFinished(rename.getDocument("_id"), operation.deadline());
        }
    }

    private void track(Namespace namespace, ShardId from, Operation operation) {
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
    private void settle(ShardId from, ShardId to, Map<Namespace, UUID> moved, Operation operation) {
        for (Namespace namespace : moved.keySet()) {
            BsonDocument unusedRefreshed = call(to, new RefreshPlacementRequest(namespace, true).toBson(), operation);
        }
        dropEmptied(from, moved, operation);
    }

    /** Bounded: what a shard does not do in time is asked for again with the whole move, which is done in steps that may be repeated. */
    private BsonDocument call(ShardId shard, BsonDocument command, Operation operation) {
        return services.shards().call(shard, command, operation.deadline().atMost(CALL_MILLIS));
    }

    /** @param emptied by name and UUID: others may have been made under these names since */
    private void dropEmptied(ShardId shard, Map<Namespace, UUID> emptied, Operation operation) {
        emptied.forEach((namespace, uuid) -> {
            BsonDocument unused = call(shard, new DropEmptiedRequest(namespace, uuid).toBson(), operation);
        });
    }
}
