package io.ostraka.sharding.config.shards;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.replicaset.PendingRestore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.wire.client.ClusterClient;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Confirms a {@link PendingRestore}: first on the config server, which then lets the shards confirm theirs. */
@NullMarked
public record RestoreCheck(ClusterClient client) {
    private static final long REQUEST_TIMEOUT_MILLIS = 5_000;
    private static final Namespace SHARDS = new Namespace("config", ClusterCatalog.SHARDS);

    public boolean confirms(PendingRestore restore, Operation operation) {
        return restore.shard().equals(ShardId.CONFIG.name())
                ? shardsWereRestored(restore, operation)
                : configWasRestored(restore, operation) && isUnbound(restore, operation);
    }

    /** Shards at new addresses may be absent, because an operator may start only those that hold a lost collection. */
    private boolean shardsWereRestored(PendingRestore restore, Operation operation) {
        BsonDocument request = new MemberRequests.MemberStatusRequest(Optional.empty()).toBson();
        boolean found = false;
        for (String host : restore.peers()) {
            Optional<BsonDocument> status = call(host, "admin", request, operation);
            boolean acceptable = status.map(reply -> restore.time().equals(reply.get(PendingRestore.STATUS_FIELD)))
                    .orElse(!restore.reused().contains(host));
            if (!acceptable) {
                return false;
            }
            found |= status.isPresent();
        }
        return found;
    }

    private boolean configWasRestored(PendingRestore restore, Operation operation) {
        return findOnConfig(restore, Catalog.SET_CONFIG, PendingRestore.timeDocument(restore.time()), operation)
                .isPresent();
    }

    /** A restore unbinds every shard, and a shard that has run since is bound again. */
    private boolean isUnbound(PendingRestore restore, Operation operation) {
        return findOnConfig(restore, SHARDS, new BsonDocument("_id", new BsonString(restore.shard())), operation)
                .filter(row -> ShardRow.of(row).replicaSetId().isEmpty())
                .isPresent();
    }

    private Optional<BsonDocument> findOnConfig(
            PendingRestore restore, Namespace namespace, BsonDocument filter, Operation operation) {
        BsonDocument request = new BsonDocument("find", new BsonString(namespace.collection()))
                .append("filter", filter)
                .append("$readPreference", new BsonDocument("mode", new BsonString("primaryPreferred")));
        return call(restore.peers().getFirst(), namespace.database(), request, operation)
                .flatMap(reply -> reply.getDocument("cursor").getArray("firstBatch").stream()
                        .findFirst())
                .map(BsonValue::asDocument);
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
