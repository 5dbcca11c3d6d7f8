package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.OPERATION_FAILED;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.StableApi;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** Commands that describe the server process. */
final class ServerInfoCommands {

    private final ProcessInfo process;
    private final Clock clock;
    private final RecentLog log;
    private final ProcessHooks hooks;
    private final Supplier<CommandTable> table;

    ServerInfoCommands(
            ProcessInfo process, Clock clock, RecentLog log, ProcessHooks hooks, Supplier<CommandTable> table) {
        this.process = process;
        this.clock = clock;
        this.log = log;
        this.hooks = hooks;
        this.table = table;
    }

    List<Command<?>> all() {
        return List.of(
                DiagnosticSpecs.BUILD_INFO.handle((_, _) -> buildInfo()),
                DiagnosticSpecs.FEATURES.handle((_, _) -> new BsonDocument("js", BsonBoolean.FALSE)),
                DiagnosticSpecs.GET_CMD_LINE_OPTS.handle((_, _) -> commandLine()),
                DiagnosticSpecs.GET_FREE_MONITORING_STATUS.handle((_, _) -> text("state", "disabled")),
                DiagnosticSpecs.GET_LOG.handle((fields, _) -> recentLog(fields)),
                DiagnosticSpecs.HOST_INFO.handle((_, _) -> hostInfo()),
                DiagnosticSpecs.LIST_COMMANDS.handle((_, _) -> listCommands()),
                AdminSpecs.LOG_ROTATE.handle((_, _) -> rotate()),
                AdminSpecs.ROTATE_CERTIFICATES.handle((fields, _) -> rotateCertificates(fields)),
                DiagnosticSpecs.PING.handle((_, _) -> new BsonDocument()),
                AdminSpecs.SHUTDOWN.handle((fields, _) -> shutdown(fields)),
                DiagnosticSpecs.WHATSMYURI.handle((_, operation) -> whoAmI(operation)));
    }

    private static BsonDocument text(String name, String value) {
        return new BsonDocument(name, new BsonString(value));
    }

    private static BsonDocument whoAmI(Operation operation) {
        return text("you", operation.client().remote());
    }

    private BsonDocument buildInfo() {
        BsonArray version = new BsonArray();
        for (String part : ProcessInfo.COMPATIBLE_VERSION.split("\\.")) {
            version.add(new BsonInt32(Integer.parseInt(part)));
        }
        version.add(new BsonInt32(0));
        BsonDocument environment = text("target_arch", System.getProperty("os.arch"))
                .append("target_os", new BsonString(System.getProperty("os.name")));
        return text("version", ProcessInfo.COMPATIBLE_VERSION)
                .append("gitVersion", new BsonString(process.git()))
                .append("modules", new BsonArray())
                .append("allocator", new BsonString("system"))
                .append("javascriptEngine", new BsonString("quickjs"))
                .append("sysInfo", new BsonString("deprecated"))
                .append("versionArray", version)
                .append("openssl", text("running", "disabled"))
                .append("buildEnvironment", environment)
                .append("bits", new BsonInt32(64))
                .append("debug", BsonBoolean.FALSE)
                .append("maxBsonObjectSize", new BsonInt32(16 << 20))
                .append("storageEngines", new BsonArray(List.of(new BsonString("rocksdb"))))
                .append("ostraka", ServerStatusCommand.ostraka(process));
    }

    private BsonDocument commandLine() {
        BsonArray arguments = new BsonArray();
        process.arguments().forEach(argument -> arguments.add(new BsonString(argument)));
        return new BsonDocument("argv", arguments).append("parsed", process.settings());
    }

    private BsonDocument recentLog(Fields fields) {
        String name = fields.ownString();
        switch (name) {
            case "*" -> {
                return new BsonDocument(
                        "names", new BsonArray(List.of(new BsonString("global"), new BsonString("startupWarnings"))));
            }
            case "global", "startupWarnings" -> {
                BsonArray lines = new BsonArray();
                log.lines(name).forEach(line -> lines.add(new BsonString(line)));
                return new BsonDocument("totalLinesWritten", new BsonInt32((int) log.total(name))).append("log", lines);
            }
            default -> throw OPERATION_FAILED.because("No log named '%s'", name);
        }
    }

    private BsonDocument hostInfo() {
        Runtime runtime = Runtime.getRuntime();

        BsonDocument system = new BsonDocument("currentTime", new BsonDateTime(clock.wallMillis()))
                .append("hostname", new BsonString(process.host()))
                .append("cpuAddrSize", new BsonInt32(64))
                .append("memSizeMB", new BsonInt64(ProcessMemory.machineMegabytes()))
                .append("memLimitMB", new BsonInt64(ProcessMemory.limitMegabytes()))
                .append("numCores", new BsonInt32(runtime.availableProcessors()))
                .append("numCoresAvailableToProcess", new BsonInt32(runtime.availableProcessors()))
                .append("cpuArch", new BsonString(System.getProperty("os.arch")))
                .append("numaEnabled", BsonBoolean.valueOf(numaNodes() > 1))
                .append("numNumaNodes", new BsonInt32(numaNodes()));
        BsonDocument os = text("type", System.getProperty("os.name"))
                .append("name", new BsonString(System.getProperty("os.name")))
                .append("version", new BsonString(System.getProperty("os.version")));
        BsonDocument extra = text("kernelVersion", System.getProperty("os.version"));
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
            extra.append(
                    "maxOpenFiles", new BsonInt32(Math.clamp(unix.getMaxFileDescriptorCount(), 0, Integer.MAX_VALUE)));
        }
        return new BsonDocument("system", system).append("os", os).append("extra", extra);
    }

    /** Only Linux reports its NUMA nodes. Other systems count as one node, as in MongoDB. */
    private static int numaNodes() {
        int nodes = 1;
        while (Files.isDirectory(Path.of("/sys/devices/system/node/node" + nodes))) {
            nodes++;
        }
        return nodes;
    }

    private BsonDocument listCommands() {
        BsonDocument commands = new BsonDocument();
        for (Command<?> command : table.get().all()) {
            CommandRequirements needs = command.needs();
            BsonArray aliases = new BsonArray();
            command.aliases().forEach(alias -> aliases.add(new BsonString(alias)));
            commands.put(
                    command.name(),
                    new BsonDocument("aliases", aliases)
                            .append(
                                    "requiresAuth",
                                    BsonBoolean.valueOf(needs.scope() != CommandRequirements.Scope.NONE))
                            .append("secondaryOk", BsonBoolean.valueOf(needs.kind() != CommandRequirements.Kind.WRITE))
                            .append("adminOnly", BsonBoolean.valueOf(needs.adminOnly()))
                            .append(
                                    "apiVersions",
                                    new BsonArray(
                                            StableApi.hasCommand(command.name())
                                                    ? List.of(new BsonString("1"))
                                                    : List.of()))
                            .append("deprecatedApiVersions", new BsonArray()));
        }
        return new BsonDocument("commands", commands);
    }

    private BsonDocument rotate() {
        hooks.rotateLog();
        return new BsonDocument();
    }

    private BsonDocument rotateCertificates(Fields fields) {
        hooks.rotateCertificates(fields.string("message").orElse(""));
        return new BsonDocument();
    }

    private BsonDocument shutdown(Fields fields) {
        hooks.shutdown(fields.bool("force", false));
        return new BsonDocument();
    }
}
