package io.ostraka.sharding.config;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.request.cluster.RoutingRequests.GetDatabaseRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.protocol.MembershipRequests.ConfirmRequest;
import io.ostraka.sharding.protocol.MembershipRequests.IsChangingRequest;
import io.ostraka.sharding.protocol.MigrationRequests.CommitMoveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveDecisionRequest;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardingIsOpenRequest;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonObjectId;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the cluster ID to the replies that shards act on. Config servers that were emptied and initiated again report every
 * migration as aborted, so a shard that trusted them would delete documents that it owns.
 */
@NullMarked
record ClusterIdReporter<R>(Command<R> inner, Supplier<ObjectId> clusterId) implements CommandDecorator<R> {
    private static final Set<String> COMMANDS = Set.of(
            ConfirmRequest.NAME,
            IsChangingRequest.NAME,
            CommitMoveRequest.NAME,
            SettleMoveRequest.NAME,
            MoveDecisionRequest.NAME,
            ReshardingIsOpenRequest.NAME,
            GetRoutingRequest.NAME,
            GetDatabaseRequest.NAME,
            GetShardsRequest.NAME);

    static List<Command<?>> around(List<Command<?>> commands, Supplier<ObjectId> clusterId) {
        return commands.stream()
                .<Command<?>>map(command ->
                        COMMANDS.contains(command.name()) ? new ClusterIdReporter<>(command, clusterId) : command)
                .toList();
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        RawDocument reply = inner.run(request, operation);
        return new RawBuilder(reply.size() + 32)
                .elements(reply)
                .put("clusterId", new BsonObjectId(clusterId.get()))
                .build();
    }
}
