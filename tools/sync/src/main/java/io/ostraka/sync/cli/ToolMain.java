package io.ostraka.sync.cli;

import io.ostraka.core.Allowed;
import io.ostraka.server.log.ServerLog;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Runs a tool as the program of its process, and asks it to stop on a signal. */
@NullMarked
public final class ToolMain {
    private static final int FAILED = 1;
    private static final long STOP_TIMEOUT_SECONDS = 30;

    /** A tool's work. It ends early if {@code stop} completes, and returns its exit code. */
    public interface Tool {
        int run(PrintWriter out, PrintWriter err, CompletableFuture<?> stop);
    }

    private ToolMain() {}

    @Allowed("the entry point owns the standard streams and signals")
    public static void run(Tool tool) {
        ServerLog log = ServerLog.quiet(System.err);
        CompletableFuture<Boolean> stop = new CompletableFuture<>();
        CompletableFuture<Integer> exit = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop.complete(true);
            Runtime.getRuntime()
                    .halt(exit.completeOnTimeout(FAILED, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .join());
        }));
        try {
            exit.complete(tool.run(
                    new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                    new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                    stop));
        } finally {
            exit.complete(FAILED);
            log.close();
        }
        System.exit(exit.join());
    }

    /** Hides connection strings in a parser's message. It quotes the arguments that it rejects, which can hold passwords. */
    public static String withoutUris(String message, List<String> arguments) {
        return arguments.stream()
                .map(argument -> argument.replaceFirst("^--[\\w-]+=", ""))
                .filter(argument -> argument.contains("://") || argument.indexOf('@') > 0)
                .sorted(Comparator.comparingInt(String::length).reversed())
                .reduce(message, (shown, uri) -> shown.replace(uri, "URI"));
    }
}
