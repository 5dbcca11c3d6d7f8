package io.ostraka.sharding.mover;

import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Sends the requests of migration and resharding jobs to other shards and to the config servers. Thread-safe. */
@NullMarked
public final class CopyPeers {
    private final CopyJobs jobs;
    private final ClusterClient client;
    private final ConfigLink config;

    public CopyPeers(CopyJobs jobs, ClusterClient client, ConfigLink config) {
        this.jobs = jobs;
        this.client = client;
        this.config = config;
    }

    /** Runs a command on the config server primary. */
    public BsonDocument callConfig(BsonDocument command) {
        return config.call(command, jobs.operation(command.getFirstKey()).deadline());
    }

    /** Returns clients of the shards, at the addresses that the config servers have now. */
    public ShardClients shards() {
        Map<ShardId, String> hosts = new ConcurrentHashMap<>();
        for (BsonValue shard : callConfig(new GetShardsRequest().toBson()).getArray("shards")) {
            ShardRow row = ShardRow.of(shard.asDocument());
            hosts.put(row.id(), row.connectionString());
        }
        return new ShardClients(client, shard -> hosts.getOrDefault(shard, ""));
    }

    ReplicaSetClient replicaSet(List<String> hosts) {
        return new ReplicaSetClient(client, String.join(",", hosts));
    }

    /** Runs a command on one member. */
    RawDocument call(String host, BsonDocument command) {
        return client.run(host, "admin", RawDocument.of(command), jobs.operation(command.getFirstKey()));
    }

    /** Requests a batch, and waits for it while the job runs and the host replies to heartbeats. */
    RawDocument fetch(String host, BsonDocument command, Operation job) {
        jobs.term().operation().checkAlive();
        return client.run(host, "admin", RawDocument.of(command), job.task(command.getFirstKey(), job.deadline()));
    }

    /** Rejects a request that was meant for another shard. */
    void checkAddressee(ShardId meant) {
        config.checkAddressee(meant);
    }
}
