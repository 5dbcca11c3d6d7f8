package io.ostraka.sharding.config.shards;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.remote.ReplicaSetProbe;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Decides whether a shard follows a replica set that claims to be it; see decision 45. */
@NullMarked
record ShardBinding(ConfigServices services, Supplier<ObjectId> clusterId) {
    /** The source of a claim. */
    enum Authority {
        /** The replica set reports its own addresses. */
        REPORT,
        /** An operator has run {@code addShard}. */
        OPERATOR,
        /** An operator accepts a replica set that lacks some or all of the shard's data. */
        FORCE
    }

    /** Returns the shard bound to the replica set of {@code primary}. */
    ShardRow bind(ShardRow shard, String primary, Operation operation) {
        ReplicaSetConfig config = ReplicaSetConfig.of(
                call(primary, "replSetGetConfig", operation.deadline()).getDocument("config"));
        return shard.boundTo(config.setId(), config.version());
    }

    /** Returns the shard at new addresses, or throws IllegalOperation. */
    ShardRow follow(ShardRow known, List<String> hosts, String primary, Authority authority, Operation operation) {
        ShardRow claimed = bind(known.at(hosts), primary, operation);
        boolean otherSet =
                known.replicaSetId().isPresent() && !known.replicaSetId().equals(claimed.replicaSetId());
        if (authority == Authority.REPORT && (otherSet || claimed.configVersion() < known.configVersion())) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Shard '%s' is bound to %s, and %s has %s. To replace the shard, run sh.addShard(); see docs/runbooks/rejoin.md.",
                    known.id(),
                    known.connectionString(),
                    primary,
                    otherSet ? "another replica set ID" : "an older configuration");
        }
        if (authority != Authority.FORCE
                && !call(primary, "shardingState", operation.deadline()).containsKey("clusterId")) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "%s does not have the data of shard '%s'. Start it on that data. If the data is lost, see docs/runbooks/rejoin.md.",
                    primary, known.id());
        }
        probe().checkAbandoned(known.set(), known.hosts(), hosts, operation);
        if (authority == Authority.OPERATOR && claimed.configVersion() < known.configVersion()) {
            RejoinCheck.checkShard(
                    services.catalog(), known.id(), call(primary, "shardingState", operation.deadline()));
        }
        return claimed;
    }

    /** Attaches a detached replica set, after checking that {@code addShard} would accept it under these names. */
    void attach(String host, String set, Optional<String> name, Authority authority, Operation operation) {
        BsonDocument state = call(host, "shardingState", operation.deadline());
        if (state.containsKey("clusterId")) {
            String shard = state.getString("shardName").getValue();
            String actualSet = state.getString("shardHost").getValue().split("/", 2)[0];
            if (!state.getObjectId("clusterId").getValue().equals(clusterId.get())
                    || !name.orElse(actualSet).equals(shard)
                    || !(set.isEmpty() || set.equals(actualSet))) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "%s has the data of shard '%s', replica set '%s', of cluster %s. Add it to that cluster with these names.",
                        host,
                        shard,
                        actualSet,
                        state.getObjectId("clusterId").getValue().toHexString());
            }
            services.catalog().shards().stream()
                    .filter(row -> row.id().name().equals(shard))
                    .forEach(row -> {
                        probe().checkAbandoned(row.set(), row.hosts(), List.of(host), operation);
                        if (authority != Authority.FORCE) {
                            RejoinCheck.checkShard(services.catalog(), row.id(), state);
                        }
                    });
        }
        var _ = call(host, "rejoinCluster", operation.deadline());
    }

    private ReplicaSetProbe probe() {
        return new ReplicaSetProbe((host, deadline) -> call(host, "hello", deadline));
    }

    private BsonDocument call(String host, String command, Deadline deadline) {
        return services.direct().call(host, "admin", new BsonDocument(command, new BsonInt32(1)), deadline);
    }
}
