package io.ostraka.router;

import io.ostraka.command.admin.CommonCommands;
import io.ostraka.command.admin.FailPoints;
import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.Parameters;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.admin.ProcessState;
import io.ostraka.command.admin.ResourceHistory;
import io.ostraka.command.admin.Role;
import io.ostraka.command.admin.Topology;
import io.ostraka.command.diagnosis.Overload;
import io.ostraka.command.diagnosis.ProcessPlace;
import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.command.dispatch.Admission;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.command.dispatch.SnapshotReads;
import io.ostraka.command.dispatch.WriteConcernGate;
import io.ostraka.command.sampling.QueryAnalyzer;
import io.ostraka.command.session.SessionTerminator;
import io.ostraka.command.session.Sessions;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.cluster.ClusterCommands;
import io.ostraka.router.cluster.ClusterConcerns;
import io.ostraka.router.command.AnalyzerOnCluster;
import io.ostraka.router.command.DataCommands;
import io.ostraka.router.command.FixedVariables;
import io.ostraka.router.command.RoutedStatement;
import io.ostraka.router.command.SessionKills;
import io.ostraka.router.command.TransactionsOnCluster;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.OtherRouters;
import io.ostraka.router.gather.RulesOfCluster;
import io.ostraka.router.monitor.KeyRemedies;
import io.ostraka.router.monitor.MonitorCommands;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.target.BroadcastMonitor;
import io.ostraka.router.transaction.ConnectionPins;
import io.ostraka.router.transaction.EndedTransactions;
import io.ostraka.router.write.ShardWriteConcern;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.server.LoadBalancedConnections;
import io.ostraka.wire.server.ServerLimits;
import io.ostraka.wire.server.WireServer;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;

/** A router: serves clients on the acceptors it is given until it is closed. */
public final class Router implements AutoCloseable {
    /**
     * What a router is made of.
     *
     * @param config the config servers' connection string, {@code set/host:port,…}
     * @param transport how other processes are reached
     * @param key the cluster's key
     * @param sessionTimeout how long a session may be left unused
     * @param spill where what queries do not hold in memory goes; who made it closes it
     * @param testCommands whether there are commands for tests of drivers
     * @param parameters shown by {@code getParameter} beside those every process has
     */
    public record Parts(
            ProcessInfo process,
            String config,
            Transport transport,
            ClusterKey key,
            BiFunction<ProcessState, ReplicaSetClient, AccessControl> access,
            Clock clock,
            Ids ids,
            RandomGenerator random,
            RecentLog log,
            ProcessHooks hooks,
            Duration sessionTimeout,
            List<Parameters.Parameter> parameters,
            Map<String, String> startValues,
            boolean testCommands,
            SlowOperations slow,
            ServerLimits serverLimits,
            ClientLimits clientLimits,
            SpillSpace spill,
            Scripts scripts) {}

    private static final Role ROLE = new Role() {
        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public BsonDocument helloFields() {
            return new BsonDocument("msg", new BsonString("isdbgrid"));
        }
    };

    private final ClusterClient client;
    private final ClusterServices services;
    private final Dispatcher dispatcher;
    private final WireServer server;
    private final LoadBalancedConnections loadBalanced;
    private final TaskScope tasks;
    private final Health health = new Health();
    private final MonitorCommands monitor;
    private final QueryAnalyzer analyzer;

    /** What people ask of a router that is a matter of a replica set's members. */
    private static final Map<String, String> OF_MEMBERS = Stream.of(
                    "replSetGetStatus",
                    "replSetGetConfig",
                    "replSetInitiate",
                    "replSetReconfig",
                    "replSetStepDown",
                    "replSetStepUp",
                    "replSetFreeze",
                    "replSetSyncFrom")
            .collect(
                    Collectors.toMap(
                            name -> name,
                            _ ->
                                    "It is not supported through mongos, the router. Run the command on a replica set member; sh.status() lists their addresses"));

    /** Makes it; nothing is asked of the cluster before a client does. */
    public Router(Parts parts) {
        this(parts, _ -> List.of());
    }

    /** What the commands of higher modules can use. They may call the router's own commands through its dispatcher. */
    public record Facilities(
            Supplier<Dispatcher> dispatcher, KeyRemedies remedies, ClusterServices services, ClusterClient client) {}

