package io.ostraka.sharding.config;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.MembershipRequests.JoinRequest;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the config servers' addresses to every shard, at the start of a term and whenever they change. */
@NullMarked
final class ConfigAddressPublisher implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigAddressPublisher.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final long TIMEOUT_MILLIS = 10_000;

    private final ConfigServices services;
    private final ObjectId clusterId;
    private final Supplier<String> connectionString;
    private String published = "";

    ConfigAddressPublisher(ConfigServices services, ObjectId clusterId, Supplier<String> connectionString) {
        this.services = services;
        this.clusterId = clusterId;
        this.connectionString = connectionString;
    }

    @Override
    public Trigger run(Operation operation) {
        String current = connectionString.get();
        if (!current.equals(published) && publish(current, operation)) {
            published = current;
        }
        return Trigger.poll(INTERVAL);
    }

    private boolean publish(String current, Operation operation) {
        boolean all = true;
        for (ShardRow shard : services.catalog().shards()) {
            if (shard.id().equals(ShardId.CONFIG)) {
                updateConfigShard(ReplicaSetClient.hostsOf(current), operation);
            }
            BsonDocument join = new JoinRequest(shard.id(), Optional.empty(), clusterId, current).toBson();
            try {
                var _ = services.shards().call(shard.id(), join, Deadline.in(services.clock(), TIMEOUT_MILLIS));
            } catch (CommandException e) {
                operation.checkAlive();
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_044,
                        "Cannot send the config server addresses to shard {shard}: {reason}",
                        shard.id(),
                        e.getMessage());
                all = false;
            }
        }
        return all;
    }

    private void updateConfigShard(List<String> hosts, Operation operation) {
        var _ = services.withShardsLocked(operation, () -> {
            services.catalog().shards().stream()
                    .filter(shard ->
                            shard.id().equals(ShardId.CONFIG) && !shard.hosts().equals(hosts))
                    .forEach(shard -> services.store()
                            .commit(List.of(new CatalogStore.Change.Put(
                                    ClusterCatalog.SHARDS, shard.at(hosts).document()))));
            return true;
        });
    }
}
