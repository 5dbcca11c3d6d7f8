package io.ostraka.server.process;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.ClientGate;
import io.ostraka.command.dispatch.Command;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.node.command.support.StateGate;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.PrimaryServices;
import io.ostraka.replicaset.SetIdentity;
import io.ostraka.server.recovery.SurvivorCommands;
import io.ostraka.sharding.ShardServer;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.MemberStore;
import io.ostraka.sharding.config.ConfigServer;
import io.ostraka.sharding.config.shards.RestoreCheck;
import io.ostraka.sharding.shard.DdlFence;
import io.ostraka.sharding.shard.DirectAccessGate;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/**
 * What makes a member a shard or a config server: something that is made anew whenever this member begins or ends to lead, so that
 * none remembers what another leader may have changed. A config server is a shard as well, of which nobody knows until the cluster
 * is told to use it as one.
 */
final class ClusterRole {
    private final CurrentCommands configCommands = new CurrentCommands();
    private final CurrentCommands shardCommands = new CurrentCommands();
    private final List<Command<?>> commands = new ArrayList<>();
    private final Map<String, Supplier<? extends BsonValue>> sections = new LinkedHashMap<>();
    private final AtomicReference<ShardServer> shard = new AtomicReference<>();
    private final AtomicReference<Optional<ConfigServer>> config = new AtomicReference<>(Optional.empty());

    private Consumer<Operation> rejoinCheck = _ -> {};

    private Optional<Supplier<ClusterCatalog>> catalog = Optional.empty();
    private Optional<BindingCheck> binding = Optional.empty();

    private ClientGate gate = ClientGate.OPEN;

    private ClusterRole() {}

    ClientGate gate() {
        return gate;
    }

    /** Empty unless this member was started as a shard. */
    Optional<BindingCheck> binding() {
        return binding;
    }

    void checkRejoin(Operation operation) {
        rejoinCheck.accept(operation);
    }

    /** The part of a member that is in no cluster. */
    static ClusterRole none() {
        return new ClusterRole();
    }

    /** @param config what a config server is made of over a store, for one */
    static ClusterRole of(
            Optional<Function<CatalogStore, ConfigServer.Parts>> config,
            CursorRegistry cursors,
            ShardServer.Parts shard) {
        ClusterRole role = new ClusterRole();
        config.ifPresent(parts -> role.lead(shard.member(), shard.clock(), parts));
        if (config.isEmpty()) {
            role.binding =
                    Optional.of(new BindingCheck(shard, () -> role.shard.get().identity()));
        }
        role.serve(shard);
        role.commands.addAll(new SurvivorCommands(shard.member(), shard.client(), role::shardName, role.catalog).all());
        DirectAccessGate direct =
                new DirectAccessGate(shard.guard(), shard.member().rules(), cursors, shard.clock());
        shard.guard().checkDirectWritesWith(direct);
        role.sections.put(ClusterParameters.DIRECT_SHARD_ACCESS, direct::status);
        role.gate = direct;
        if (config.isEmpty()) {
            shard.member().set().checkRecoveryWith(operation -> role.shard.get().checkOwnership(operation));
        }
        return role;
    }

    private void serve(ShardServer.Parts parts) {
        follow(parts);
        commands.addAll(shardCommands.like(shard.get().commands()));
        SetIdentity identity = parts.member().set().identity();
        PrimaryServices services = parts.member().primaryServices();
        services.add(term -> {
            term.task("cluster-identity")
                    .once(operation -> identity.awaitAttached(new RestoreCheck(parts.client())::confirms, operation));
            return () -> {};
        });
        BooleanSupplier mayAct = () -> parts.member().set().mayServeCluster()
                && binding.map(BindingCheck::passes).orElse(true);
        services.addWhen(mayAct, term -> {
            ShardServer leading = newShardServer(parts, term);
            leading.start();
            shard.set(leading);
            shardCommands.set(leading.commands());
            return () -> {
                leading.close();
                follow(parts);
            };
        });
        sections.put("sharding", () -> shard.get().summary());
        sections.put("shardingStatistics", this::statistics);
        sections.put("twoPhaseCommitCoordinator", () -> shard.get().coordinatorStatistics());
    }

    private ShardServer newShardServer(ShardServer.Parts parts, TaskScope term) {
        ShardServer server = new ShardServer(parts, term);
        binding.ifPresent(check -> server.config().checkFirstContactWith(check::refreshAndEnforce));
        return server;
    }

    private void follow(ShardServer.Parts parts) {
        ShardServer following = newShardServer(parts, noTerm(parts.member()));
        shard.set(following);
        shardCommands.set(following.commands());
    }

