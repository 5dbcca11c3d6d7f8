package io.ostraka.sharding.transaction;

import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Lets a shard run commands on other shards. Their addresses come from the config servers. Thread-safe. */
@NullMarked
final class ShardDirectory {
    private final ClusterClient client;
    private final ConfigLink config;
    private final AtomicBoolean suspect = new AtomicBoolean();
    private final Map<ShardId, ReplicaSetClient> clients = new ConcurrentHashMap<>();

    ShardDirectory(ClusterClient client, ConfigLink config) {
        this.client = client;
        this.config = config;
    }

    /** Runs an idempotent command on a shard's primary. */
    RawDocument run(ShardId shard, RawDocument command, Operation operation) {
        if (!clients.containsKey(shard)) {
            refresh(operation);
        }
        ReplicaSetClient target = clients.get(shard);
        if (target == null) {
            throw ErrorCode.SHARD_NOT_FOUND.because("Shard %s not found", shard);
        }
        try {
            return target.run("admin", command, Map.of(), RetryPolicy.IDEMPOTENT, operation);
        } catch (CommandException error) {
            // A former address can be silent or belong to any other server, so any error can mean a move.
            suspect.set(true);
            throw error;
        }
    }

    /** Omits removed shards. They hold no prepared transaction, because one would have blocked their draining. */
    List<ShardId> existing(List<ShardId> shards, Operation operation) {
        return clients.keySet().containsAll(shards)
                ? shards
                : shards.stream().filter(refresh(operation)::contains).toList();
    }

    /** Reloads the addresses if a command has failed. */
    void refreshAfterFailure(Operation operation) {
        if (suspect.getAndSet(false)) {
            refresh(operation);
        }
    }

    private Set<ShardId> refresh(Operation operation) {
        Set<ShardId> listed = new HashSet<>();
        for (BsonValue entry :
                config.ask(new GetShardsRequest().toBson(), operation).getArray("shards")) {
            ShardId shard = new ShardId(entry.asDocument().getString("_id").getValue());
            String hosts = entry.asDocument().getString("host").getValue();
            listed.add(shard);
            clients.compute(
                    shard,
                    (_, known) -> known != null && known.connectionString().equals(hosts)
                            ? known
                            : new ReplicaSetClient(client, hosts));
        }
        clients.keySet().retainAll(listed);
        return listed;
    }

    /** Runs a command on several shards in parallel. Throws the first error after all have ended. */
    List<RawDocument> runOnAll(List<ShardId> shards, RawDocument command, Operation operation) {
        List<CompletableFuture<RawDocument>> replies = new ArrayList<>();
        for (ShardId shard : shards) {
            Executor executor = shard.equals(shards.getLast())
                    ? Runnable::run
                    : Thread.ofVirtual().name("two-phase-commit")::start;
            replies.add(CompletableFuture.supplyAsync(() -> run(shard, command, operation), executor));
        }
        var _ = operation.await(CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new)));
        return replies.stream().map(CompletableFuture::join).toList();
    }
}
