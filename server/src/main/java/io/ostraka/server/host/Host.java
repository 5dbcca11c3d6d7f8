package io.ostraka.server.host;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.HostProbes;
import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.router.monitor.HostKeys;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RoleOptions;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.ServerGroup;
import io.ostraka.server.process.StartParameters;
import io.ostraka.server.process.StartRefused;
import io.ostraka.server.process.Version;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.transport.LocalServers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One process of a cluster: a router, and the members that the config servers have placed here. Thread-safe. */
@NullMarked
public final class Host implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Duration KEPT_DATA_INTERVAL = Duration.ofSeconds(3);

    private static final String OTHER_CLUSTER =
            "The config servers at the addresses that this host knows belong to another cluster. This host may hold the only copy of some data, so keep its directory. See docs/runbooks/outdated-host.md.";
    private static final String COPY =
            "Another process is reachable at this host's address, so this one is a copy, and does not serve. See docs/runbooks/outdated-host.md.";
    private static final String INIT_UNFINISHED =
            "The creation of this cluster has not finished. If it was interrupted, repeat 'ostraka init' on this host, or start a host of --join that has a cluster.";

    /** What a client may run on a host that has no cluster. */
    private static final Set<String> WITHOUT_CLUSTER = Set.of(
            "buildInfo",
            "connectionStatus",
            "endSessions",
            "getCmdLineOpts",
            "getLog",
            "getParameter",
            "hello",
            "hostInfo",
            "isMaster",
            "ping",
            "serverStatus",
            "shutdown");

    private final HostSettings settings;
    private final LocalServers local = new LocalServers();
    private final HostDirectory directory;
    private final ServerGroup servers;
    private final Peers peers;
    private final Witness witness;
    private final HostProblems problems;
    private final HistoryExchange exchange;
    private final KeptData kept;
    private final HostRoom room;
    private final ClusterInit init = new ClusterInit(this);
    private final HostReporter reporter;
    private final TaskRunner runner;
    private final TaskScope tasks;
    private final Task reporting;
    private final Task comparing;
    private final Map<String, HostedMember> members = new ConcurrentHashMap<>();
    private final HostChecks checks;
    private final ReentrantLock changing = new ReentrantLock();
    private volatile StartParameters memberParameters = StartParameters.DEFAULT;
    private volatile boolean closed;

    private Host(HostSettings settings, HostDirectory directory) {
        this.settings = settings;
        this.directory = directory;
        runner = new TaskRunner(settings.clock());
        tasks = runner.newScope();
        reporting = tasks.task("host-report");
        comparing = tasks.task("host-histories").onPlatformThread();
        witness = new Witness(directory, comparing::wake);
        problems = new HostProblems(this);
        exchange = new HistoryExchange(this);
        servers = new ServerGroup(StorageResources.openForHost(settings.storage(), settings.directory()));
        peers = new Peers(settings.process(), new HostIntroduction(this, ""));
        kept = new KeptData(settings.directory(), peers);
        room = new HostRoom(settings);
        checks = new HostChecks(this, tasks);
        reporter = new HostReporter(this, checks);
    }

    /**
     * Starts a host. Its router accepts connections when this returns, and its members open in the background.
     *
     * @throws StartRefused if the port cannot be listened on
     * @throws FolderRefused if the directory cannot be used
     */
    public static Host start(HostSettings settings) {
        HostDirectory directory = HostDirectory.open(
                settings.directory(), settings.address(), settings.process().ids());
        Host host = null;
        try {
            host = new Host(settings, directory);
            host.open();
            return host;
        } catch (RuntimeException e) {
            try (Host _ = host;
                    HostDirectory _ = host == null ? directory : null) { // A failure to close must not hide the cause.
                throw e;
            }
        }
    }

    private void open() {
        HostFile stored = directory.file();
        Optional<String> conflict = settings.profile().conflictWith(HostProfile.OMITTED.over(stored.profile()));
        if (stored.cluster() != null && conflict.isPresent()) {
            throw new StartRefused("Host " + stored.address() + " cannot start with these options. " + conflict.get());
        }
        // Only the join acts on --replace.
        directory.update(file -> file.given(
                file.cluster() == null ? settings.profile() : settings.profile().replacing(null)));
        HostParameters.Started<?> tried = HostParameters.tryOnMember(settings, servers.resources());
        memberParameters = tried.parameters();
        HostParameters.Started<RouterProcess> started =
                HostParameters.start(settings.process().parameters(), this::startRouter);
        RouterProcess router = servers.add(started.server());
        tried.unknown().forEach((name, error) -> {
            if (started.unknown().containsKey(name)) {
                throw error;
            }
        });
        router.router().dispatcher().gateClientsWith((command, _, _, execution) -> {
            if ((directory.file().cluster() == null || init.isUnfinished()) && !WITHOUT_CLUSTER.contains(command)) {
                throw ErrorCode.NOT_YET_INITIALIZED.because(
                        "This host has not joined a cluster. Run 'ostraka init' to create one, or see the host's log.");
            }
            if (reporter.hasMetOtherCluster() && !WITHOUT_CLUSTER.contains(command)) {
                throw ErrorCode.SHARDING_STATE_NOT_INITIALIZED.because("%s", OTHER_CLUSTER);
            }
            if (exchange.isDisplaced() && !WITHOUT_CLUSTER.contains(command)) {
                throw ErrorCode.HOST_UNREACHABLE.because("%s", COPY);
            }
            return execution.get();
        });
        guideRouter();
        router.router()
                .useHosts(() -> directory.file().hosts().stream()
                        .distinct()
                        .collect(Collectors.toMap(host -> host, HostRow::memberAddresses)));
        if (directory.file().initializing()) {
            LogEvent.log(LOG.atWarn(), 20_012_507, "{reason}", INIT_UNFINISHED);
        }
        router.router().health().add(this::problem);
        for (String code : HostProblems.CODES) {
            router.router().health().add(() -> problems.warning(code));
        }
        router.router().health().setHostProbes(checks);
        if (!init.isUnfinished()) {
            startStoredMembers();
        }
        room.measure();
        tasks.task("host-room").onPlatformThread().every(Duration.ofSeconds(1), _ -> room.measure());
        comparing.start(Trigger.NOW, exchange);
        reporting.start(Trigger.NOW, reporter);
        tasks.task("kept-data").onPlatformThread().start(Trigger.NOW, operation -> {
            try {
                kept.deleteRedundant(orders(), operation);
                return Trigger.after(KEPT_DATA_INTERVAL);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private RouterProcess startRouter(StartParameters parameters) {
        // Until the host has joined, the router looks for config servers where an init would start one.
        String configServers = Objects.requireNonNullElse(
                directory.file().configServers(),
                ClusterInit.CONFIG_SET + "/"
                        + HostRow.memberAddresses(settings.address()).getFirst());
        Command<?> identify = CommandSpec.internal(HostReport.IDENTIFY, CommandRequirements.Kind.CONTROL, Fields::own)
                .handle((_, _) -> Records.encode(identity()));
        return RouterProcess.start(
                settings.server(
                        settings.address(),
                        "",
                        new HostIntroduction(this, ""),
                        local,
                        new BsonDocument(),
                        parameters,
                        settings.process().hooks()),
                configServers,
                Optional.of(HostDirectory.own(settings.directory())),
                List.of(
                        identify,
                        init.command(),
                        exchange.command(),
                        HostKeys.command(settings.process().key())));
    }

    private HostReport.Identity identity() {
        HostFile file = directory.file();
        return new HostReport.Identity(
                directory.hostId(),
                file.cluster(),
                file.initializing() ? null : file.configServers(),
                file.initializing() || init.isRunning());
    }

    /** Opens a member through the usual startup path. Its failure ends the process only if the whole JVM is affected. */
    MemberProcess open(HostFile.Member member, Path folder, OptionalLong copiedTerm) {
        MemberProcess.Settings own = settings.member(member, folder, servers.resources());
        return servers.start(
                settings.server(
                        member.address(),
                        Objects.requireNonNull(directory.file().cluster()),
                        new HostIntroduction(this, member.set()),
                        local,
                        RoleOptions.member(own)
                                .with(HostRow.port(member.address()))
                                .parsed(),
                        memberParameters,
                        new MemberHooks(settings.process().hooks())),
                own,
                opened -> {
                    copiedTerm.ifPresent(opened.set().history()::allowTruncating);
                    witness.attach(member.set(), opened.set());
                });
    }

    private record MemberHooks(ProcessHooks process) implements ProcessHooks {
        @Override
        public void rotateLog() {
            process.rotateLog();
        }

        @Override
        public void rotateCertificates(String message) {
            process.rotateCertificates(message);
        }

        @Override
        public void verbosity(String component, int level) {
            process.verbosity(component, level);
        }

        @Override
        public void shutdown(boolean force) {
            process.shutdown(force);
        }

        @Override
        public void failed(Throwable cause) {
            for (Throwable each = cause; each != null; each = each.getCause()) {
                if (each instanceof OutOfMemoryError) {
                    process.failed(cause);
                }
            }
        }
    }

    void startStoredMembers() {
        changing.lock();
        try {
            for (HostFile.Member member : directory.file().members()) {
                if (!closed && !members.containsKey(member.set())) {
                    HostedMember hosted = new HostedMember(this, member, runner.newScope());
                    members.put(member.set(), hosted);
                    hosted.start();
                }
            }
        } finally {
            changing.unlock();
        }
    }

    void forget(String set) {
        changing.lock();
        try {
            directory.update(file -> file.without(set));
            members.remove(set);
        } finally {
            changing.unlock();
        }
    }

    HostReport report() {
        HostFile file = directory.file();
        HostProfile profile = HostProfile.OMITTED.over(file.profile());
        return new HostReport(
                settings.address(),
                directory.hostId(),
                file.cluster(),
                Version.PROGRAM,
                profile.localityOrDefault(),
                profile.zonesOrDefault(),
                profile.shardsOrDefault(),
                members.values().stream().map(HostedMember::report).toList(),
                kept.list(),
                room.spareBytes(),
                room.takenAddresses(),
                // A config server that has lost this host's document must not make it a voting one.
                new HostReport.Details(
                        settings.profile().over(file.requested()).over(HostProfile.ofVotes(profile.votes())),
                        problems.list()));
    }

    /** Stores the cluster and the new members before any of them starts. */
    void obey(HostOrders orders) {
        boolean joins = directory.file().cluster() == null;

        directory.update(file -> {
            if (file.cluster() != null && !file.cluster().equals(orders.cluster())) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "The config servers at %s belong to another cluster.", orders.configServers());
            }
            HostFile next = file.following(orders);
            for (HostOrders.Order order : orders.sets()) {
                String address = order.address();
                if (address != null && next.member(order.set()).isEmpty()) {
                    next = next.with(new HostFile.Member(order.set(), order.config(), address, order.initiate()));
                }
            }
            return next;
        });
        Optional.ofNullable(orders.details()).ifPresent(witness::follow);
        guideRouter();
        if (joins) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_012_506,
                    "This host has joined the cluster of {configServers}",
                    orders.configServers());
        }
        startStoredMembers();
    }

    private void guideRouter() {
        HostFile file = directory.file();
        String locality = HostProfile.OMITTED.over(file.profile()).localityOrDefault();
        servers.routers().forEach(router -> router.router().useLocality(locality));
        Optional.ofNullable(file.configServers())
                .ifPresent(config -> servers.routers()
                        .getFirst()
                        .router()
                        .useConfigServers(config, Optional.ofNullable(file.catalogId())));
    }

    /** Makes the router forget what it has learned from a history that has lost. */
    void flushRouter() {
        servers.routers().getFirst().router().flush();
    }

    private Optional<Health.Problem> problem() {
        if (exchange.isDisplaced()) {
            return Optional.of(Health.Problem.notReady(HostProblems.COPY, COPY));
        }
        if (reporter.hasMetOtherCluster() || (problems.hasMetOtherCluster() && orders().isEmpty())) {
            return Optional.of(Health.Problem.notReady("otherCluster", OTHER_CLUSTER));
        }
        if (directory.file().initializing()) {
            return Optional.of(Health.Problem.notReady("initUnfinished", INIT_UNFINISHED));
        }
        if (reporter.isRemoved()) {
            return Optional.of(
                    Health.Problem.notReady("hostRemoved", "This host was removed from its cluster. Stop it."));
        }
        return directory.file().cluster() == null
                ? Optional.of(
                        Health.Problem.notReady("notJoined", "This host has not joined a cluster. Its log says why."))
                : Optional.empty();
    }

    public HostProbes probes() {
        return checks;
    }

    List<HostedMember> members() {
        return List.copyOf(members.values());
    }

    public List<MonitoredProcess> monitored() {
        return servers.monitored();
    }

    /** Returns the running member of a replica set. */
    public Optional<MemberProcess> memberOf(String set) {
        return member(set).flatMap(HostedMember::running);
    }

    Optional<HostedMember> member(String set) {
        return Optional.ofNullable(members.get(set));
    }

    List<String> hints() {
        return JoinHints.resolve(settings);
    }

    Optional<HostOrders> orders() {
        return reporter.orders();
    }

    void reportSoon() {
        reporting.wake();
    }

    HostSettings settings() {
        return settings;
    }

    HostDirectory directory() {
        return directory;
    }

    ServerGroup servers() {
        return servers;
    }

    ClusterInit init() {
        return init;
    }

    Peers peers() {
        return peers;
    }

    Witness witness() {
        return witness;
    }

    HostProblems problems() {
        return problems;
    }

    boolean allowsMembers() {
        return exchange.allowsMembers();
    }

    boolean isDisplaced() {
        return exchange.isDisplaced();
    }

    boolean isRemoved() {
        return reporter.isRemoved();
    }

    HostRoom room() {
        return room;
    }

    KeptData kept() {
        return kept;
    }

    /** Hands over all primaries, and then stops the router and the members. */
    @Override
    public void close() {
        changing.lock();
        try {
            if (closed) {
                return;
            }
            closed = true;
        } finally {
            changing.unlock();
        }
        servers.handOver();
        tasks.close();
        List.copyOf(members.values()).forEach(HostedMember::stopTasks);
        servers.stopRouters();
        servers.handOver(); // A home host can have got a primary back meanwhile.
        witness.saveLast();
        peers.close();
        servers.close();
        directory.close();
    }
}