    /** Adds commands from higher modules. */
    public Router(Parts parts, Function<Facilities, List<Command<?>>> extraCommands) {
        RouterTime time = new RouterTime(parts.clock());
        client = new ClusterClient(new ClusterClient.Parts(
                parts.transport(), parts.key(), time, parts.clock(), parts.ids(), parts.clientLimits()));
        services = ClusterServices.connect(
                client, parts.config(), time, parts.clock(), parts.ids(), parts.random(), parts.spill());
        time.refreshWith(services.gather().times()::fetchClusterTime);
        Operations operations = new Operations();
        Sessions sessions = new Sessions(Sessions.DEFAULT_MAX, parts.clock(), parts.sessionTimeout());
        SessionTerminator ends = new SessionTerminator(
                sessions, services.cursors(), operations, services.gather().transactions()::forget);
        CommonCommands.Parts common = common(parts, operations, ends);
        List<Command<?>> commands = new ArrayList<>(CommonCommands.of(common));
        TaskRunner runner = new TaskRunner(parts.clock());
        operations.showTasks(runner::describe);
        tasks = runner.newScope();
        RouterPing ping = new RouterPing(services.config(), services.shards(), parts.process(), parts.clock());
        OtherRouters others = new OtherRouters(services, client);
        RulesOfCluster settings = new RulesOfCluster(services, others, ping.registered(), operations);
        analyzer = new AnalyzerOnCluster(services, settings)
                .sampler(parts.process().host());
        commands.addAll(DataCommands.of(
                services,
                parts.process(),
                CommonCommands.currentOperations(common),
                operations,
                others,
                sessions,
                settings));
        ClusterConcerns concerns = new ClusterConcerns(services);
        commands.addAll(ClusterCommands.of(services, client, parts.process(), concerns, settings));
        commands.addAll(new TransactionsOnCluster(services).all());
        monitor = new MonitorCommands(services, client, parts.process().host(), this::dispatcher, settings);
        commands.addAll(monitor.all());
        ResourceHistory resources = new ResourceHistory(parts.clock());
        commands.add(resources.command());
        commands.addAll(extraCommands.apply(new Facilities(this::dispatcher, monitor.remedies(), services, client)));
        AccessControl access = parts.access()
                .apply(
                        new ProcessState(this::commands, services.cursors(), operations),
                        services.config().set());
        commands.addAll(access.commands());
        FailPoints failPoints = new FailPoints(services.cursors());
        if (parts.testCommands()) {
            commands.add(failPoints.command());
        }
        Admission admission = Admission.standard();
        services.gather().admission().yieldWhen(admission::isFull);
        dispatcher = new Dispatcher(
                CommandTable.of(RoutedStatement.wrap(
                                services.gather().transactions(),
                                SnapshotReads.wrap(
                                        WriteConcernGate.wrap(
                                                FixedVariables.wrap(commands, services),
                                                new ShardWriteConcern(services)),
                                        services.gather().times()::nextAfterAllWrites)))
                        .elsewhere(OF_MEMBERS),
                access,
                time,
                parts.clock(),
                operations,
                parts.slow(),
                admission,
                sessions,
                concerns);
        dispatcher.obey(settings);
        Scripts scripts = parts.scripts();
        dispatcher.runScriptsWith(scripts);
        if (!scripts.isEnabled()) {
            // The router forwards much of a request without parsing it.
            client.forbidScripts();
        }
        parts.key().timeSigner().ifPresent(dispatcher::signTimesWith);
        dispatcher.observeWith(analyzer);
        dispatcher.timeWith(monitor.traffic());
        dispatcher.tellStateBy(() -> common.topology().versionOfError(true));
        server = new WireServer(new WireServer.Parts(
                parts.testCommands() ? failPoints.before(dispatcher::run, dispatcher.table()) : dispatcher::run,
                operations,
                services.cursors(),
                Optional.of(parts.key()),
                parts.clock(),
                parts.ids(),
                parts.serverLimits(),
                parts.spill()));
        server.describeRouter(new RawBuilder()
                .put("host", parts.process().host())
                .put("version", ProcessInfo.COMPATIBLE_VERSION)
                .build());
        loadBalanced = new LoadBalancedConnections(
                server,
                new ConnectionPins(
                        services.cursors(), services.gather().transactions().committer()));
        Overload overload =
                new Overload(operations, new ProcessPlace(parts.process().host(), true, Optional::empty, () -> false));
        health.addDiagnosis(overload);
        health.add(ping::problem);
        health.add(() -> services.config().mismatch().map(reason -> Health.Problem.warning("otherCluster", reason)));
        tasks.task("router-ping").interruptible().start(Trigger.NOW, ping);
        tasks.task("default-concerns").interruptible().every(Duration.ofSeconds(1), _ -> concerns.refreshIfExpired());
        tasks.task("ended-transactions")
                .interruptible()
                .every(
                        EndedTransactions.INTERVAL,
                        new EndedTransactions(services.gather().transactions(), services.shards())::check);
        tasks.task("routing-expiry").every(Duration.ofDays(1), _ -> {
            // While the config servers are unreachable, nothing could be loaded again.
            if (ping.problem().isEmpty()) {
                services.cache().forgetUnused();
            }
        });
        tasks.housekeeping("housekeeping", () -> {
            overload.sample();
            ends.expire();
            monitor.traffic().tick();
            resources.tick();
        });
        analyzer.start(tasks);
    }

