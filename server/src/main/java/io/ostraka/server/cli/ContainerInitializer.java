package io.ostraka.server.cli;

import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.ContainerOptions;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.server.process.StartRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the root user and runs the init scripts of the {@code mongo} image, on a temporary server in this JVM. */
@NullMarked
final class ContainerInitializer {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Path SCRIPTS = Path.of("/docker-entrypoint-initdb.d");

    /** Exists until the initialization has finished. It is empty until a script starts, and then has that script's path. */
    private static final String PROGRESS_FILE = "ostraka.initializing";

    /** Scripts run mongosh without an address. */
    private static final int SCRIPT_PORT = 27017;

    private final Console console;
    private final ContainerOptions options;
    private final Path dbpath;
    private final Path progress;

    ContainerInitializer(Console console, ContainerOptions options, Path dbpath) {
        this.console = console;
        this.options = options;
        this.dbpath = dbpath;
        progress = dbpath.resolve(PROGRESS_FILE);
    }

    /** Initializes a new data directory. It resumes an earlier attempt only if that started no script. */
    void run() {
        try {
            if (Stamp.isIn(dbpath) && !Files.exists(progress)) {
                return;
            }
            String unfinished = Stamp.isIn(dbpath) ? Files.readString(progress) : "";
            if (!unfinished.isEmpty()) {
                throw new StartRefused("The init script " + unfinished + " did not finish at the first start, and later"
                        + " scripts did not run. Start on a new volume to run them again, or delete " + progress
                        + " to start without them.");
            }
            List<Path> scripts = scripts();
            if (options.rootUser().isPresent() || !scripts.isEmpty()) {
                initialize(scripts);
            } else {
                Files.deleteIfExists(progress);
            }
        } catch (IOException e) {
            throw new StartRefused("Cannot initialize " + dbpath + ": " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartRefused("The initialization of " + dbpath + " was interrupted.");
        }
    }

    private static List<Path> scripts() throws IOException {
        if (!Files.isDirectory(SCRIPTS)) {
            return List.of();
        }
        List<Path> scripts;
        try (Stream<Path> files = Files.list(SCRIPTS)) {
            scripts = files.filter(file -> file.getFileName().toString().matches("[^.].*\\.(sh|js)"))
                    .sorted()
                    .toList();
        }
        for (Path script : scripts) {
            // Docker mounts an empty directory in place of a file that the host lacks.
            if (!Files.isRegularFile(script) || !Files.isReadable(script)) {
                throw new StartRefused(script + " is not a file that the server's user can read.");
            }
        }
        return scripts;
    }

    private void initialize(List<Path> scripts) throws IOException, InterruptedException {
        // Without scripts, another port keeps health checks from reaching the temporary server.
        List<String> arguments = options.initializationArguments(scripts.isEmpty() ? 0 : SCRIPT_PORT);
        ServerSettings settings =
                ServerSettings.parse("mongod", arguments).settings().orElseThrow();
        if (!StartParameters.honorsSystemUmask(settings.parameters())) {
            FilePermissions.restrictNewFiles();
        }
        console.catchSignals(ServerCommand.STOP_SECONDS);
        Durable.replace(progress, "");
        try (ServerLog log = ServerLog.open(
                        Optional.empty(), true, ServerLog.Rotation.RENAME, settings.verbosity(), console.out());
                ServerCommand.WithResources server = new ServerCommand.WithResources(
                        new ServerCommand(console, "mongod").process(settings, log, arguments), settings, _ -> {})) {
            if (!console.isStopRequested()) {
                options.rootUser().ifPresent(user -> createRootUser(server.member(), user));
            }
            if (console.isStopRequested()) {
                // No script has started, so the next start can still run all of them.
                return;
            }
            for (Path script : scripts) {
                Durable.replace(progress, script.toString());
                if (!runScript(script)) {
                    return;
                }
            }
            Files.delete(progress);
            Durable.sync(dbpath);
            LogEvent.log(
                    LOG.atInfo(), 20_009_303, "Initialized {directory}; restarting with the given options", dbpath);
        }
    }

    private static void createRootUser(MemberProcess member, ContainerOptions.RootUser user) {
        LocalConnection local = new LocalConnection(member.monitored().dispatcher(), Client.INTERNAL);
        boolean exists = !local.run("admin", new Document("usersInfo", user.name()))
                .getArray("users")
                .isEmpty();
        var _ = local.run(
                "admin",
                new Document(exists ? "updateUser" : "createUser", user.name())
                        .append("pwd", user.password())
                        .append("roles", List.of("root")));
        LogEvent.log(LOG.atInfo(), 20_009_301, "Created the root user {user}", user.name());
    }

    /** Runs a script. Returns false if the container was stopped first, and throws {@link StartRefused} if it fails. */
    private boolean runScript(Path script) throws IOException, InterruptedException {
        LogEvent.log(LOG.atInfo(), 20_009_302, "Running {script}", script);
        String file = script.toString();
        Process process = new ProcessBuilder(
                        file.endsWith(".sh")
                                ? List.of("bash", file)
                                : List.of(
                                        "mongosh",
                                        "--quiet",
                                        "--host",
                                        "127.0.0.1",
                                        options.database(),
                                        "--file",
                                        file))
                .inheritIO()
                .redirectInput(new File("/dev/null"))
                .start();
        while (!process.waitFor(100, TimeUnit.MILLISECONDS)) {
            if (console.isStopRequested()) {
                process.descendants().forEach(ProcessHandle::destroy);
                process.destroy();
                return false;
            }
        }
        if (process.exitValue() != 0) {
            throw new StartRefused("The init script " + script + " failed with exit code " + process.exitValue()
                    + ". Correct it, and start on a new volume to run the scripts again.");
        }
        return true;
    }
}
