package io.ostraka.server.cli;

import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.training.TrainingWorkload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The run from which the startup cache is created: three hosts and two replica sets serve common requests. An embedded cluster only starts. */
@NullMarked
final class Training {
    private static final Duration DURATION = Duration.ofSeconds(25);

    /** The build waits for the training, and can continue without its cache. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    private Training() {}

    static ExitCode run(Console console) {
        console.abortOnFatalErrors();
        console.abortAfter(LIMIT, "The training run did not end within " + LIMIT.toMinutes() + " minutes");
        train(console, () -> {
                    long end = Clock.SYSTEM.nanos() + DURATION.toNanos();
                    return _ -> Clock.SYSTEM.nanos() < end;
                })
                .forEach((command, reply) -> console.err().println(command + " failed: " + reply));
        return ExitCode.CLEAN;
    }

    /** Returns the last error reply to each command that failed. {@code proceed} is called once the servers have started. */
    static Map<String, String> train(Console console, Supplier<IntPredicate> proceed) {
        try (ServerLog log = ServerLog.quiet(console.err());
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withInMemory(false), log, ClusterCommand.hooks(console, log));
                TrainingMembers members = new TrainingMembers(console, log, cluster.folder());
                TrainingHosts hosts = new TrainingHosts()) {
            String router = hosts.start(console, log, cluster.folder());
            List<String> primaries = List.of(members.start("single", 1), members.start("replicated", 3));
            return TrainingWorkload.run(router, primaries, proceed.get());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
