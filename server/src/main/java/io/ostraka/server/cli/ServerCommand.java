package io.ostraka.server.cli;

import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.console.HttpEndpoint;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.Member;
import io.ostraka.replicaset.StandaloneMode;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.HostOptions;
import io.ostraka.server.options.HttpOptions;
import io.ostraka.server.options.SecurityOptions;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.server.process.SelfAssembly;
import io.ostraka.server.process.StartParameters;
import io.ostraka.server.process.StartRefused;
import io.ostraka.server.process.Version;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.Stamp;
import io.ostraka.wire.common.ProcessHooks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code mongod}, {@code mongos} and {@code start}: one process, with the flags operators know. */
final class ServerCommand {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    static final long STOP_SECONDS = 30;

    private final Console console;
    private final String program;

    ServerCommand(Console console, String program) {
        this.console = console;
        this.program = program;
    }

    ExitCode run(List<String> arguments) {
        return run(
                arguments, Stream.concat(Stream.of(program), arguments.stream()).toList(), _ -> {});
    }

    /**
     * Runs the program.
     *
     * @param forkCommand the command of {@code ostraka} that {@code --fork} runs in the child process
     * @param dataCheck examines a member's data before the member accepts connections
     */
    ExitCode run(List<String> arguments, List<String> forkCommand, Consumer<Member> dataCheck) {
        ServerSettings.Parsed parsed = ServerSettings.parse(program, arguments);
        switch (parsed.only()) {
            case HELP -> {
                console.out().print(OptionsHelp.of(program));
                return ExitCode.CLEAN;
            }
            case VERSION -> {
                console.out()
                        .println(
                                !program.equals("mongos")
                                        ? "db version v" + ProcessInfo.COMPATIBLE_VERSION
                                        : "mongos version v" + ProcessInfo.COMPATIBLE_VERSION);
                console.out().println(Main.version(program));
                return ExitCode.CLEAN;
            }
            case OUTPUT_CONFIG -> {
                console.out().print(parsed.output());
                return ExitCode.CLEAN;
            }
            case SHUTDOWN -> {
                RunningServer.stop(lockedDirectory(parsed.settings().orElseThrow()), console.out());
                return ExitCode.CLEAN;
            }
            case NOTHING -> {
                // Go on below.
            }
        }
        ServerSettings settings = parsed.settings().orElseThrow();
        if (settings.security().isUndecided()) {
            settings.listenAddresses()
                    .requireLoopback(program.equals("mongod") ? "Use --auth or --keyFile" : "Use --keyFile");
        }
        Optional<String> exposed = settings.listenAddresses().exposed();
        if (settings.host().isPresent() && exposed.isPresent()) {
            settings.security().requireSafeBeyondLoopback("listen on " + exposed.get());
        }
        return settings.fork() && !Fork.isChild(console)
                ? new Fork(console).run(forkCommand)
                : serve(settings, arguments, dataCheck);
    }

