package io.ostraka.server.process;

import io.ostraka.command.admin.CommonCommands;
import io.ostraka.command.admin.FailPoints;
import io.ostraka.command.admin.Parameters;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.admin.ProcessState;
import io.ostraka.command.admin.ResourceHistory;
import io.ostraka.command.admin.Role;
import io.ostraka.command.admin.Topology;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.command.dispatch.Admission;
import io.ostraka.command.dispatch.ClientGate;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.DefaultConcerns;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.OpCounters;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.command.dispatch.WriteConcernGate;
import io.ostraka.command.sampling.QueryAnalyzer;
import io.ostraka.command.session.SessionTerminator;
import io.ostraka.command.session.Sessions;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.task.Closer;
import io.ostraka.core.task.TaskScope;
import io.ostraka.node.command.analyzer.AnalyzerCommands;
import io.ostraka.node.command.support.SourceStage;
import io.ostraka.node.command.support.WriteConcern;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.Member;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.replicaset.RaftEndpoint;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.server.RequestHandler;
import io.ostraka.wire.server.WireServer;
import io.ostraka.wire.transport.LocalServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** What members and routers are built on: ports, the client to the rest of the cluster, cursors, sessions, the server. */
final class Foundation implements AutoCloseable {
    private final ProcessSettings settings;
    private final ProcessInfo info;
    private final Ports ports;
    private final Topology topology;
    private final ProcessAccess access;
    private final Operations operations = new Operations();
    private final CursorRegistry cursors;
    private final Sessions sessions;
    private volatile Consumer<RawDocument> sessionEnded = _ -> {};
    private final SessionTerminator sessionEnds;
    private final SlowOperations slow;
    /** What {@code hello} tells that this process is. */
    private volatile Role told;

    private volatile Dispatcher dispatcher;
    private volatile WireServer server;
    private volatile LocalServer local;
    private volatile ClusterClient client;
    private volatile TaskScope tasks;
    private final ResourceHistory resources;

    /**
     * Binds the ports; nobody is served yet.
     *
     * @param name {@code mongod} or {@code mongos}
     * @throws StartRefused if an address cannot be listened on
     */
    Foundation(ProcessSettings settings, String name) {
        this.settings = settings;
        ports = new Ports(settings);
        info = ports.info(name);
        topology = new Topology(settings.ids().objectId());
        cursors = new CursorRegistry(CursorRegistry.Limits.DEFAULT, settings.clock(), settings.ids());
        sessions = new Sessions(
                () -> HeapShare.scaled(Sessions.DEFAULT_MAX),
                settings.clock(),
                settings.parameters().sessionTimeout());
        sessionEnds = new SessionTerminator(sessions, cursors, operations, lsid -> sessionEnded.accept(lsid));
        slow = slow(settings);
        try {
            access = new ProcessAccess(settings);
        } catch (RuntimeException e) {
            ports.close();
            throw e;
        }
        resources = new ResourceHistory(settings.clock());
    }

    static SlowOperations slow(ProcessSettings settings) {
        return new SlowOperations(settings.slow(), filter -> filter(settings, filter), settings.ids()::fraction);
    }

    /** Operations that are logged as slow, and profiled. */
    SlowOperations slow() {
        return slow;
    }

    int port() {
        return ports.port();
    }

    /** {@code host:port}, as others reach this process. */
    String address() {
        return info.host();
    }

    /** What {@code hello} tells has changed. */
    void roleChanged() {
        topology.changed();
    }

    ProcessAccess access() {
        return access;
    }

    Dispatcher dispatcher() {
        return dispatcher;
    }

    ProcessInfo info() {
        return info;
    }

    Operations operations() {
        return operations;
    }

    CursorRegistry cursors() {
        return cursors;
    }

    /** First stages of pipelines whose documents are the process's own. */
    Map<String, SourceStage> stages() {
        SourceStage shown = (_, _, _, _) -> sessions.shown();
        return Map.of(
                "$listLocalSessions",
                shown,
                "$listSessions",
                shown,
                "$listSampledQueries",
                AnalyzerCommands.LIST_STAGE);
    }

    /** Expires sessions and samples the use of resources. Called once a second. */
    void runMaintenance() {
        sessionEnds.expire();
        resources.tick();
    }

    /** The tasks that end when this process stops serving. Available after {@link #serve}. */
    TaskScope tasks() {
        return tasks;
    }

    /** From now on told of each session that has ended. */
    void whenSessionEnds(Consumer<RawDocument> ended) {
        sessionEnded = ended;
    }

