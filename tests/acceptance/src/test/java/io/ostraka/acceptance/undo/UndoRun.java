package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.undo.cli.UndoTool;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;

/** Runs {@code ostraka undo} in this JVM. */
public final class UndoRun {
    private static final Pattern REVERT = Pattern.compile("--revert (\\S+) --apply");

    /** The output that immediately precedes the first write. */
    static final String BEFORE_WRITING = "--revert ";

    private final List<String> arguments;
    private final CompletableFuture<Boolean> stop = new CompletableFuture<>();
    private final Map<String, Runnable> hooks = new HashMap<>();

    public UndoRun(String uri, Object... options) {
        arguments = Stream.concat(Stream.of("--uri", uri), Stream.of(options).map(UndoRun::argument))
                .toList();
    }

    static String argument(Object value) {
        return value instanceof BsonTimestamp time ? new RequestedTime.ClusterTime(time).toString() : value.toString();
    }

    /** Returns the directory in the command that an undo printed. */
    public static String revertDirectory(String output) {
        Matcher matcher = REVERT.matcher(output);
        assertThat(matcher.find()).as(output).isTrue();
        return matcher.group(1);
    }

    UndoRun with(Object... options) {
        return new UndoRun(
                arguments.get(1),
                Stream.concat(arguments.stream().skip(2), Stream.of(options)).toArray());
    }

    List<String> arguments() {
        return arguments;
    }

    /** Runs an action on the tool's thread when it first prints a text. */
    UndoRun on(String text, Runnable action) {
        hooks.put(text, action);
        return this;
    }

    UndoRun stoppingAfterOneBatch() {
        return on(BEFORE_WRITING, () -> stop.complete(true));
    }

    public String succeeds() {
        return exitsWith(0);
    }

    public String exitsWith(int... codes) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output) {
            @Override
            public void println(String line) {
                super.println(line);
                hooks.keySet().stream()
                        .filter(line::contains)
                        .toList()
                        .forEach(text -> hooks.remove(text).run());
            }
        };
        int code = UndoTool.run(arguments, writer, writer, stop);
        assertThat(codes).as("%s: %s", arguments, output).contains(code);
        return output.toString();
    }
}