    private CommonCommands.Parts common(Parts parts, Operations operations, SessionTerminator sessions) {
        List<Parameters.Parameter> parameters = new ArrayList<>(Parameters.common());
        parameters.addAll(parts.parameters());
        parameters.addAll(ReadRoutingParameters.of(services.gather().readRouting()));
        RunContext context =
                new RunContext(0, services.time().clusterTime(), () -> {}, parts.random(), QueryLimits.DEFAULT);
        return new CommonCommands.Parts(
                parts.process(),
                ROLE,
                new Topology(parts.ids().objectId()),
                parts.clock(),
                parts.ids(),
                operations,
                services.cursors(),
                sessions,
                operation -> SessionKills.passOn(services, operation),
                parts.slow(),
                parts.log(),
                parts.hooks(),
                new Parameters(parameters).startingWith(parts.startValues()),
                filter -> FilterCompiler.compile(FilterParser.parse(filter), context)::test,
                () -> dispatcher().table(),
                () -> dispatcher().counters(),
                () -> Optional.ofNullable(server()),
                sections());
    }

    /** Tells the router where the config servers are now, as {@code set/host:port,host:port}, and which cluster ID they must have. */
    public void useConfigServers(String connectionString, Optional<ObjectId> clusterId) {
        clusterId.map(BsonObjectId::new).ifPresent(services.config()::expect);
        services.config().set().moveTo(connectionString);
    }

    /** Sets the source of the cluster's hosts and their possible member addresses, for reports without a config server primary. */
    public void useHosts(Supplier<Map<String, List<String>>> hosts) {
        monitor.useHosts(hosts);
    }

    /** Sets the locality whose members the read preference {@code nearest} prefers. */
    public void useLocality(String locality) {
        services.gather().readRouting().setLocality(locality);
    }

    /** Forgets all cached routing information, as {@code flushRouterConfig} does. */
    public void flush() {
        services.cache().flush();
        services.shards().flush();
    }

    public Health health() {
        return health;
    }

    /** The tasks that end when this router closes. */
    public TaskScope tasks() {
        return tasks;
    }

    public Dispatcher dispatcher() {
        return dispatcher;
    }

    private WireServer server() {
        return server;
    }

    private Map<String, Supplier<? extends BsonValue>> sections() {
        Map<String, Supplier<? extends BsonValue>> sections = new LinkedHashMap<>();
        sections.put("transactions", () -> services.gather().transactions().statistics());
        sections.put("health", health::toBson);
        sections.put("queryAnalyzers", () -> analyzer.status());
        sections.put("sharding", () -> sharding());
        sections.put(
                "shardingStatistics",
                () -> new BsonDocument(
                                "numHostsTargeted", services.gather().targets().toBson())
                        .append(
                                "readSnapshots",
                                services.gather().times().counters().toBson())
                        .append("catalogCache", services.cache().statistics()));
        sections.put(
                "hedgingMetrics",
                () -> services.gather().readRouting().hedging().statistics());
        return sections;
    }

    private BsonDocument sharding() {
        BsonDocument section = new BsonDocument(
                "configsvrConnectionString",
                new BsonString(services.config().set().connectionString()));
        if (services.shards().chunkBytes() > 0) {
            section.append(
                    "maxChunkSizeInBytes", new BsonInt64(services.shards().chunkBytes()));
        }
        return section;
    }

    /** Serves the clients that arrive there. The router closes it. */
    public void serve(Acceptor acceptor) {
        server.serve(acceptor);
    }

    /** Serves the load balancer port. Takes ownership of the acceptor. */
    public void serveLoadBalancer(Acceptor acceptor) {
        loadBalanced.serve(acceptor);
    }

    /** The commands a client may send, for the compatibility page. */
    public CommandTable commands() {
        return dispatcher.table();
    }

    /** The placement cache, for tests and tools. */
    public RoutingCache cache() {
        return services.cache();
    }

    public BroadcastMonitor broadcasts() {
        return services.gather().broadcasts();
    }

    /** Ends all requests, then lets go of the cluster. */
    @Override
    public void close() {
        loadBalanced.drain();
        tasks.close();
        server.close();
        services.threads().close();
        client.close();
    }
}
