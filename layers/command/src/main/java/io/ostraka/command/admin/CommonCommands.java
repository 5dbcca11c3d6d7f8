package io.ostraka.command.admin;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.cursor.GetMoreCommand;
import io.ostraka.command.cursor.KillCursorsCommand;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.OpCounters;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.command.dispatch.TenantUsage;
import io.ostraka.command.session.SessionTerminator;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.Counts;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.server.WireServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;

/** Creates the commands that members and routers share. */
public final class CommonCommands {
    /**
     * The commands' dependencies.
     *
     * @param sessionsKilled receives each executed session kill, to forward it
     * @param filters compiles a {@code currentOp} filter
     * @param server empty until the server has started
     * @param sections additional {@code serverStatus} sections
     */
    public record Parts(
            ProcessInfo process,
            Role role,
            Topology topology,
            Clock clock,
            Ids ids,
            Operations operations,
            CursorRegistry cursors,
            SessionTerminator sessions,
            Consumer<Operation> sessionsKilled,
            SlowOperations slow,
            RecentLog log,
            ProcessHooks hooks,
            Parameters parameters,
            Function<RawDocument, Predicate<RawDocument>> filters,
            Supplier<CommandTable> table,
            Supplier<OpCounters> counters,
            Supplier<Optional<WireServer>> server,
            Map<String, Supplier<? extends BsonValue>> sections) {}

    private CommonCommands() {}

    /** Returns the shared commands except those of {@link #ofOperations}. */
    public static List<Command<?>> of(Parts parts) {
        List<Command<?>> all = new ArrayList<>();
        all.add(new HelloCommand(
                false, parts.role(), parts.topology(), parts.sessions().sessions(), parts.clock()));
        all.add(new HelloCommand(
                true, parts.role(), parts.topology(), parts.sessions().sessions(), parts.clock()));
        all.add(new GetMoreCommand(parts.cursors()));
        all.add(new KillCursorsCommand(parts.cursors()));
        all.add(new ServerStatusCommand(
                parts.process(),
                parts.clock(),
                sections(parts),
                () -> parts.counters().get().usage().latencyHistograms()));
        all.add(DiagnosticData.command(parts.table(), parts.clock()));
        all.add(TenantUsage.command(() -> parts.counters().get().tenants(), parts.clock()));
        List<Parameters.Parameter> parameters = new ArrayList<>(new LogVerbosity(parts.hooks()).parameters());
        parameters.add(Parameters.Parameter.number(
                "cursorTimeoutMillis",
                CursorRegistry.Limits.DEFAULT.idle().toMillis(),
                1,
                Long.MAX_VALUE / 1_000_000,
                millis -> parts.cursors().keepIdle(Duration.ofMillis(millis))));
        parameters.add(Parameters.Parameter.flag("redactClientLogData", true, parts.slow()::setRedaction));
        Parameters table = parts.parameters().with(parameters);
        table.start(parts.process().name());
        all.addAll(new ParameterCommands(table).all());
        all.addAll(new SessionCommands(parts.sessions(), parts.sessionsKilled(), parts.ids()).all());
        all.add(new ProfileCommand(parts.slow(), parts.filters()));
        all.addAll(new ServerInfoCommands(parts.process(), parts.clock(), parts.log(), parts.hooks(), parts.table())
                .all());
        return List.copyOf(all);
    }

    /** Returns the process-local {@code currentOp}, {@code killOp} and {@code top}, which routers do not use. */
    public static List<Command<?>> ofOperations(Parts parts, BooleanSupplier fsyncLocked) {
        List<Command<?>> all = new ArrayList<>(
                new OperationCommands(currentOperations(parts), parts.operations(), parts.filters(), fsyncLocked)
                        .all());
        all.add(DiagnosticSpecs.TOP.handle(
                (_, _) -> parts.counters().get().usage().toBson()));
        return List.copyOf(all);
    }

    /** Returns the source of {@code $currentOp}. */
    public static CurrentOperations currentOperations(Parts parts) {
        return new CurrentOperations(parts.process(), parts.operations(), parts.server(), parts.clock());
    }

    private static Map<String, Supplier<? extends BsonValue>> sections(Parts parts) {
        Map<String, Supplier<? extends BsonValue>> sections = new LinkedHashMap<>();
        sections.put(
                "connections",
                () -> parts.server().get().map(WireServer::connectionStatus).orElseGet(BsonDocument::new));
        sections.put(
                "network",
                () -> parts.server()
                        .get()
                        .map(server -> server.counters().network())
                        .orElseGet(BsonDocument::new));
        sections.put("opcounters", () -> parts.counters().get().toBson());
        sections.put("opLatencies", () -> parts.counters().get().usage().latencies());
        sections.put("asserts", () -> parts.counters().get().asserts());
        sections.put(
                "globalLock",
                () -> ActivitySections.globalLock(
                        parts.operations(),
                        parts.table().get(),
                        parts.clock().nanos() - parts.process().startedNanos()));
        sections.put("extra_info", ActivitySections::extraInfo);
        sections.put("mem", ProcessMemory::status);
        sections.put("memoryBudget", ProcessMemory::budget);
        sections.put(
                "logicalSessionRecordCache",
                () -> new BsonDocument(
                                "activeSessionsCount",
                                Counts.of(parts.sessions().sessions().size()))
                        .append("sessionsCollectionJobCount", new BsonInt32(0))); // there is no such collection
        sections.put("metrics", () -> metrics(parts));
        sections.put("ostraka", () -> ServerStatusCommand.ostraka(parts.process()));
        parts.sections().forEach((name, section) -> {
            if (!name.equals("metrics")) {
                sections.put(name, section);
            }
        });
        return sections;
    }

    /** A role's own {@code metrics} section adds to the shared one. */
    private static BsonDocument metrics(Parts parts) {
        BsonDocument metrics = new BsonDocument("cursor", parts.cursors().metrics())
                .append("commands", parts.counters().get().ofCommands());
        metrics.putAll(parts.counters().get().work().toBson());
        if (parts.sections().containsKey("metrics")) {
            metrics.putAll(parts.sections().get("metrics").get().asDocument());
        }
        return metrics;
    }
}
