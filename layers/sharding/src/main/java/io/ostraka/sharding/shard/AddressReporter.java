package io.ostraka.sharding.shard;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.replicaset.ReplicaSet;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the addresses of this shard's members to the config servers, at the start of a term and whenever they change. */
@NullMarked
public final class AddressReporter implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(AddressReporter.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final long TIMEOUT_MILLIS = 10_000;

    private final ConfigLink config;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final ReplicaSet set;
    private String reported = "";

    public AddressReporter(ConfigLink config, Supplier<Optional<ShardIdentity>> identity, ReplicaSet set) {
        this.config = config;
        this.identity = identity;
        this.set = set;
    }

    @Override
    public Trigger run(Operation operation) {
        String current = set.connectionString();
        identity.get().filter(_ -> !current.equals(reported)).ifPresent(shard -> report(shard, current, operation));
        return Trigger.poll(INTERVAL);
    }

    private void report(ShardIdentity shard, String current, Operation operation) {
        BsonDocument command = new BsonDocument("addShard", new BsonString(withOwnAddressFirst(current)))
                .append("name", new BsonString(shard.shard().name()))
                .append("existingOnly", BsonBoolean.TRUE);
        try {
            var _ = config.call(command, operation.deadline().atMost(TIMEOUT_MILLIS));
            reported = current;
        } catch (CommandException e) {
            operation.checkAlive();
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_059,
                    "Cannot send the addresses of shard {shard} to the config servers: {reason}",
                    shard.shard(),
                    e.getMessage());
        }
    }

    /** The config servers contact the hosts in order, and two silent ones would use up the timeout. */
    private String withOwnAddressFirst(String replicaSet) {
        String own = set.configuredAddress();
        int hostsStart = replicaSet.indexOf('/') + 1;
        return replicaSet.substring(0, hostsStart)
                + Stream.of(replicaSet.substring(hostsStart).split(","))
                        .sorted(Comparator.comparing(host -> !host.equals(own)))
                        .collect(Collectors.joining(","));
    }
}
