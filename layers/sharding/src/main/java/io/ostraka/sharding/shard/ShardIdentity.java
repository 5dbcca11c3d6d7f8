package io.ostraka.sharding.shard;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.remote.ReplicaSetProbe;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.Arrays;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.types.ObjectId;

/**
 * Which shard of which cluster a member belongs to.
 *
 * @param shard its name there
 * @param clusterId the cluster
 * @param configConnectionString {@code set/host:port,host:port}
 * @param configVersion the config servers' configuration version when their addresses last changed, or 0
 */
public record ShardIdentity(ShardId shard, ObjectId clusterId, String configConnectionString, int configVersion) {
    public ShardIdentity(ShardId shard, ObjectId clusterId, String configConnectionString) {
        this(shard, clusterId, configConnectionString, 0);
    }

    /** The document's {@code _id} in {@code admin.system.version}. */
    public static final BsonString ID = new BsonString("shardIdentity");

    public BsonDocument toBson() {
        BsonDocument stored = new BsonDocument("_id", ID)
                .append("shardName", new BsonString(shard.name()))
                .append("clusterId", new BsonObjectId(clusterId))
                .append("configsvrConnectionString", new BsonString(configConnectionString));
        return configVersion == 0 ? stored : stored.append("configsvrConfigVersion", new BsonInt32(configVersion));
    }

    public static ShardIdentity of(BsonDocument stored) {
        return new ShardIdentity(
                new ShardId(stored.getString("shardName").getValue()),
                stored.getObjectId("clusterId").getValue(),
                stored.getString("configsvrConnectionString").getValue(),
                stored.getInt32("configsvrConfigVersion", new BsonInt32(0)).getValue());
    }

    /** The config servers' addresses. */
    public List<String> configHosts() {
        return Arrays.asList(configConnectionString
                .substring(configConnectionString.indexOf('/') + 1)
                .split(","));
    }

    /**
     * Returns this identity with the config servers' new addresses.
     *
     * @param reported whether they reported these without an operator; an outdated or copied replica set is then rejected
     */
    public ShardIdentity follow(String connectionString, boolean reported, ReplicaSetProbe probe, Operation operation) {
        String set = connectionString.substring(0, Math.max(0, connectionString.indexOf('/')));
        List<String> hosts = ReplicaSetClient.hostsOf(connectionString);
        int version = probe.anyMember(set, hosts, operation)
                .map(hello -> hello.getInt32("setVersion").getValue())
                .orElse(0);
        if (reported) {
            if (version == 0 || version < configVersion) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Shard '%s' keeps its config servers %s: %s is unreachable or has an older configuration",
                        shard, configConnectionString, connectionString);
            }
            probe.checkAbandoned(set, configHosts(), hosts, operation);
        }
        return new ShardIdentity(shard, clusterId, connectionString, version);
    }
}
