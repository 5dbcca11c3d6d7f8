package io.ostraka.sharding.remote;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Keeps one replica set client per shard, and replaces it when the catalog lists other hosts. Thread-safe. */
@NullMarked
public final class ShardClients implements ShardCaller {

    /** Names the shard in an error that would otherwise look like the calling process's own failover. */
    public static final String UNAVAILABLE_FIELD = "unavailableShard";

    /** Longer than the interval at which a retried call fails. */
    private static final long OUTAGE_MEMORY_MILLIS = 90_000;

    private record Outage(String description, Deadline forgotten) {}

    private final ClusterClient client;
    private final Function<ShardId, String> connectionStrings;
    private final Map<ShardId, ReplicaSetClient> clients = new ConcurrentHashMap<>();
    private final Map<ShardId, Outage> outages = new ConcurrentHashMap<>();

    /** Creates the registry. {@code connectionStrings} throws ShardNotFound for an unknown shard. */
    public ShardClients(ClusterClient client, Function<ShardId, String> connectionStrings) {
        this.client = client;
        this.connectionStrings = connectionStrings;
    }

    @Override
    public BsonDocument call(ShardId shard, BsonDocument command, Deadline deadline) {
        BsonDocument body = command.clone();
        BsonValue named = body.remove("$db");
        String database = named == null ? "admin" : named.asString().getValue();
        Operation operation = Operation.ofProcess(command.getFirstKey(), database, deadline);
        try {
            BsonDocument reply =
                    call(shard, database, RawDocument.of(body), operation).toBson();
            outages.remove(shard);
            return reply;
        } catch (CommandException error) {
            if (error.code().kind() == ErrorCode.Kind.FAILOVER) {
                outages.put(
                        shard,
                        new Outage(
                                "shard '" + shard + "' is unavailable (" + error.getMessage() + ")",
                                Deadline.in(deadline.clock(), OUTAGE_MEMORY_MILLIS)));
                if (!shard.equals(ShardId.CONFIG)) {
                    throw error.with(new BsonDocument(UNAVAILABLE_FIELD, new BsonString(shard.name())));
                }
            }
            throw error;
        }
    }

    @Override
    public Optional<String> recentOutage() {
        return outages.values().stream()
                .filter(outage -> !outage.forgotten().hasPassed())
                .map(Outage::description)
                .findFirst();
    }

    /** Runs a command on a shard's primary as part of an operation. */
    public RawDocument call(ShardId shard, String database, RawDocument command, Operation operation) {
        return client(shard).run(database, command, Map.of(), RetryPolicy.INTERNAL, operation);
    }

    public ReplicaSetClient client(ShardId shard) {
        String seeds = connectionStrings.apply(shard);
        if (seeds.isEmpty()) {
            throw HOST_UNREACHABLE.because("Shard '%s' has no members", shard);
        }
        return clients.compute(
                shard,
                (_, known) -> known != null && known.connectionString().equals(seeds)
                        ? known
                        : new ReplicaSetClient(client, seeds));
    }
}
