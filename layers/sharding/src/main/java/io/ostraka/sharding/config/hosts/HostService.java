package io.ostraka.sharding.config.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.hosts.HostAdmission;
import io.ostraka.sharding.hosts.HostListing;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostPlanner;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.sharding.hosts.HostRow.State;
import io.ostraka.sharding.hosts.HostsState;
import io.ostraka.sharding.hosts.LocalityLoss;
import io.ostraka.sharding.hosts.ManagedSet;
import io.ostraka.wire.transport.HostAddresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admits hosts, answers their reports, runs the planner, and implements {@code listHosts} and {@code removeHost}. */
@NullMarked
public final class HostService {
    private static final Logger LOG = LoggerFactory.getLogger("SHARDING");
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(100);
    private static final long CALL_TIMEOUT_MILLIS = 3_000;
    private static final long ADD_SHARD_TIMEOUT_MILLIS = 30_000;

    private record Removal(String host, boolean cancel) {}

    private final ConfigServices services;
    private final Supplier<String> connectionString;
    private final Supplier<ObjectId> catalogId;
    private final String address;
    private final boolean onHost;
    private final HostRegistry registry;
    private final Map<String, String> rejections = new ConcurrentHashMap<>();
    private final Set<String> adding = ConcurrentHashMap.newKeySet();

    /** The state of the planner's last round, so that {@code serverStatus} need not read the catalog. */
    private volatile @Nullable HostsState planned;

    /** {@code cluster} is the ID that this config server's own host has stored. A {@code mongod} has none, and places nothing. */
    public HostService(
            ConfigServices services,
            Optional<String> cluster,
            String address,
            Supplier<ObjectId> catalogId,
            Supplier<String> connectionString) {
        this.catalogId = catalogId;
        this.services = services;
        this.address = address;
        this.connectionString = connectionString;
        onHost = cluster.isPresent();
        registry = new HostRegistry(services, cluster.orElse(""));
    }

    /** Reads the stored state. Call it before {@link #start} and before serving the commands. */
    public void load() {
        registry.load();
    }

    public void start(TaskScope term) {
        if (onHost) {
            term.task("host-planner").interruptible().start(Trigger.NOW, operation -> {
                if (registry.hasHeardEnough()) {
                    registry.change(operation, this::plan);
                }
                List<ManagedSet> sets = registry.recentState().sets();
                sets.stream()
                        .filter(set -> set.state() == ManagedSet.State.READY && adding.add(set.name()))
                        .forEach(set -> term.task("add-shard").interruptible().once(step -> addShard(set, step)));
                boolean busy = sets.isEmpty()
                        || sets.stream()
                                .anyMatch(set ->
                                        set.isLive() && (set.step() != null || set.state() != ManagedSet.State.ACTIVE));
                return Trigger.poll(busy && sets.size() < 20 ? BUSY_INTERVAL : INTERVAL);
            });
        }
    }

    private List<CatalogStore.Change> plan(HostsState state) {
        planned = state;
        List<CatalogStore.Change> changes = new ArrayList<>();
        for (ManagedSet set : HostPlanner.plan(state, registry.formerNames())) {
            changes.add(new CatalogStore.Change.Put(ManagedSet.COLLECTION, Records.encode(set)));
            ManagedSet.Step step = set.step();
            if (step != null
                    && state.sets().stream()
                            .noneMatch(old -> old.name().equals(set.name()) && old.steps() == set.steps())) {
                BsonDocument details = Records.encode(step).append("replicaSet", new BsonString(set.name()));
                LogEvent.log(LOG.atInfo(), 20_012_501, "Changing the members of a replica set: {step}", details);
                changes.add(services.changelog().change("moveMember", "", details));
            }
        }
        for (HostsState.Host host : state.hosts()) {
            // Only an unchanged plan shows that the host has no members.
            if (changes.isEmpty()
                    && host.row().state() == State.DRAINING
                    && state.setsOn(host.row()).isEmpty()) {
                changes.addAll(store(host.row().with(State.REMOVED), "removeHost"));
            }
        }
        return List.copyOf(changes);
    }

    private List<CatalogStore.Change> store(HostRow host, String event) {
        return List.of(
                HostRegistry.put(host),
                services.changelog().change(event, "", new BsonDocument("host", new BsonString(host.address()))));
    }