    /** Returns a scope that has already ended, for servers on a member that is not primary. */
    private static TaskScope noTerm(Member member) {
        TaskScope scope = member.taskRunner().newScope();
        scope.end(ErrorCode.NOT_WRITABLE_PRIMARY.because("not primary"));
        return scope;
    }

    private static MemberStore store(Member member, Operation lifetime) {
        return new MemberStore(
                member.snapshots(),
                member.collections(),
                member.atomicWrite(),
                member.set().format(),
                member.clock(),
                member.settings().clock(),
                lifetime);
    }

    private void lead(Member member, Clock clock, Function<CatalogStore, ConfigServer.Parts> parts) {
        ConfigServer unstarted = ConfigServer.unstarted(
                parts.apply(store(member, member.internal("catalog", Deadline.never(clock)))), noTerm(member));
        configCommands.setOnSecondary(
                unstarted
                        .secondaryCommands(
                                () -> new BsonTimestamp(member.snapshots().time()))
                        .stream()
                        .<Command<?>>map(command -> StateGate.of(command, member.set()))
                        .toList());
        rejoinCheck = unstarted::checkRejoin;
        catalog = Optional.of(unstarted::freshCatalog);
        member.set().format().checkUpgradeWith(unstarted::checkFormatUpgrade);
        member.rules().checkPlacementWith(unstarted::checkPlacement);
        commands.addAll(configCommands.like(unstarted.commands()));
        sections.put(
                "shardedIndexConsistency",
                () -> config.get().map(ConfigServer::indexConsistency).orElseGet(BsonDocument::new));
        member.primaryServices().addWhen(member.set()::mayServeCluster, term -> {
            MemberStore store = store(member, term.operation());
            store.prepare();
            ConfigServer leading;
            try {
                leading = ConfigServer.start(parts.apply(store), term);
            } catch (StorageFailure e) {
                member.set()
                        .group()
                        .leadership()
                        .ifPresent(leadership -> configCommands.failDuring(
                                leadership, "The config server primary cannot read its metadata: " + e.getMessage()));
                throw e;
            }
            config.set(Optional.of(leading));
            configCommands.set(leading.commands());
            return () -> {
                configCommands.clear();
                config.set(Optional.empty());
                leading.close();
            };
        });
    }

    /** Returns the problem if this primary's shards and config servers belong to different clusters. */
    Optional<String> clusterMismatch() {
        return config.get()
                .flatMap(ConfigServer::whyEmptied)
                .or(() -> shard.get().config().mismatch());
    }

    /** Whether this member is a shard that has been added to a cluster. */
    boolean hasShardIdentity() {
        return shard.get() != null && shard.get().identity().isPresent();
    }

    Optional<String> shardName() {
        return Optional.ofNullable(shard.get())
                .flatMap(ShardServer::identity)
                .map(identity -> identity.shard().name());
    }

    /** Returns the connection string of the config servers, if this member is a shard. */
    Optional<String> configServers() {
        return Optional.ofNullable(shard.get())
                .flatMap(ShardServer::identity)
                .map(ShardIdentity::configConnectionString);
    }

    /** For a table that is made once. */
    List<Command<?>> commands() {
        return commands;
    }

    /** Makes a cluster member's commands reject delayed DDL steps. */
    void fenceDdl(List<Command<?>> all) {
        if (shard.get() != null) {
            all.replaceAll(new DdlFence(() -> shard.get().config())::around);
        }
    }

    /** Sections of {@code serverStatus}. */
    Map<String, Supplier<? extends BsonValue>> sections() {
        return sections;
    }

    private BsonDocument statistics() {
        // A config server that is no shard has nothing to count of one.
        BsonDocument all = config.get().isPresent() && shard.get().identity().isEmpty()
                ? new BsonDocument()
                : shard.get().statistics();
        config.get()
                .ifPresent(leading -> leading.statistics().forEach((name, value) -> {
                    if (all.isDocument(name)) {
                        all.getDocument(name).putAll(value.asDocument()); // a shard that is the config server as well
                    } else {
                        all.append(name, value);
                    }
                }));
        return all;
    }

    /** What runs here for the cluster, for {@code $currentOp}. */
    List<BsonDocument> running() {
        List<BsonDocument> rows = new ArrayList<>();
        Optional.ofNullable(shard.get()).ifPresent(now -> rows.addAll(now.running()));
        config.get().ifPresent(leading -> rows.addAll(leading.running()));
        return rows;
    }
}
