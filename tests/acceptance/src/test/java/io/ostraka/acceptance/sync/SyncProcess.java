package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.sync.cli.SyncTool;
import io.ostraka.sync.client.Output;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** One run of {@code ostraka sync} on a thread of this JVM. */
public final class SyncProcess implements AutoCloseable {
    private final StringWriter output = new StringWriter();
    private final CompletableFuture<Boolean> stop = new CompletableFuture<>();
    private final CompletableFuture<Integer> exit;

    public SyncProcess(List<String> arguments) {
        PrintWriter writer = new PrintWriter(output);
        exit = CompletableFuture.supplyAsync(
                () -> SyncTool.run(arguments, new Output(writer, writer), stop),
                Thread.ofPlatform().daemon()::start);
    }

    /** Starts a step; the empty one copies and follows. */
    public static SyncProcess start(String step, String from, String to, String... options) {
        return new SyncProcess(Stream.concat(Stream.of(step, "--from", from, "--to", to), Stream.of(options))
                .filter(argument -> !argument.isEmpty())
                .toList());
    }

    public void awaitOutput(String text) {
        Awaiting.await(
                Duration.ofMinutes(2), () -> exit.isDone() || output.toString().contains(text));
        assertThat(output.toString()).contains(text);
    }

    public void awaitFollowing() {
        awaitOutput("Following the source");
    }

    public String exitsWith(int code) {
        int actual = exit.completeOnTimeout(-1, 3, TimeUnit.MINUTES).join();
        assertThat(actual).as("%s", output).isEqualTo(code);
        return output.toString();
    }

    /** Returns the output, whatever the exit code. */
    public String awaitExit() {
        assertThat(exit).succeedsWithin(Duration.ofMinutes(3));
        return output.toString();
    }

    @Override
    public void close() {
        stop.complete(true);
        exitsWith(0);
    }
}