    /** The client to other processes; made once. */
    ClusterClient client(ClusterTimeSource time) {
        if (client == null) {
            client = newClient(time);
        }
        return client;
    }

    /** Creates a client that the caller closes. */
    ClusterClient newClient(ClusterTimeSource time) {
        return new ClusterClient(new ClusterClient.Parts(
                ports.transport(),
                settings.key(),
                time,
                settings.clock(),
                settings.ids(),
                settings.limits().client()));
    }

    /** The parts of the commands every process has. */
    CommonCommands.Parts common(
            Role role, List<Parameters.Parameter> parameters, Map<String, Supplier<? extends BsonValue>> sections) {
        told = role;
        List<Parameters.Parameter> all = new ArrayList<>(Parameters.common());
        all.addAll(settings.serverParameters());
        all.addAll(access.withParameters(parameters));
        return new CommonCommands.Parts(
                info,
                role,
                topology,
                settings.clock(),
                settings.ids(),
                operations,
                cursors,
                sessionEnds,
                _ -> {},
                slow,
                settings.log(),
                settings.hooks(),
                new Parameters(all).startingWith(settings.parameters().others()),
                filter -> filter(settings, filter),
                () -> dispatcher.table(),
                () -> dispatcher == null ? new OpCounters() : dispatcher.counters(),
                () -> Optional.ofNullable(server),
                sections);
    }

    static Predicate<RawDocument> filter(ProcessSettings settings, RawDocument query) {
        RunContext context = new RunContext(
                settings.clock().wallMillis(),
                new BsonTimestamp(0),
                () -> {},
                settings.ids()::random,
                QueryLimits.DEFAULT);
        return FilterCompiler.compile(FilterParser.parse(query), context)::test;
    }

    /** Begins to answer. */
    void serve(
            CommandTable commands,
            ClusterFence fence,
            Member member,
            Function<ProcessState, AccessControl> accessControl,
            ClusterTimeSource time,
            DefaultConcerns concerns,
            QueryRules rules,
            ClientGate gate,
            QueryAnalyzer analyzer) {
        AccessControl control = accessControl.apply(new ProcessState(() -> dispatcher.table(), cursors, operations));

        CommandTable ungated = commands.and(fence.around(control.commands())).and(List.of(resources.command()));
        CommandTable own = CommandTable.of(
                WriteConcernGate.wrap(ungated.all(), new WriteConcern(member.set(), member.snapshots())));
        FailPoints failPoints = new FailPoints(cursors);
        boolean tests = settings.parameters().testCommands();
        CommandTable table = tests ? own.and(List.of(failPoints.command())) : own;
        dispatcher = new Dispatcher(
                table, control, time, settings.clock(), operations, slow, Admission.standard(), sessions, concerns);
        dispatcher.obey(rules);
        dispatcher.gateClientsWith(gate);
        dispatcher.runScriptsWith(
                FormatRaise.keepsScriptsOff(member.settings().folder()) ? Scripts.DISABLED : settings.scripts());
        dispatcher.detectStepDownWith(member::stepDownCheck);
        dispatcher.reportLatencyTo(member.background()::recordLatency);
        settings.key().timeSigner().ifPresent(dispatcher::signTimesWith);
        dispatcher.observeWith(analyzer);
        dispatcher.tellStateBy(() -> topology.versionOfError(told.isWritable()));
        RequestHandler handler = new RaftEndpoint(member.set(), dispatcher::run);
        server = new WireServer(new WireServer.Parts(
                tests ? failPoints.before(handler, table) : handler,
                operations,
                cursors,
                Optional.of(settings.key()),
                settings.clock(),
                settings.ids(),
                settings.limits().server(),
                member.spill()));
        operations.showTasks(member.taskRunner()::describe);
        tasks = member.taskRunner().newScope();
        analyzer.start(tasks);
        access.start(tasks);
        settings.host().ifPresent(host -> {
            local = server.serveLocally();
            host.local().add(host.address(), local);
        });
        ports.serve(server::serve);
    }

    /** Stops answering. The port closes before any wait for a task, which a stalled disk can block. */
    void stopServing() {
        if (tasks != null) {
            tasks.end();
        }
        if (local != null) {
            settings.host().ifPresent(host -> host.local().remove(host.address(), local));
        }
        if (server != null) {
            server.close();
        } else {
            ports.close();
        }
        if (tasks != null) {
            tasks.close();
        }
    }

    @Override
    public void close() {
        Closer.runAll(
                () -> Optional.ofNullable(client).ifPresent(ClusterClient::close),
                this::stopServing,
                cursors::close,
                access::close);
    }
}
