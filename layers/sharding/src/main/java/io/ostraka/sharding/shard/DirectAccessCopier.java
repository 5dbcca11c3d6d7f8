package io.ostraka.sharding.shard;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.command.request.cluster.SyncDirectAccessRequest;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.member.StoredRules;
import io.ostraka.sharding.protocol.MembershipRequests.CheckClusterRequest;
import io.ostraka.sharding.protocol.MembershipRequests.ConfirmRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a shard's replicated copy of the cluster parameter {@code directShardAccess}. The copy of a removed shard is off, although
 * the shard keeps its identity and its cluster checks. Thread-safe.
 */
@NullMarked
public final class DirectAccessCopier implements ConfigLink.ClusterCheckListener {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final ConfigLink config;
    private final StoredRules rules;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final boolean ofConfigServer;

    /** Copies run one at a time, so that an older value cannot replace a newer one. */
    private final SharedCall<String, Boolean> copies = new SharedCall<>();

    /** @param ofConfigServer whether this member stores the original */
    public DirectAccessCopier(
            ConfigLink config, StoredRules rules, Supplier<Optional<ShardIdentity>> identity, boolean ofConfigServer) {
        this.config = config;
        this.rules = rules;
        this.identity = identity;
        this.ofConfigServer = ofConfigServer;
    }

    @Override
    public void replied(CheckClusterRequest request, BsonDocument reply, Operation task) {
        Operation operation = task.task("copyClusterParameter", task.deadline().atMost(Timeouts.PRIMARY.millis()));
        if (rejects(reply, operation) != stored()) {
            copy(operation);
        }
    }

    /** Implements {@link SyncDirectAccessRequest}. A primary copies the value, and a secondary waits for it. */
    public Command<?> command(BooleanSupplier isPrimary) {
        return CommandSpec.internal(
                        SyncDirectAccessRequest.NAME, CommandRequirements.Kind.CONTROL, SyncDirectAccessRequest::parse)
                .handle((_, request) -> {
                    Operation operation = request.task(
                            request.command(), request.deadline().atMost(SyncDirectAccessRequest.TIMEOUT_MILLIS));
                    if (isPrimary.getAsBoolean() && !ofConfigServer) {
                        copy(operation);
                    } else {
                        boolean wanted = current(operation);
                        while (stored() != wanted) {
                            operation.sleep(POLL_INTERVAL);
                            operation.checkAlive();
                        }
                    }
                    return new BsonDocument();
                });
    }

    private void copy(Operation caller) {
        var _ = copies.run(ClusterParameters.DIRECT_SHARD_ACCESS, caller, operation -> {
            boolean wanted = current(operation);
            if (stored() != wanted) {
                rules.copyParameter(
                        new BsonDocument(
                                ClusterParameters.DIRECT_SHARD_ACCESS, ClusterParameters.directShardAccess(wanted)),
                        operation);
            }
            return wanted;
        });
    }

    private boolean stored() {
        return rules.read().parameters().rejectsDirectAccess();
    }

    /** Confirms the config server primary first, because a former one can report an earlier value. */
    private boolean current(Operation operation) {
        var _ = config.call(new ConfirmRequest().toBson(), operation.deadline());
        CheckClusterRequest request =
                new CheckClusterRequest(identity.get().orElseThrow().clusterId());
        return rejects(config.call(request.toBson(), operation.deadline()), operation);
    }

    private boolean rejects(BsonDocument checkReply, Operation operation) {
        if (!ClusterParameters.directShardAccess(true).equals(checkReply.get(ClusterParameters.DIRECT_SHARD_ACCESS))) {
            return false;
        }
        GetShardsRequest self = new GetShardsRequest(identity.get().map(ShardIdentity::shard));
        return !config.call(self.toBson(), operation.deadline())
                .getArray("shards")
                .isEmpty();
    }
}
