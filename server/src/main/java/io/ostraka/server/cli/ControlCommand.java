package io.ostraka.server.cli;

import io.ostraka.server.control.ClusterController;
import io.ostraka.server.log.ServerLog;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/** Serves the JUnit extension on the standard streams. Input ends when the test JVM exits, even if it was killed. */
@NullMarked
final class ControlCommand {
    /** Distinguishes replies from the output of the JVM and the log. */
    private static final String REPLY_PREFIX = "ostraka-reply ";

    private ControlCommand() {}

    static ExitCode run(Console console) {
        // The log stays open for the shutdown hook that stops the cluster.
        ServerLog _ = ServerLog.quiet(console.out());
        console.abortOnFatalErrors();
        ClusterController controller = new ClusterController();
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                .lines()
                .forEach(request -> {
                    console.out()
                            .writeBytes(
                                    (REPLY_PREFIX + controller.apply(request) + "\n").getBytes(StandardCharsets.UTF_8));
                    console.out().flush();
                });
        return ExitCode.CLEAN;
    }
}
