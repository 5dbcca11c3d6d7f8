package io.ostraka.status;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import io.ostraka.server.options.OptionError;
import io.ostraka.status.RouterConnection.Unavailable;
import io.ostraka.sync.cli.ToolMain;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Output;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The entry point of {@code ostraka status}. */
@NullMarked
public final class StatusTool {
    private static final String NAME = "ostraka status";
    private static final int FAILED = 1;
    private static final int BAD_OPTION = 2;
    private static final int PROBLEMS = 3;
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** An overview fails if the config server primary steps down during it, so even a single check is retried. */
    private static final int MIN_ATTEMPTS = 2;

    private StatusTool() {}

    public static void main(String[] arguments) {
        ToolMain.run((out, err, stop) -> run(List.of(arguments), new Output(out, err), stop));
    }

    /** Runs the command and returns its exit code. Completing {@code stop} ends a wait after the current check. */
    public static int run(List<String> arguments, Output output, CompletableFuture<?> stop) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            output.result(StatusOptions.HELP);
            return 0;
        }
        try {
            StatusOptions options = StatusOptions.parse(arguments);
            try (RouterConnection source = options.connect()) {
                ClusterStatus status = poll(source, options.patience().orElse(Duration.ZERO), output, stop);
                output.result(options.json() ? status.toJson() : StatusText.of(status));
                return status.healthy() ? 0 : PROBLEMS;
            }
        } catch (OptionError e) {
            output.warn(NAME + ": " + ToolMain.withoutUris(String.valueOf(e.getMessage()), arguments) + "\nRun '" + NAME
                    + " --help' for the options.");
            return BAD_OPTION;
        } catch (Unavailable e) {
            output.warn(NAME + ": Cannot read the status. " + StatusText.printable(String.valueOf(e.getMessage())));
            return FAILED;
        }
    }

    /** Returns the first status without a problem, or the last one of the wait. */
    private static ClusterStatus poll(
            RouterConnection source, Duration patience, Output output, CompletableFuture<?> stop) throws Unavailable {
        Deadline deadline = new Deadline(Clock.SYSTEM, Clock.SYSTEM.nanos() + patience.toNanos());
        String reported = "";
        for (int attempt = 1; ; attempt++) {
            String reason;
            try {
                ClusterStatus status = ClusterStatus.of(source.run(Bsons.doc("clusterOverview", 1)));
                if (status.healthy() || deadline.hasPassed() || stop.isDone()) {
                    return status;
                }
                reason = status.problems().stream()
                        .map(ClusterStatus.Problem::title)
                        .collect(Collectors.joining("; "));
            } catch (Unavailable e) {
                if (!e.isRetryable() || stop.isDone() || (attempt >= MIN_ATTEMPTS && deadline.hasPassed())) {
                    throw e;
                }
                reason = String.valueOf(e.getMessage());
            }
            if (!patience.isZero() && !reason.equals(reported)) {
                output.warn("Waiting: " + StatusText.printable(reason));
                reported = reason;
            }
            Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        }
    }
}
