package io.ostraka.router.watch;

import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.StreamPlacement;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.EventTargeter;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Asks the config servers which shards one stream must read. */
@NullMarked
final class StreamRouting {
    private final ClusterServices services;
    private final EventCondition condition;
    private final boolean enabled;
    private final Optional<Namespace> collection;

    StreamRouting(
            ClusterServices services, ChangeStreamRequest request, EventCondition condition, Operation operation) {
        this.services = services;
        this.condition = condition;
        DataFormat needed = DataFormat.ROUTED_CHANGE_STREAMS;
        enabled = needed.isAllowedIn(services.shards().dataFormat(needed, operation));
        // A shard that owns nothing can write the expanded event of a DDL operation.
        collection = request.collection()
                .filter(_ -> enabled && !request.expanded())
                .map(name -> new Namespace(request.database().orElseThrow(), name));
    }

    /** Whether the cluster's data format allows the messages of routed streams. */
    boolean isEnabled() {
        return enabled;
    }

    /** Returns the stream's collection, or empty if the stream always reads all shards. */
    Optional<Namespace> collection() {
        return collection;
    }

    /** Returns the stream's current target, or empty if it must read all shards for now. */
    Optional<StreamTarget> target(Operation operation) {
        return collection.flatMap(namespace -> placement(namespace, operation)
                .filter(placement -> !placement.inDdl())
                .flatMap(placement -> target(namespace, placement, operation)));
    }

    private Optional<StreamPlacement> placement(Namespace namespace, Operation operation) {
        BsonDocument request = new BsonDocument(StreamPlacement.COMMAND, new BsonString(namespace.toString()));
        try {
            return Optional.of(StreamPlacement.parse(services.shards().requestPlacement(request, operation)));
        } catch (CommandException error) {
            if (error.code() == ErrorCode.SNAPSHOT_TOO_OLD) {
                return Optional.empty();
            }
            throw error;
        }
    }

    private Optional<StreamTarget> target(Namespace namespace, StreamPlacement placement, Operation operation) {
        if (placement.version().isEmpty()) {
            Set<ShardId> primary = placement.primary().map(Set::of).orElse(Set.of());
            return Optional.of(new StreamTarget(placement.time(), primary, Optional.empty()));
        }
        PlacementVersion version = placement.version().get();
        return ifAt(version, services.cache().get(namespace, operation))
                .or(() -> ifAt(version, services.cache().latest(namespace, operation)))
                .map(routing -> new StreamTarget(
                        placement.time(), EventTargeter.shards(routing, condition), Optional.of(version.generation())));
    }

    private static Optional<Routing> ifAt(PlacementVersion version, Routing routing) {
        return routing.table()
                .filter(table -> table.highest().agreesWith(version))
                .map(_ -> routing);
    }

    /** Returns the current shards without those that were added after a time. It also reloads their addresses. */
    Set<ShardId> shardsAt(long time, Operation operation) {
        return shardsAt(time, new GetShardsRequest(), operation);
    }

    /** Returns the current shards, oldest first. Throws ShardNotFound if there is none. */
    List<PlacementEvent.ShardAdded> shardsByAge(Operation operation) {
        List<PlacementEvent.ShardAdded> shards =
                services
                        .shards()
                        .requestPlacement(new GetShardsRequest().toBson(), operation)
                        .getArray("shards")
                        .stream()
                        .map(BsonValue::asDocument)
                        .map(row -> new PlacementEvent.ShardAdded(
                                new ShardId(row.getString("_id").getValue()), PlacementEvent.topologyTime(row)))
                        .sorted(Comparator.comparing(PlacementEvent.ShardAdded::topologyTime, Long::compareUnsigned))
                        .toList();
        if (shards.isEmpty()) {
            throw ErrorCode.SHARD_NOT_FOUND.because(
                    "Cannot resume a change stream: the cluster has no shard. Add the replica set with sh.addShard() first.");
        }
        return shards;
    }

    /** Whether a shard still exists, and was not added after a time. */
    boolean existedAt(ShardId shard, long time, Operation operation) {
        boolean filters =
                DataFormat.PAGED_ROUTING.isAllowedIn(services.shards().dataFormat(DataFormat.PAGED_ROUTING, operation));
        return shardsAt(time, new GetShardsRequest(Optional.of(shard).filter(_ -> filters)), operation)
                .contains(shard);
    }

    private Set<ShardId> shardsAt(long time, GetShardsRequest request, Operation operation) {
        BsonDocument reply = services.shards().requestPlacement(request.toBson(), operation);
        Set<ShardId> shards = new TreeSet<>();
        for (BsonValue shard : reply.getArray("shards")) {
            if (Long.compareUnsigned(PlacementEvent.topologyTime(shard.asDocument()), time) <= 0) {
                shards.add(new ShardId(shard.asDocument().getString("_id").getValue()));
            }
        }
        return shards;
    }
}
