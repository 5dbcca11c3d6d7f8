package io.ostraka.server.cli;

import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.training.TrainedClasses;
import io.ostraka.server.training.TrainingWorkload;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** The run from which the startup cache is made: a sharded cluster and two replica sets that serve common requests. */
@NullMarked
final class Training {

    private static final Duration DURATION = Duration.ofSeconds(25);

    private Training() {}

    /** Trains, and writes the list of {@link TrainedClasses} to the file that the argument names, if there is one. */
    static ExitCode run(Console console, List<String> arguments) {
        long end = Clock.SYSTEM.nanos() + DURATION.toNanos();
        Runnable training = () -> train(console, _ -> Clock.SYSTEM.nanos() < end)
                .forEach((command, reply) -> console.err().println(command + " failed: " + reply));
        try {
            if (arguments.isEmpty()) {
                training.run();
            } else {
                TrainedClasses.record(Path.of(arguments.getFirst()), training);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ExitCode.CLEAN;
    }

    /** Returns the last error reply to each command that failed. */
    static Map<String, String> train(Console console, IntPredicate proceed) {
        List<MemberProcess> members = new ArrayList<>();
        try (ServerLog log = ServerLog.quiet(console.err());
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withInMemory(false), log, ClusterCommand.hooks(console, log));
                StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            try {
                List<String> primaries = new ArrayList<>();
                for (int size : List.of(1, 3)) {
                    String name = "training" + size;
                    List<String> hosts = new ArrayList<>();
                    for (int i = 0; i < size; i++) {
                        Path folder = Files.createDirectory(cluster.folder().resolve(name + "-" + i));
                        List<String> options = List.of("--port", "0", "--replSet", name, "--dbpath", folder.toString());
                        ServerSettings settings = ServerSettings.parse("mongod", options)
                                .settings()
                                .orElseThrow();
                        members.add(ServerCommand.startMember(
                                new ServerCommand(console, "mongod").process(settings, log, options),
                                settings,
                                resources));
                        hosts.add(members.getLast().address());
                    }
                    primaries.add(TrainingWorkload.initiate(name, hosts));
                }
                return TrainingWorkload.run("127.0.0.1:" + cluster.port(), primaries, proceed);
            } finally {
                members.forEach(MemberProcess::close);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