    private void addShard(ManagedSet set, Operation operation) {
        Document command = new Document("addShard", set.name() + "/" + String.join(",", set.members()))
                .append("existingOnly", true)
                .append("registerInZones", set.zones());
        try {
            var _ = services.direct()
                    .call(
                            address,
                            "admin",
                            command.toBsonDocument(),
                            Deadline.in(services.clock(), ADD_SHARD_TIMEOUT_MILLIS));
            rejections.remove(set.name());
        } catch (CommandException e) {
            rejections.put(set.name(), String.valueOf(e.getMessage()));
        }
        // The pause spaces the retries, and lets the planner see a new shard.
        operation.sleep(INTERVAL);
        adding.remove(set.name());
    }

    /** Throws unless the cluster parameter {@code placement} may be set. A secondary can check that too. */
    public void checkPlacement(HostPlacement wanted) {
        if (!onHost) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cluster parameter %s applies only to a cluster of hosts, but 'ostraka start' does not run this config server.",
                    HostPlacement.NAME);
        }
        DataFormat.HOST_PLACEMENT.require(
                "Cluster parameter " + HostPlacement.NAME, services.store().formatVersion());
        Set<String> localities = registry.storedLocalities();
        if (wanted.hasPreferredLocality() && !localities.contains(wanted.preferredLocality())) {
            throw ErrorCode.BAD_VALUE.because(
                    "Invalid value for cluster parameter %s: no voting host has the locality '%s'. The localities are %s.",
                    HostPlacement.NAME, wanted.preferredLocality(), localities);
        }
    }

    /** Returns the severity of the loss of each locality, for {@code serverStatus}. */
    public BsonDocument localityLoss() {
        BsonDocument severities = new BsonDocument();
        HostsState state = planned;
        if (state != null) {
            for (LocalityLoss loss : LocalityLoss.of(state)) {
                severities.append(loss.locality(), new BsonInt32(loss.outcome().severity()));
            }
        }
        return severities;
    }

    public List<Command<?>> commands() {
        return List.of(
                CommandSpec.internal(
                                HostReport.COMMAND,
                                CommandRequirements.Kind.CONTROL,
                                fields -> Records.decode(
                                        HostReport.class,
                                        fields.requiredOwnDocument().toBson()))
                        .handle(this::report),
                ShardingSpecs.LIST_HOSTS
                        .forwarded()
                        .withParser(Fields::own)
                        .handle((_, operation) -> list(settledState(operation))),
                ShardingSpecs.REMOVE_HOST
                        .forwarded()
                        .withParser(fields -> new Removal(
                                HostAddresses.withDefaultPort(fields.ownString())
                                        .toLowerCase(Locale.ROOT),
                                fields.bool("cancel", false)))
                        .handle(this::remove),
                new UnbindZoneCommand(services, registry).command());
    }

    private BsonDocument list(HostsState state) {
        Document reply = new HostListing(state, rejections).list();
        Set<Document> problems = new LinkedHashSet<>();
        for (HostsState.Host host : state.hosts()) {
            HostReport report = host.report();
            HostReport.Details details = report != null && host.isUp() ? report.details() : null;
            for (HostReport.Problem problem : details == null ? List.<HostReport.Problem>of() : details.problems()) {
                problems.add(new Document("code", problem.code())
                        .append("title", problem.title())
                        .append("detail", problem.detail())
                        .append("command", "db.adminCommand({listHosts: 1})"));
            }
        }
        if (!problems.isEmpty()) {
            problems.addAll(reply.getList("problems", Document.class));
            reply.put("problems", List.copyOf(problems));
        }
        return reply.toBsonDocument();
    }

    /** Returns the state once the hosts have had time to report to this primary. */
    public HostsState settledState(Operation operation) {
        while (onHost && !registry.hasHeardEnough()) {
            operation.sleep(BUSY_INTERVAL);
        }
        return registry.state();
    }

    private BsonDocument report(HostReport report, Operation operation) {
        services.store().checkPresent();
        if (!onHost) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Host %s cannot report to a config server primary that was not started by 'ostraka start'.",
                    report.address());
        }
        if (report.cluster() != null && !report.cluster().equals(registry.cluster())) {
            throw ErrorCode.SHARDING_STATE_NOT_INITIALIZED.because(
                    "Host %s belongs to another cluster than these config servers. Either cluster may hold the only copy of some data. See docs/runbooks/outdated-host.md.",
                    report.address());
        }
        if (report.details() == null
                && DataFormat.HOST_HISTORIES.isAllowedIn(services.store().formatVersion())) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Host %s runs release %s, which cannot read this cluster's data format. Upgrade it, and keep its directory.",
                    report.address(), report.version());
        }
        report.requested().checkFormat(services.store().formatVersion());
        Optional<HostRow> known = registry.host(report.address());
        if (!known.equals(Optional.of(admission(report).row()))) {
            boolean joins =
                    known.filter(host -> host.hostId().equals(report.hostId())).isEmpty();
            if (joins) {
                checkReachable(report, operation);
            }
            registry.change(operation, state -> admit(report, joins, state));
        }
        registry.record(report);
        return Records.encode(HostOrders.to(
                report,
                registry.recentState(),
                catalogId.get(),
                connectionString.get(),
                services.store().formatVersion()));
    }

    private HostAdmission admission(HostReport report) {
        return new HostAdmission(registry.cluster(), registry.hosts(), report);
    }

    private void checkReachable(HostReport report, Operation operation) {
        String problem;
        try {
            BsonDocument reply = services.direct()
                    .call(
                            report.address(),
                            "admin",
                            new BsonDocument(HostReport.IDENTIFY, new BsonInt32(1)),
                            operation.deadline().atMost(CALL_TIMEOUT_MILLIS));
            if (Records.decode(HostReport.Identity.class, reply).hostId().equals(report.hostId())) {
                return;
            }
            problem = "they reach another host there";
        } catch (CommandException e) {
            problem = String.valueOf(e.getMessage());
        }
        throw ErrorCode.ILLEGAL_OPERATION.because(
                "The config servers cannot reach the joining host at %s: %s. Start it with an --advertise address that all hosts can reach.",
                report.address(), problem);
    }

    private List<CatalogStore.Change> admit(HostReport report, boolean joins, HostsState state) {
        for (HostRow other : registry.hosts()) {
            if (other.state() != State.REMOVED && other.overlaps(report.address())) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Host %s cannot join, because its ports overlap those of %s. Choose a --port that differs by at least %d.",
                        report.address(), other.address(), HostRow.MAX_MEMBERS + 1);
            }
            if (HostAddresses.isLoopback(other.address()) != HostAddresses.isLoopback(report.address())) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Host %s cannot join %s, because only one of them has a loopback address. A cluster can grow to other machines only if its first host was started with --advertise and --keyFile; otherwise restore a backup into a new cluster.",
                        report.address(), other.address());
            }
        }
        HostAdmission admission = admission(report);
        List<CatalogStore.Change> changes = new ArrayList<>(registry.forgetFormer(report.address()));
        changes.addAll(store(admission.row(), joins ? "addHost" : "changeHost"));
        admission.startedRemoval(state.placement()).ifPresent(old -> changes.addAll(store(old, "removeHost.start")));
        if (joins) {
            registry.noteJoin();
            registry.record(report); // The planner must not take a new replacement for a lost one.
        }
        return changes;
    }

    private BsonDocument remove(Removal removal, Operation operation) {
        var _ = settledState(operation);
        State before = known(removal.host()).state();
        registry.change(operation, _ -> {
            HostRow host = known(removal.host());
            if (!removal.cancel()) {
                return host.state() == State.ACTIVE ? store(host.with(State.DRAINING), "removeHost.start") : List.of();
            }
            // A removed host returns as one that was away while its members were rebuilt.
            return host.state() == State.ACTIVE ? List.of() : store(host.with(State.ACTIVE), "removeHost.cancel");
        });
        HostRow host = known(removal.host());
        Document reply = switch (host.state()) {
            case ACTIVE -> reply("the host is not being removed", "cancelled", host);
            case REMOVED -> reply("removeHost completed successfully", "completed", host);
            case DRAINING -> {
                HostsState state = registry.state();
                List<String> blockers = new HostListing(state, rejections).blockers(host);
                yield (before == State.ACTIVE
                                ? reply("draining started successfully", "started", host)
                                : reply("draining ongoing", "ongoing", host))
                        .append(
                                "remaining",
                                new Document("members", state.setsOn(host).size()))
                        .append("blockers", blockers)
                        .append(
                                "note",
                                blockers.isEmpty()
                                        ? "run the command again to check progress"
                                        : String.join(" ", blockers));
            }
        };
        return reply.toBsonDocument();
    }

    private HostRow known(String host) {
        return registry.host(host)
                .orElseThrow(() -> ErrorCode.NODE_NOT_FOUND.because(
                        "The cluster has no host '%s'. listHosts shows those that 'ostraka start' has added.", host));
    }

    private static Document reply(String message, String state, HostRow host) {
        return new Document("msg", message).append("state", state).append("host", host.address());
    }
}
