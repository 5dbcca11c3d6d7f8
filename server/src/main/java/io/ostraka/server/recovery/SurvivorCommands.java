package io.ostraka.server.recovery;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.PlannedRecovery;
import io.ostraka.replicaset.RecoveryRecord.Inspection;
import io.ostraka.replicaset.RecoveryRecord.Mismatch;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.shards.RejoinCheck;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.protocol.MembershipRequests.CheckOwnershipRequest;
import io.ostraka.sharding.shard.ShardStateCommands;
import io.ostraka.sharding.state.StoredRows;
import io.ostraka.storage.StorageFailure;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The internal commands with which a member of a cluster takes part in {@code recoverCluster}. */
@NullMarked
public final class SurvivorCommands {
    public static final String DESCRIBE = "_ostrakaSurvivor";
    public static final String RECOVER = "_ostrakaRecover";

    private static final Logger LOG = LoggerFactory.getLogger("REPL");
    private static final long COMPARISON_TIMEOUT_MILLIS = 3_000;

    /** The reply to {@link #DESCRIBE}. Only a config server lists hosts and shards. */
    public record Description(MemberCopy copy, boolean config, List<HostRow> hosts, List<Shard> shards) {}

    /** A document of {@code config.shards}. */
    public record Shard(String name, String set, List<String> members) {}

    /**
     * The request of {@link #RECOVER}.
     *
     * @param configPrimary for a shard, the member with which it compares its ranges; null if there is none
     * @param shardStates for the config servers, the reply of each shard's primary to {@code shardingState}
     */
    public record Request(
            String group,
            List<String> survivors,
            List<String> lost,
            boolean mayLoseWrites,
            @Nullable String configPrimary,
            BsonDocument shardStates) {}

    private final Member member;
    private final ClusterClient client;
    private final Supplier<Optional<String>> shardName;
    private final Optional<Supplier<ClusterCatalog>> catalog;

    /** Only a config server has a {@code catalog}. */
    public SurvivorCommands(
            Member member,
            ClusterClient client,
            Supplier<Optional<String>> shardName,
            Optional<Supplier<ClusterCatalog>> catalog) {
        this.member = member;
        this.client = client;
        this.shardName = shardName;
        this.catalog = catalog;
    }

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(DESCRIBE, CommandRequirements.Kind.CONTROL, Fields::own)
                        .handle((_, _) -> Records.encode(describe())),
                CommandSpec.internal(
                                RECOVER,
                                CommandRequirements.Kind.CONTROL,
                                fields -> Records.decode(
                                        Request.class,
                                        fields.requiredOwnDocument().toBson()))
                        .handle(this::recover),
                RecentCommits.command(member.snapshots()));
    }

    private Description describe() {
        List<HostRow> hosts = new ArrayList<>();
        List<Shard> shards = new ArrayList<>();
        if (catalog.isPresent()) {
            try (Snapshot snapshot = member.snapshot()) {
                for (BsonDocument stored : StoredRows.all(snapshot, new Namespace("config", HostRow.COLLECTION))) {
                    hosts.add(Records.decode(HostRow.class, stored));
                }
                for (BsonDocument stored : StoredRows.all(snapshot, new Namespace("config", ClusterCatalog.SHARDS))) {
                    ShardRow shard = ShardRow.of(stored);
                    shards.add(new Shard(shard.id().name(), shard.set(), shard.hosts()));
                }
            }
        }
        return new Description(MemberCopy.of(member.set()), catalog.isPresent(), hosts, shards);
    }

    private BsonDocument recover(Request request, Operation operation) {
        new PlannedRecovery(
                        request.group(),
                        request.survivors(),
                        request.lost(),
                        request.mayLoseWrites(),
                        () -> inspect(request))
                .run(member.set(), operation);
        return new BsonDocument();
    }

    private Inspection inspect(Request request) {
        long oldestPrepare = 0;
        List<String> compared = new ArrayList<>();
        List<Mismatch> mismatches = new ArrayList<>();
        try (Snapshot snapshot = member.snapshot()) {
            oldestPrepare = snapshot.prepared().stream()
                    .mapToLong(PreparedTransaction::time)
                    .min()
                    .orElse(0);
            String shard = shardName.get().orElse(null);
            if (catalog.isPresent()) {
                ClusterCatalog stored = catalog.get().get();
                request.shardStates().forEach((name, state) -> {
                    for (String namespace : RejoinCheck.mismatches(stored, new ShardId(name), state.asDocument())) {
                        mismatches.add(new Mismatch(name, namespace));
                    }
                    compared.add(name);
                });
            } else if (shard != null && request.configPrimary() != null) {
                for (String namespace : askConfigPrimary(request.configPrimary(), shard, snapshot)) {
                    mismatches.add(new Mismatch(shard, namespace));
                }
                compared.add(shard);
            }
        } catch (CommandException | StorageFailure e) {
            // The recovery cannot stop halfway. Its report names the shards that were not compared.
            LogEvent.log(
                    LOG.atWarn(),
                    20_014_101,
                    "Cannot compare the ranges of shards with the catalog: {reason}",
                    e.getMessage());
        }
        return new Inspection(oldestPrepare, compared, mismatches);
    }

    private List<String> askConfigPrimary(String primary, String shard, Snapshot snapshot) {
        BsonDocument request =
                new CheckOwnershipRequest(new ShardId(shard), ShardStateCommands.ownedRanges(snapshot)).toBson();
        try {
            var _ = client.run(
                    primary,
                    "admin",
                    RawDocument.of(request),
                    member.internal(RECOVER, Deadline.in(member.settings().clock(), COMPARISON_TIMEOUT_MILLIS)));
            return List.of();
        } catch (CommandException e) {
            if (e.extra().get(RejoinCheck.NAMESPACES) instanceof BsonArray namespaces) {
                return namespaces.stream()
                        .map(name -> name.asString().getValue())
                        .toList();
            }
            throw e;
        }
    }
}
