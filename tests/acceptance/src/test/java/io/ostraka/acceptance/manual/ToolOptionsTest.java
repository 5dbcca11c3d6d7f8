package io.ostraka.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Generates the page of the tools' options from their help. Run with {@code -Dmanual.write=true} to update it. */
class ToolOptionsTest {
    private static final Path PAGE = Path.of("../../docs/reference/tools.md");
    private static final List<String> COMMANDS = List.of(
            "init",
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
        try (ChildProcess process = ChildProcess.launch(_ -> false, (command + " --help").split(" ", -1))) {
            assertThat(process.await()).as(process.output()).isZero();
            String output = process.output();
            assertThat(output).contains("Usage: ostraka " + command);
            return output.substring(output.indexOf("Usage: ")).stripTrailing();
        }
    }
}