    private ExitCode serve(ServerSettings settings, List<String> arguments, Consumer<Member> dataCheck) {
        boolean privateFiles = !StartParameters.honorsSystemUmask(settings.parameters());
        if (privateFiles) {
            FilePermissions.restrictNewFiles();
        }
        ServerLog.Rotation rotation =
                settings.logRotate().equals("reopen") ? ServerLog.Rotation.REOPEN : ServerLog.Rotation.RENAME;
        Optional<Path> logFile =
                settings.logpath().map(path -> Files.isDirectory(path) ? path.resolve(processName() + ".log") : path);
        try (ServerLog log =
                ServerLog.open(logFile, settings.logappend(), rotation, settings.verbosity(), console.out())) {
            LOG.atInfo()
                    .addKeyValue("id", 23403)
                    .addKeyValue("ctx", "initandlisten")
                    .addKeyValue(
                            "buildInfo",
                            new BsonDocument("version", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                                    .append("gitVersion", new BsonString(Version.git()))
                                    .append("modules", new BsonArray())
                                    .append("ostraka", new BsonString(Version.PROGRAM)))
                    .log("Build Info");
            settings.withoutEffect().forEach(option -> LogEvent.log(LOG.atWarn(), 20_000_041, "{option}", option));

            if (!logFile.equals(settings.logpath())) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_001_777,
                        "--logpath names a directory, so the log is in {file}",
                        logFile.orElseThrow());
            }
            StartupWarnings.files(settings.maxConns());
            ProcessSettings process = process(settings, log, arguments);
            StartupWarnings.key(process.key());
            StartupWarnings.accessControl(process.security().authorization());
            RunningServer.rename(processName());
            console.catchSignals(STOP_SECONDS);
            console.abortOnFatalErrors();
            console.onUserSignal(log::rotate);
            if (privateFiles && settings.role() != ServerSettings.Role.ROUTER && Stamp.isIn(settings.dbpath())) {
                FilePermissions.restrictExisting(settings.dbpath());
            }
            SelfAssembly.Settings assembly = settings.assembly().load();
            AutoCloseable server = start(process, settings, dataCheck);
            try (HttpEndpoint _ = settings.http().isEmpty()
                            ? null
                            : startHttp(settings.http().get(), process.security(), server);
                    SelfAssembly _ =
                            server instanceof WithResources own ? SelfAssembly.start(own.member, assembly) : null) {
                settings.pidfilepath().ifPresent(ServerCommand::writePid);
                if (settings.role() != ServerSettings.Role.ROUTER) {
                    RunningServer.register(lockedDirectory(settings), settings.pidfilepath());
                    if (process.parameters().strictStandalone()
                            && settings.host().isEmpty()) {
                        RunningServer.markInitialized(settings.dbpath());
                    }
                }
                Fork.tellReady(console);
                console.awaitStop();
                LOG.atInfo().addKeyValue("id", 23138).log("Shutting down");
            } finally {
                server.close();
                settings.pidfilepath().ifPresent(ServerCommand::deletePid);
            }
            return ExitCode.CLEAN;
        } catch (RuntimeException e) {
            Fork.tellFailed(console, e);
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private String processName() {
        return program.equals("start") ? "ostraka" : program;
    }

    private static Path lockedDirectory(ServerSettings settings) {
        return settings.host().isPresent() ? HostDirectory.own(settings.dbpath()) : settings.dbpath();
    }

    static HostSettings host(ProcessSettings process, ServerSettings settings) {
        HostOptions host = settings.host().orElseThrow();
        return new HostSettings(
                settings.dbpath(),
                host.address(),
                host.join(),
                host.profile(),
                process,
                WithResources.storage(settings),
                settings.oplog(),
                WithResources.orphanDelay(settings));
    }

    /** Why it does not start stands in the log too: there operators look, and programs that would try another port. */
    private static AutoCloseable start(ProcessSettings process, ServerSettings settings, Consumer<Member> dataCheck) {
        try {
            return switch (settings.role()) {
                case ROUTER ->
                    RouterProcess.start(process, settings.configdb().orElseThrow(), spillDirectory(), List.of());
                case HOST -> Host.start(host(process, settings));
                case ALONE, SHARD, CONFIG -> new WithResources(process, settings, dataCheck);
            };
        } catch (StartRefused refused) {
            if (refused.isPortInUse()) {
                LOG.atError()
                        .addKeyValue("id", 22856)
                        .addKeyValue("error", refused.getMessage())
                        .log("Error setting up listener");
            } else {
                LogEvent.log(LOG.atError(), 20_000_040, "Startup failed: {reason}", refused.getMessage());
            }
            throw refused;
        } catch (RuntimeException failed) {
            LogEvent.log(LOG.atError(), 20_000_039, "Startup failed: {reason}", Main.describe(failed));
            throw failed;
        }
    }

    ProcessSettings process(ServerSettings settings, ServerLog log, List<String> arguments) {
        List<String> shown = new ArrayList<>(program.equals("start") ? List.of("ostraka", program) : List.of(program));
        shown.addAll(SecurityOptions.redact(arguments));
        SecuritySettings security = settings.security().load();
        ProcessHooks hooks = new ProcessHooks() {
            @Override
            public void rotateCertificates(String message) {
                security.tls().ifPresent(tls -> tls.rotateCertificates(message));
            }

            @Override
            public void rotateLog() {
                log.rotate();
            }

            @Override
            public void verbosity(String component, int level) {
                log.verbosity(component, level);
            }

            @Override
            public void shutdown(boolean force) {
                console.stop();
            }

            @Override
            public void failed(Throwable cause) {
                console.abort(cause);
            }
        };
        return new ProcessSettings(
                settings.bindIps(),
                settings.port(),
                ProcessSettings.OPEN_KEY,
                Optional.empty(),
                ProcessSettings.Limits.ofConnections(settings.maxConns()),
                settings.slow(),
                log,
                hooks,
                shown,
                settings.shown(),
                StartParameters.of(settings.parameters()),
                Clock.SYSTEM,
                Ids.system(),
                security,
                Optional.empty());
    }

    static MemberProcess startMember(ProcessSettings process, ServerSettings settings, StorageResources resources) {
        return startMember(process, settings, resources, _ -> {});
    }

    private static MemberProcess startMember(
            ProcessSettings process, ServerSettings settings, StorageResources resources, Consumer<Member> dataCheck) {
        return MemberProcess.start(
                process,
                new MemberProcess.Settings(
                                WithResources.kind(settings.role()),
                                settings.dbpath(),
                                settings.replSet().orElse(StandaloneMode.DEFAULT_SET),
                                settings.replSet().isPresent(),
                                resources,
                                settings.oplog(),
                                WithResources.orphanDelay(settings),
                                Balancer.Limits.DEFAULT)
                        .withConsent(settings.upgrade() ? FormatRaise.Consent.OPERATOR : FormatRaise.Consent.NONE),
                dataCheck);
    }

    /** A member and the storage resources of its JVM. */
    static final class WithResources implements AutoCloseable {
        private final StorageResources resources;
        private final MemberProcess member;

        WithResources(ProcessSettings process, ServerSettings settings, Consumer<Member> dataCheck) {
            if (!Files.isDirectory(settings.dbpath())) {
                throw new StartRefused("The data directory " + settings.dbpath()
                        + " does not exist. Create it, or specify another with --dbpath.");
            }
            resources = StorageResources.openWithBallast(storage(settings));
            try {
                member = startMember(process, settings, resources, dataCheck);
            } catch (RuntimeException e) {
                resources.close();
                throw e;
            }
        }

        MemberProcess member() {
            return member;
        }

        private static MemberProcess.Kind kind(ServerSettings.Role role) {
            return switch (role) {
                case CONFIG -> MemberProcess.Kind.CONFIG;
                case SHARD -> MemberProcess.Kind.SHARD;
                case ALONE, ROUTER, HOST -> MemberProcess.Kind.ALONE;
            };
        }

        private static long orphanDelay(ServerSettings settings) {
            String name = "orphanCleanupDelaySecs";
            return parameter(settings, name).orElse("-1").equals("-1")
                    ? MemberProcess.Settings.DEFAULT_ORPHAN_DELAY
                    : number(settings, name, 0) * 1_000;
        }

        private static StorageLimits storage(ServerSettings settings) {
            return limits(settings)
                    .withVerification(
                            number(settings, "startupVerificationMegabytes", StorageLimits.DEFAULT.verifyBytes() >> 20)
                                    << 20)
                    .withDiskReserve(
                            number(settings, MemberProcess.DISK_RESERVE, StorageLimits.DEFAULT.diskReserveBytes() >> 20)
                                    << 20);
        }

        private static StorageLimits limits(ServerSettings settings) {
            try {
                return StorageLimits.forCache(
                                settings.cacheBytes(),
                                parameter(settings, "rocksdbOptions").orElse(""))
                        .withCompressor(settings.compressor());
            } catch (CommandException e) {
                throw new StartRefused(e.getMessage());
            }
        }

        private static Optional<String> parameter(ServerSettings settings, String name) {
            return settings.parameters().stream()
                    .filter(parameter -> parameter.startsWith(name + "="))
                    .map(parameter -> parameter.substring(name.length() + 1))
                    .findFirst();
        }

        private static long number(ServerSettings settings, String name, long otherwise) {
            String value = parameter(settings, name).orElse(Long.toString(otherwise));
            if (!value.matches("\\d{1,12}")) {
                throw new StartRefused("--setParameter " + name + " takes an integer, not '" + value + "'.");
            }
            return Long.parseLong(value);
        }

        @Override
        public void close() {
            member.leave();
            member.close();
            resources.close();
        }
    }

    private static void writePid(Path path) {
        try {
            Files.writeString(path, ProcessHandle.current().pid() + "\n", StandardCharsets.UTF_8);
            FilePermissions.publish(path);
        } catch (IOException e) {
            throw new StartRefused("The pid file " + path + " cannot be written: " + e.getMessage());
        }
    }

    private static void deletePid(Path path) {
        try {
            // The path may be a device, or another server may have written its own ID since.
            if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
                    && Files.readString(path).equals(ProcessHandle.current().pid() + "\n")) {
                Files.delete(path);
            }
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_038, "The pid file {path} cannot be deleted", path);
        }
    }

    private static Optional<Path> spillDirectory() {
        return Optional.ofNullable(System.getenv(RouterProcess.SPILL_VARIABLE))
                .filter(name -> !name.isEmpty())
                .map(Path::of);
    }

    private static HttpEndpoint startHttp(HttpOptions options, SecuritySettings security, AutoCloseable server) {
        if (server instanceof Host host) {
            return HttpStartup.start(options, security.authorization(), security.tls(), host::monitored);
        }
        MonitoredProcess process = server instanceof RouterProcess router
                ? router.monitored()
                : ((WithResources) server).member.monitored();
        return HttpStartup.start(options, security.authorization(), security.tls(), () -> List.of(process));
    }
}
