package io.ostraka.sharding.remote;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps one replica set client per shard, and replaces it when the catalog lists other hosts. Thread-safe. */
@NullMarked
public final class ShardClients implements ShardCaller {

    private final ClusterClient client;
    private final Function<ShardId, List<String>> hosts;
    private final Map<ShardId, ReplicaSetClient> clients = new ConcurrentHashMap<>();

    /** Creates the registry. {@code hosts} throws ShardNotFound for an unknown shard. */
    public ShardClients(ClusterClient client, Function<ShardId, List<String>> hosts) {
        this.client = client;
        this.hosts = hosts;
    }

    @Override
    public BsonDocument call(ShardId shard, BsonDocument command, Deadline deadline) {
        BsonDocument body = command.clone();
        BsonValue named = body.remove("$db");
        String database = named == null ? "admin" : named.asString().getValue();
        Operation operation = Operation.ofProcess(command.getFirstKey(), database, deadline);
        return call(shard, database, RawDocument.of(body), operation).toBson();
    }

    /** Runs a command on a shard's primary as part of an operation. */
    public RawDocument call(ShardId shard, String database, RawDocument command, Operation operation) {
        String seeds = String.join(",", hosts.apply(shard));
        if (seeds.isEmpty()) {
            throw HOST_UNREACHABLE.because("Shard '%s' has no members", shard);
        }
        return clients.compute(
                        shard,
                        (_, known) -> known != null && known.connectionString().equals(seeds)
                                ? known
                                : new ReplicaSetClient(client, seeds))
                .run(database, command, Map.of(), RetryPolicy.INTERNAL, operation);
    }
}
