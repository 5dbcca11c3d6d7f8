package io.ostraka.server.process;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.recovery.SurvivorCommands;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Rejects the requests of other cluster processes that this member must not serve; see decision 45. */
@NullMarked
final class ClusterFence {
    /** The commands with which the config servers inspect and attach a replica set. */
    private static final Set<String> OPEN = Set.of("ping", "shardingState", "rejoinCluster");

    /** The commands that read a shard's data without a version, and would report a lost shard as an empty one. */
    private static final Set<String> UNVERSIONED_READS =
            Set.of("backupCheckpoint", "backupLease", "dbStats", "listDatabases");

    /** The commands that any member runs for a client, but that a router means for the primary. */
    private static final Set<String> FOR_PRIMARY =
            Set.of("fsync", "killAllSessions", "killAllSessionsByPattern", "killOp", "killSessions");

    private static final Set<String> BETWEEN_MEMBERS = Set.of(
            MemberRequests.JoinSetRequest.NAME,
            MemberRequests.PromiseRequest.NAME,
            MemberRequests.NoopRequest.NAME,
            MemberRequests.HandOverRequest.NAME,
            MemberRequests.ForceRequest.NAME,
            "replSetReconfig",
            SurvivorCommands.DESCRIBE,
            SurvivorCommands.RECOVER,
            MemberRequests.MemberStatusRequest.NAME);

    private final MemberProcess.Kind kind;
    private final ReplicaSet set;
    private final BooleanSupplier hasShardIdentity;
    private final Optional<BindingCheck> binding;

    ClusterFence(
            MemberProcess.Kind kind, ReplicaSet set, BooleanSupplier hasShardIdentity, Optional<BindingCheck> binding) {
        this.kind = kind;
        this.set = set;
        this.hasShardIdentity = hasShardIdentity;
        this.binding = binding;
    }

    List<Command<?>> around(List<Command<?>> commands) {
        return commands.stream()
                .<Command<?>>map(command -> OPEN.contains(command.name()) || BETWEEN_MEMBERS.contains(command.name())
                        ? command
                        : new Fenced<>(command, this))
                .toList();
    }

    Command<?> rejoinCommand(Consumer<Operation> check) {
        return ShardingSpecs.REJOIN_CLUSTER
                .withParser(fields -> fields.bool("force", false))
                .handle((force, operation) -> {
                    if (kind != MemberProcess.Kind.CONFIG && !operation.client().ofCluster()) {
                        throw ErrorCode.ILLEGAL_OPERATION.because(
                                "rejoinCluster runs on the config server primary. For a shard, run sh.addShard() on a router.");
                    }
                    if (kind == MemberProcess.Kind.CONFIG && operation.client().ofCluster()) {
                        throw ErrorCode.ILLEGAL_OPERATION.because(
                                "%s is a config server, not a shard", set.connectionString());
                    }
                    if (!force && !set.identity().isAttached()) {
                        check.accept(operation);
                    }
                    set.identity().rejoin(operation);
                    binding.ifPresent(BindingCheck::accept);
                    return new BsonDocument();
                });
    }

    private void check(String command, Operation operation) {
        checkAddressee(operation);
        if (kind != MemberProcess.Kind.ALONE) {
            set.identity().checkAttached(operation);
            set.history().checkUndisputed();
            if (binding.isPresent()) {
                binding.get().enforce(operation.client().header());
            }
        }
        boolean routed = operation.options().shardVersion().isPresent()
                || operation.options().databaseVersion().isPresent()
                || (kind == MemberProcess.Kind.SHARD && UNVERSIONED_READS.contains(command));
        if (FOR_PRIMARY.contains(command) && set.group().leadership().isEmpty()) {
            throw set.notPrimary();
        }
        if (routed && kind != MemberProcess.Kind.CONFIG && !hasShardIdentity.getAsBoolean()) {
            if (set.group().leadership().isEmpty()) {
                throw set.notPrimary();
            }
            throw ErrorCode.SHARDING_STATE_NOT_INITIALIZED.because(
                    "%s received a request for a shard, but %s. See docs/runbooks/rejoin.md.",
                    set.connectionString(),
                    kind == MemberProcess.Kind.ALONE
                            ? "was started without --shardsvr"
                            : "does not have a shard's data");
        }
    }

    /** Another shard's former address can belong to this member, and both shards' versions can be equal. */
    private void checkAddressee(Operation operation) {
        String meant = operation.client().header().replicaSet();
        if (meant != null && !answersTo(meant)) {
            throw ErrorCode.NOT_PRIMARY_OR_SECONDARY
                    .because(
                            "A request for replica set '%s' reached a member of '%s'. If the replica set has moved, run sh.addShard() with its new addresses.",
                            meant.replace(ClusterProtocol.CONFIG_SET_PREFIX, ""), set.name())
                    .with(new BsonDocument(RetryPolicy.DETACHED_FIELD, BsonBoolean.TRUE));
        }
    }

    private boolean answersTo(String name) {
        return name.equals(set.name())
                || name.equals(ClusterProtocol.CONFIG_SET_PREFIX + set.name())
                || (kind == MemberProcess.Kind.CONFIG && name.startsWith(ClusterProtocol.CONFIG_SET_PREFIX));
    }

    private record Fenced<R>(Command<R> inner, ClusterFence fence) implements CommandDecorator<R> {
        @Override
        public RawDocument run(R request, Operation operation) {
            if (operation.client().ofCluster()) {
                fence.check(operation.command(), operation);
            }
            return inner.run(request, operation);
        }
    }
}
