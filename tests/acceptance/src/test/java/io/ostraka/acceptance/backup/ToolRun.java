package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.cli.BackupTool;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;

/** One run of {@code ostraka backup} or {@code ostraka restore} on a thread of this JVM. */
public final class ToolRun implements AutoCloseable {
    private final StringWriter output = new StringWriter();
    private final CompletableFuture<Boolean> stop = new CompletableFuture<>();
    private final CompletableFuture<Integer> exit;

    ToolRun(Object... arguments) {
        PrintWriter writer = new PrintWriter(output);
        exit = CompletableFuture.supplyAsync(
                () -> BackupTool.run(
                        Stream.of(arguments).map(String::valueOf).toList(), new Reporter(writer, writer, false), stop),
                Thread.ofPlatform().daemon()::start);
    }

    public static String succeeds(Object... arguments) {
        return new ToolRun(arguments).exitsWith(0);
    }

    public static String fails(Object... arguments) {
        return new ToolRun(arguments).exitsWith(1);
    }

    /** Returns once the archive is restorable. */
    public static ToolRun follow(String uri, Path archive, Object... options) {
        ToolRun run = new ToolRun(Stream.concat(
                        Stream.of("backup", "--follow", "--network-only", "--uri", uri, "--to", archive),
                        Stream.of(options))
                .toArray());
        run.awaitOutput("covers");
        return run;
    }

    public static String time(BsonTimestamp time) {
        return Integer.toUnsignedString(time.getTime()) + ":" + Integer.toUnsignedString(time.getInc());
    }

    public String awaitOutput(String text) {
        Awaiting.await(() -> exit.isDone() || output.toString().contains(text));
        assertThat(output.toString()).contains(text);
        return output.toString();
    }

    String exitsWith(int code) {
        int actual = exit.join();
        assertThat(actual).as("%s", output).isEqualTo(code);
        return output.toString();
    }

    @Override
    public void close() {
        stop.complete(true);
        exitsWith(0);
    }
}
