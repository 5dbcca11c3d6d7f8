package io.ostraka.server.cli;

import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.training.TrainedClasses;
import io.ostraka.server.training.TrainingWorkload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** The run from which the startup cache is made: a sharded cluster and two replica sets that serve common requests. */
@NullMarked
final class Training {

    private static final Duration DURATION = Duration.ofSeconds(25);

    /** Servers precompile only what the training compiled, and two cores need this long to compile all of it. */
    private static final Duration PRECOMPILE_DURATION = Duration.ofSeconds(60);

    private static final int EMBEDDED_ROUNDS = 50;

    private Training() {}

    /**
     * Trains briefly in this JVM. With {@code --precompile DIRECTORY}, trains longer with a {@link TrainingRouter}, and
     * writes each program's list of {@link TrainedClasses}.
     */
    static ExitCode run(Console console, List<String> arguments) {
        try {
            if (arguments.size() == 3 && arguments.getFirst().equals(TrainingRouter.OPTION)) {
                TrainedClasses.record(
                        Path.of(arguments.get(1), "mongos.classes"),
                        () -> TrainingRouter.serve(console, arguments.get(2)));
            } else if (arguments.size() == 2 && arguments.getFirst().equals("--precompile")) {
                Path directory = Files.createDirectories(Path.of(arguments.get(1)));
                TrainedClasses.record(
                        directory.resolve("mongod.classes"),
                        () -> trainFor(console, PRECOMPILE_DURATION, Optional.of(directory)));
            } else {
                trainFor(console, DURATION, Optional.empty());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ExitCode.CLEAN;
    }

    private static void trainFor(Console console, Duration duration, Optional<Path> routerFiles) {
        long end = Clock.SYSTEM.nanos() + duration.toNanos();
        train(console, routerFiles, _ -> Clock.SYSTEM.nanos() < end)
                .forEach((command, reply) -> console.err().println(command + " failed: " + reply));
    }

    /** Returns the last error reply to each command that failed. */
    static Map<String, String> train(Console console, Optional<Path> routerFiles, IntPredicate proceed) {
        try (ServerLog log = ServerLog.quiet(console.err());
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withInMemory(false), log, ClusterCommand.hooks(console, log));
                TrainingMembers members = new TrainingMembers(console, log, cluster.folder())) {
            List<String> primaries = List.of(members.start("single", 1), members.start("replicated", 3));
            String embedded = "127.0.0.1:" + cluster.port();
            if (routerFiles.isEmpty()) {
                return TrainingWorkload.run(embedded, primaries, proceed);
            }
            String config = "config/" + members.start("config", 1, "--configsvr");
            try (TrainingRouter router = TrainingRouter.start(console, routerFiles.get(), config)) {
                for (String shard : List.of("shard0", "shard1", "shard2")) {
                    TrainingWorkload.addShard(router.address(), shard + "/" + members.start(shard, 1, "--shardsvr"));
                }
                Map<String, String> errors = TrainingWorkload.run(router.address(), primaries, proceed);
                errors.putAll(TrainingWorkload.runIdleMigrations(router.address()));
                // The members' cache also starts `ostraka cluster`, which needs the classes of an embedded router.
                errors.putAll(TrainingWorkload.run(embedded, List.of(), round -> round <= EMBEDDED_ROUNDS));
                return errors;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
