package io.ostraka.sharding.config.resharding;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.OPERATION_FAILED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.ReshardPlan.Purpose;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.services.CollectionTracker;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.UntrackCollection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Commands that move an entire collection to one shard.
 *
 * <pre>
 * { moveCollection: "db.coll", toShard: shard }     →  { }   for one that is not sharded
 * { unshardCollection: "db.coll", toShard: shard? } →  { }   without a shard, to the one that holds the least
 * { untrackUnshardedCollection: "db.coll" }         →  { }   for one that is back on its database's primary
 * { abortMoveCollection: "db.coll" }                →  { }   when it is over; who asked for the move is told 341
 * { abortUnshardCollection: "db.coll" }             →  { }
 * </pre>
 *
 * Both copy the collection as a resharding does, and leave one that clients see as not sharded, on one shard, tracked as one
 * chunk of {@code {_id: 1}} that is never split. It is read and written meanwhile.
 */
public final class MoveCollectionCommands {
    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final ReshardingOperations copies;

    public MoveCollectionCommands(ConfigServices services, ChunkMigrations moves, ReshardingOperations copies) {
        this.services = services;
        this.moves = moves;
        this.copies = copies;
    }

    private record Request(Namespace namespace, Optional<ShardId> to) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.MOVE_COLLECTION
                        .forwarded()
                        .withParser(fields -> new Request(
                                Namespace.parse(fields.ownString()),
                                Optional.of(new ShardId(fields.requiredString("toShard")))))
                        .handle(this::move),
                ShardingSpecs.UNSHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> new Request(
                                Namespace.parse(fields.ownString()),
                                fields.string("toShard").map(ShardId::new)))
                        .handle(this::unshard),
                ShardingSpecs.UNTRACK_UNSHARDED_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle(this::untrack),
                abort(ShardingSpecs.ABORT_MOVE_COLLECTION, Purpose.MOVE),
                abort(ShardingSpecs.ABORT_UNSHARD_COLLECTION, Purpose.UNSHARD));
    }

    private Command<?> abort(CommandSpec<Fields> spec, Purpose purpose) {
        return spec.forwarded()
                .withParser(fields -> Namespace.parse(fields.ownString()))
                .handle((namespace, operation) -> {
                    copies.abort(namespace, purpose, operation);
                    return new BsonDocument();
                });
    }

    private static void check(Namespace namespace) {
        if (namespace.isSystem() || List.of("admin", "config", "local").contains(namespace.database())) {
            throw ILLEGAL_OPERATION.because("'%s' cannot be moved", namespace);
        }
    }

    private BsonDocument move(Request request, Operation operation) {
        check(request.namespace);
        ShardId to = services.catalog()
                .shard(services.catalog().resolve(request.to.orElseThrow()))
                .id();
        BsonDocument body = body(Purpose.MOVE, Optional.of(to));
        Optional<BsonDocument> ended = copies.joinRunning(request.namespace, body, operation);
        if (ended.isPresent()) {
            return ended.get();
        }
        CollectionRow row = tracked(request.namespace, operation);
        boolean isThere = services.catalog()
                .table(request.namespace)
                .filter(table -> table.shards().equals(Set.of(to)))
                .isPresent();
        return isThere
                ? new BsonDocument()
                : copies.run(
                        row,
                        ReshardingOperations.Layout.whole(
                                row.key(), services.catalog().taker(to).id(), Purpose.MOVE),
                        body,
                        operation);
    }

    /** One that is not tracked, or not there at all, is left as it is. */
    private BsonDocument untrack(Namespace namespace, Operation operation) {
        check(namespace);
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        Optional<ShardId> primary =
                services.catalog().database(namespace.database()).map(DatabaseRow::primary);
        if (row.isEmpty() || primary.isEmpty()) {
            return new BsonDocument();
        }
        if (!row.get().isUnsplittable()) {
            throw ILLEGAL_OPERATION.because("'%s' is sharded; run unshardCollection first", namespace);
        }
        Set<ShardId> shards =
                services.catalog().table(namespace).map(RoutingTable::shards).orElse(Set.of());
        if (!shards.equals(Set.of(primary.get()))) {
            throw OPERATION_FAILED.because(
                    "'%s' is not on its database's primary shard '%s'; move it there with moveCollection first",
                    namespace, primary.get());
        }
        return services.driver().run(new UntrackCollection(namespace, row.get().uuid(), primary.get()), operation);
    }

    private CollectionRow tracked(Namespace namespace, Operation operation) {
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        if (row.isPresent() && !row.get().isUnsplittable()) {
            throw NAMESPACE_NOT_FOUND.because(
                    "Cannot run moveCollection on sharded collection '%s'. Use moveChunk or unshardCollection.",
                    namespace);
        }
        if (row.isPresent()) {
            return row.get();
        }
        DatabaseRow database = services.catalog()
                .database(namespace.database())
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist", namespace));
        services.tracker().track(namespace, database.primary(), operation);
        return services.catalog()
                .collection(namespace)
                .orElseThrow(() ->
                        NAMESPACE_NOT_FOUND.because("Collection '%s' was dropped during the operation", namespace));
    }

    private BsonDocument unshard(Request request, Operation operation) {
        check(request.namespace);
        Optional<ShardId> to = request.to
                .map(services.catalog()::resolve)
                .map(id -> services.catalog().shard(id).id());
        BsonDocument body = body(Purpose.UNSHARD, to);
        Optional<BsonDocument> ended = copies.joinRunning(request.namespace, body, operation);
        if (ended.isPresent()) {
            return ended.get();
        }
        if (to.isEmpty()
                && services.catalog().collection(request.namespace).isEmpty()
                && services.lookup().isOnPrimary(request.namespace, operation)) {
            return new BsonDocument();
        }
        CollectionRow row = services.lookup().sharded(request.namespace, operation);
        ShardId taker = services.catalog().taker(to.orElseGet(this::least)).id();
        ZoneGuard.check(
                services.catalog(),
                row,
                new KeyRange(row.key().lowest(), row.key().highest()),
                services.catalog().shard(taker));
        return copies.run(
                row,
                ReshardingOperations.Layout.whole(CollectionTracker.UNSHARDED_KEY, taker, Purpose.UNSHARD),
                body,
                operation);
    }

    /** What was asked for, to know it again. */
    private static BsonDocument body(Purpose purpose, Optional<ShardId> to) {
        BsonDocument body = new BsonDocument("provenance", new BsonString(purpose.word()));
        to.ifPresent(shard -> body.append("toShard", new BsonString(shard.name())));
        return body;
    }

    /** The shard that holds the least of all sharded collections together. */
    private ShardId least() {
        ClusterState state = moves.clusterState();
        return state.shards().stream()
                .filter(shard -> !shard.draining() && !shard.dedicated())
                .map(ClusterState.Shard::id)
                .min(Comparator.comparingLong((ShardId id) -> state.collections().stream()
                                .mapToLong(collection -> collection.bytes().getOrDefault(id, 0L))
                                .sum())
                        .thenComparing(Comparator.naturalOrder()))
                .orElseThrow();
    }
}
