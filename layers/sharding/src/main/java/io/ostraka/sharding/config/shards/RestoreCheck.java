package io.ostraka.sharding.config.shards;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.set.MemberRequests;
import io.ostraka.node.set.PendingRestore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.wire.client.ClusterClient;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Confirms a {@link PendingRestore}: first on the config server, which then lets the shards confirm theirs. */
@NullMarked
public record RestoreCheck(ClusterClient client) {
    private static final long REQUEST_TIMEOUT_MILLIS = 5_000;

    public boolean confirms(PendingRestore restore, Operation operation) {
        return restore.shard().equals(ShardId.CONFIG.name())
                ? shardsWereRestored(restore, operation)
                : isUnbound(restore, operation);
    }

    /** One shard is enough, because an operator may start only those that hold a lost collection. */
    private boolean shardsWereRestored(PendingRestore restore, Operation operation) {
        BsonDocument request = new MemberRequests.MemberStatusRequest(Optional.empty()).toBson();
        List<BsonDocument> replies = restore.peers().stream()
                .flatMap(host -> call(host, "admin", request, operation).stream())
                .toList();
        return !replies.isEmpty()
                && replies.stream().allMatch(status -> restore.time().equals(status.get(PendingRestore.STATUS_FIELD)));
    }

    /** A restore unbinds every shard, and a shard that has run since is bound again. */
    private boolean isUnbound(PendingRestore restore, Operation operation) {
        BsonDocument request = new BsonDocument("find", new BsonString(ClusterCatalog.SHARDS))
                .append("filter", new BsonDocument("_id", new BsonString(restore.shard())))
                .append("$readPreference", new BsonDocument("mode", new BsonString("primaryPreferred")));
        return call(restore.peers().getFirst(), "config", request, operation).stream()
                .flatMap(reply -> reply.getDocument("cursor").getArray("firstBatch").stream())
                .anyMatch(row -> ShardRow.of(row.asDocument()).replicaSetId().isEmpty());
    }

    private Optional<BsonDocument> call(String host, String database, BsonDocument request, Operation operation) {
        try {
            Operation bounded =
                    operation.task(request.getFirstKey(), operation.deadline().atMost(REQUEST_TIMEOUT_MILLIS));
            return Optional.of(
                    client.run(host, database, RawDocument.of(request), bounded).toBson());
        } catch (CommandException unavailable) {
            operation.checkAlive();
            return Optional.empty();
        }
    }
}
