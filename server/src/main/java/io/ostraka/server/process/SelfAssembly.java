package io.ostraka.server.process;

import io.ostraka.command.admin.Health;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initiates a member's replica set, creates its first user and registers it as a shard, in the background. Each step is
 * idempotent, and is retried until it succeeds; see decision 82.
 */
@NullMarked
public final class SelfAssembly implements AutoCloseable {
    /** The steps to take. An empty value omits its step. */
    public record Settings(
            List<String> peers, Optional<String> configServers, List<String> zones, Optional<String> rootPassword) {}

    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
    private static final long ATTEMPT_TIMEOUT_MILLIS = 60_000;

    /** Shutdown waits for a local command, because it has an operation of its own. */
    private static final long LOCAL_TIMEOUT_MILLIS = 5_000;

    private final MemberProcess process;
    private final ReplicaSet set;
    private final Settings settings;
    private final LocalConnection local;
    private final Task task;

    private SelfAssembly(MemberProcess process, Settings settings) {
        this.process = process;
        this.settings = settings;
        set = process.member().set();
        local = new LocalConnection(process.monitored().dispatcher(), Client.INTERNAL);
        task = process.member().taskRunner().newScope().task("self-assembly");
    }

    /** Starts the steps. Throws {@link StartRefused} if the settings contradict the member's data. */
    public static SelfAssembly start(MemberProcess process, Settings settings) {
        SelfAssembly assembly = new SelfAssembly(process, settings);
        settings.configServers().ifPresent(assembly::checkSameCluster);
        if (!settings.peers().isEmpty()
                && process.settings().kind() == MemberProcess.Kind.ALONE
                && MemberHealth.hasShardData(process.member())) {
            throw new StartRefused(MemberHealth.NOT_A_SHARD + " Start it with --shardsvr, or without --peers.");
        }
        assembly.task.once(_ -> assembly.run());
        return assembly;
    }

    private void checkSameCluster(String configServers) {
        if (process.monitored().inspect(new Document("shardingState", 1)).get("configServer")
                        instanceof BsonString stored
                && !stored.getValue().startsWith(configServers.substring(0, configServers.indexOf('/') + 1))) {
            throw new StartRefused("--registerWith names " + configServers + ", but this shard belongs to "
                    + stored.getValue() + ". Correct --registerWith or --dbpath.");
        }
    }

    private void run() {
        if (!settings.peers().isEmpty()) {
            retry("initiate the replica set", this::initiate);
        }
        settings.rootPassword().ifPresent(password -> retry("create the user root", _ -> createRoot(password)));
        settings.configServers()
                .map(servers -> new ReplicaSetClient(process.client(), servers))
                .ifPresent(config -> retry("register the shard", attempt -> register(config, attempt)));
    }

    private void retry(String action, Predicate<Operation> step) {
        Operation lifetime = task.operation();
        String reported = "";
        while (true) {
            try {
                if (step.test(lifetime.task(action, lifetime.deadline().atMost(ATTEMPT_TIMEOUT_MILLIS)))) {
                    return;
                }
            } catch (CommandException e) {
                lifetime.checkAlive();
                String reason = String.valueOf(e.getMessage());
                if (!reason.equals(reported)) {
                    LogEvent.log(LOG.atWarn(), 20_008_201, "Cannot {action} yet: {reason}", action, reason);
                }
                reported = reason;
            }
            lifetime.sleep(RETRY_INTERVAL);
        }
    }

    private boolean initiate(Operation attempt) {
        List<String> peers = settings.peers();
        Optional<ReplicaSetConfig> config = set.config();
        if (config.isPresent()) {
            List<String> hosts = config.get().members().stream()
                    .map(ReplicaSetConfig.Member::host)
                    .toList();
            if (!Set.copyOf(hosts).equals(Set.copyOf(peers))) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_008_202,
                        "--peers differs from the replica set's members, {hosts}. Update it, or run rs.reconfig().",
                        hosts);
            }
            return true;
        }
        String self = peers.stream()
                .filter(peer -> isSelf(peer, attempt))
                .findFirst()
                .orElseThrow(() -> ErrorCode.NODE_NOT_FOUND.because("No address in --peers leads to this member"));
        if (self.equals(Collections.min(peers))) {
            List<ReplicaSetConfig.Member> members = IntStream.range(0, peers.size())
                    .mapToObj(id -> new ReplicaSetConfig.Member(id, peers.get(id), 1, true, false, new BsonDocument()))
                    .toList();
            // This fails unless every peer reports that it is empty.
            set.changes()
                    .initiate(
                            Optional.of(new ReplicaSetConfig(set.name(), 1, 0, members, new BsonDocument())), attempt);
            return true;
        }
        return false;
    }

    private boolean isSelf(String peer, Operation attempt) {
        RawDocument request = RawDocument.of(new MemberRequests.MemberStatusRequest(Optional.empty()).toBson());
        return new BsonString(process.member().stamp().memberId().toString())
                .equals(process.client().run(peer, "admin", request, attempt).get("id"));
    }

    private boolean createRoot(String password) {
        if (!isAttachedPrimary()) {
            return false;
        }
        if (exists("system.users", new Document())) {
            return true;
        }
        // The schema document is committed with the first user or role, and outlives it.
        if (exists("system.version", new Document("_id", "authSchema"))) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_008_206,
                    "--rootPasswordFile does not create root, because {replicaSet} has had users or roles before",
                    set.name());
        } else {
            var _ = local.run(
                    "admin",
                    new Document("createUser", "root")
                            .append("pwd", password)
                            .append("roles", List.of("root"))
                            .append("maxTimeMS", LOCAL_TIMEOUT_MILLIS));
            LogEvent.log(LOG.atInfo(), 20_008_203, "Created the user root on {replicaSet}", set.name());
        }
        return true;
    }

    private boolean exists(String collection, Document filter) {
        Document count = new Document("count", collection).append("query", filter);
        return local.run("admin", count).getNumber("n").longValue() > 0;
    }

    private boolean register(ReplicaSetClient config, Operation attempt) {
        if (!isAttachedPrimary()) {
            return false;
        }
        Document command = new Document("addShard", set.connectionString())
                .append("existingOnly", true)
                .append("registerInZones", settings.zones());
        try {
            var _ = config.run("admin", RawDocument.of(command.toBsonDocument()), Map.of(), true, attempt);
            LogEvent.log(LOG.atInfo(), 20_008_204, "Replica set {replicaSet} is registered as a shard", set.name());
        } catch (CommandException e) {
            if (e.code() != ErrorCode.ILLEGAL_OPERATION) {
                throw e;
            }
            LogEvent.log(LOG.atWarn(), 20_008_205, "The config servers rejected this shard: {reason}", e.getMessage());
            Health.Problem rejected = Health.Problem.warning(
                    "rejectedShard", "The config servers rejected this shard: " + e.getMessage());
            process.monitored()
                    .health()
                    .add(() -> Optional.of(rejected).filter(_ -> !MemberHealth.hasShardData(process.member())));
        }
        return true;
    }

    private boolean isAttachedPrimary() {
        return process.member().isLeader()
                && set.config().isPresent()
                && set.identity().isAttached();
    }

    @Override
    public void close() {
        task.stop();
    }
}
