package io.ostraka.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.cli.BackupTool;
import io.ostraka.lab.cli.LabCommand;
import io.ostraka.status.RecoverTool;
import io.ostraka.status.StatusTool;
import io.ostraka.sync.cli.SyncTool;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.cli.UndoTool;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Generates the page of the tools' options from their help. Run with {@code -Dmanual.write=true} to update it. */
class ToolOptionsTest {
    private static final Path PAGE = Path.of("../../docs/reference/tools.md");
    private static final List<String> COMMANDS = List.of(
            "init",
            "status",
            "recover",
            "cluster",
            "demo",
            "backup",
            "restore",
            "undo",
            "sync",
            "sync check",
            "sync verify",
            "sync cutover",
            "sync finish",
            "sync abort",
            "lab");

    @Test
    void thePageMatchesTheHelpOfEachCommand() throws IOException {
        StringBuilder page = new StringBuilder("""
                # Options of the tools

                <!-- Generated: run ToolOptionsTest with -Dmanual.write=true. -->

                The servers have [their own page](options.md).
                """);
        for (String command : COMMANDS) {
            page.append("\n## ostraka ")
                    .append(command)
                    .append("\n\n```text\n")
                    .append(help(command))
                    .append("\n```\n");
        }
        if (Boolean.getBoolean("manual.write")) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("tools.md is generated: run this test with -Dmanual.write=true")
                .isEqualTo(page.toString());
    }

    private static String help(String command) {
        List<String> words = List.of((command + " --help").split(" ", -1));
        List<String> options = words.subList(1, words.size());
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text);
        CompletableFuture<Void> stop = new CompletableFuture<>();
        int exitCode = switch (words.getFirst()) {
            case "backup", "restore" -> BackupTool.run(words, new Reporter(writer, writer, false), stop);
            case "undo" -> UndoTool.run(options, writer, writer, stop);
            case "status" -> StatusTool.run(options, new Output(writer, writer), stop);
            case "recover" -> RecoverTool.run(options, new Output(writer, writer), stop);
            case "sync" -> SyncTool.run(options, new Output(writer, writer), stop);
            case "lab" -> LabCommand.run(options, writer, writer, false);
            default -> runInChildProcess(words, writer);
        };
        String output = text.toString();
        assertThat(exitCode).as(output).isZero();
        assertThat(output).contains("Usage: ostraka " + command);
        return output.substring(output.indexOf("Usage: ")).stripTrailing();
    }

    private static int runInChildProcess(List<String> words, PrintWriter writer) {
        try (ChildProcess process = ChildProcess.launch(_ -> false, words.toArray(String[]::new))) {
            int exitCode = process.await();
            writer.print(process.output());
            return exitCode;
        }
    }
}
