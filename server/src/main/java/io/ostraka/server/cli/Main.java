package io.ostraka.server.cli;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.admin.StartupParameterException;
import io.ostraka.core.error.CommandException;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.Spelling;
import io.ostraka.server.process.Carriers;
import io.ostraka.server.process.SpareCarriers;
import io.ostraka.server.process.StartRefused;
import io.ostraka.server.process.Version;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.directory.FolderRefused;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The program {@code ostraka}. */
public final class Main {
    private static final String HELP = """
            Usage: ostraka COMMAND [OPTION ...]

              start     Start a host of a cluster: a router, and the members that the cluster gives it
              init      Create a cluster on a host, once
              status    Show the hosts, replica sets and problems of a cluster
              recover   Restore the replica sets that have lost their majority
              cluster   Start a complete sharded cluster in one process
              demo      Start a cluster with the web console and a sample workload
              mongod    Start a replica set member, a shard (--shardsvr) or a config server (--configsvr)
              mongos    Start a router (--configdb SET/HOST:PORT)
              backup    Back up a running cluster or replica set, or verify a backup
              restore   Restore a backup into new data directories
              undo      Undo a mistaken write or drop, for one tenant or collection
              sync      Move a live deployment from or to MongoDB
              lab       Compare shard keys on your documents and queries
              test      Run the tests (from a source tree)
              build     Build the server (from a source tree)
              bench     Run benchmarks (from a source tree)
              package   Write the release archives to dist/ (from a source tree)
              install   Install the Maven artifacts locally (from a source tree)
              version   Print the version

            ostraka COMMAND --help lists a command's options. The manual starts at docs/README.md.
            """;

    private Main() {}

    public static void main(String[] arguments) {
        Carriers.raise();
        Console console = new Console();
        Optional<String> unsafe = JavaRelease.whyUnsafe(Runtime.version());
        if (unsafe.isPresent()) {
            console.err().println("ostraka: " + unsafe.get());
            console.exit(ExitCode.FAILED);
        }
        String command = arguments.length == 0 ? "help" : arguments[0];
        SpareCarriers.acquire();
        List<String> rest = Arrays.asList(arguments).subList(Math.min(1, arguments.length), arguments.length);
        try {
            ExitCode code = run(console, command, rest);
            console.exit(code);
        } catch (OptionError | StartupParameterException e) {
            console.err().println("ostraka: " + describe(e));
            console.exit(ExitCode.BAD_OPTION);
        } catch (StartRefused e) {
            console.err().println("ostraka: " + e.getMessage());
            console.exit(e.isPortInUse() ? ExitCode.PORT_IN_USE : ExitCode.FAILED);
        } catch (FolderRefused | UncheckedIOException | StorageFailure | RaftFailure | CommandException e) {
            console.err().println("ostraka: " + e.getMessage());
            console.exit(ExitCode.FAILED);
        } catch (RuntimeException e) {
            // Without an explicit exit, the shutdown hook would wait for this thread until its timeout.
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
            console.exit(ExitCode.UNEXPECTED);
        }
    }

    /** Returns the message of a failed start, with the nearest known name for an unknown parameter. */
    static String describe(RuntimeException failure) {
        return failure.getMessage()
                + (failure instanceof StartupParameterException e ? Spelling.suggest(e.name(), e.alternatives()) : "");
    }

    private static ExitCode run(Console console, String command, List<String> arguments) {
        return switch (command) {
            case "cluster", "demo" -> {
                FilePermissions.restrictNewFiles();
                yield ClusterCommand.run(console, arguments, command.equals("demo"));
            }
            case "train" -> Training.run(console); // for the launcher
            case "lab" -> runTool("io.ostraka.lab.cli.LabCommand", arguments);
            case "undo" -> runTool("io.ostraka.undo.cli.UndoTool", arguments);
            case "status" -> runTool("io.ostraka.status.StatusTool", arguments);
            case "recover" -> runTool("io.ostraka.status.RecoverTool", arguments);
            case "sync" -> runTool("io.ostraka.sync.cli.SyncTool", arguments);
            case "backup", "restore" ->
                runTool(
                        "io.ostraka.backup.cli.BackupTool",
                        Stream.concat(Stream.of(command), arguments.stream()).toList());
            case "admin-command" -> AdminCommand.run(console, arguments); // for the Helm chart
            case "container" -> ContainerCommand.run(console, arguments); // for the mongo image
            case "junit-server" -> ControlCommand.run(console);
            case "init" -> InitCommand.run(console, arguments);
            case "mongod", "mongos", "start" -> new ServerCommand(console, command).run(arguments);
            case "version", "--version" -> {
                console.out().println(version("ostraka"));
                console.out().println("Java " + Runtime.version());
                yield ExitCode.CLEAN;
            }
            case "help", "--help", "-h" -> {
                console.out().print(HELP);
                yield ExitCode.CLEAN;
            }
            default ->
                throw new OptionError("'" + command + "' is not a command; run 'ostraka help' for a list."
                        + Spelling.suggest(command, commands()));
        };
    }

    /** Runs a tool that depends on this module. The release archives have all tools on one class path. */
    private static ExitCode runTool(String mainClass, List<String> arguments) {
        try {
            Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object)
                    arguments.toArray(String[]::new));
            return ExitCode.CLEAN;
        } catch (ClassNotFoundException e) {
            throw new OptionError(mainClass + " is not on the class path. Use the ostraka launcher.");
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(mainClass + " failed", e);
        }
    }

    private static List<String> commands() {
        return HELP.lines()
                .filter(line -> line.startsWith("  "))
                .map(line -> line.strip().split(" ", 2)[0])
                .toList();
    }

    static String version(String program) {
        return program + ": Ostraka " + Version.PROGRAM + " (" + Version.git()
                + "), compatible with clients of MongoDB " + ProcessInfo.COMPATIBLE_VERSION;
    }
}
