package io.ostraka.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Clients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell blocks of two guides. Linux namespaces keep their ports private and end their servers. */
@Tag("long")
@Timeout(600)
class MultiTenantGuideTest {
    private static final String ISOLATED = "unshare --net --pid --mount-proc --kill-child";
    private static final String PRELUDE = """
            ip link set lo up
            server=("$@")
            ostraka() { "${server[@]}" "$@"; }
            """;

    @Test
    void aTenantIsSeenLimitedMovedAndErased(@TempDir Path directory) throws Exception {
        assertThat(run(Files.readString(Path.of("../../docs/guides/multi-tenant.md")), directory))
                .contains("on its shard");
    }

    @Test
    void aReplicaSetGrowsAndGoesBackOnceOnTheWay(@TempDir Path directory) throws Exception {
        String page = Files.readString(Path.of("../../docs/guides/growing-a-replica-set.md"));
        String path = page.substring(0, page.indexOf("## 5."))
                + page.substring(page.indexOf("## Go back"))
                + page.substring(page.indexOf("## 3."), page.indexOf("## Go back"));
        assertThat(run(path, directory))
                .contains("The best key is {tenant: 1, _id: 1}", "Shard west", "app 127.0.0.1 desk.tickets");
    }

    /** Checks that a guide prints what it shows, and returns its output. */
    private static String run(String path, Path directory) throws Exception {
        Clients.assumePresent();
        Assumptions.assumeTrue(new ProcessBuilder("sh", "-c", ISOLATED + " ip link set lo up")
                        .start()
                        .waitFor()
                == 0);
        List<String> command = new ArrayList<>(List.of(ISOLATED.split(" ", -1)));
        command.addAll(List.of("bash", "-ec", PRELUDE + String.join("", blocks(path, "sh")), "guide"));
        command.addAll(ChildProcess.command(ChildProcess.classPath(), "io.ostraka.server.cli.Main"));
        Path log = directory.resolve("guide-output.txt");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("PATH", Path.of("node_modules/.bin").toAbsolutePath() + ":" + System.getenv("PATH"));
        Process shell = builder.start();
        try {
            int status = shell.waitFor();
            String output = Files.readString(log);
            assertThat(status).as("%s", output).isZero();
            assertThat(output).containsSubsequence(blocks(path, "text"));
            return output;
        } finally {
            shell.destroyForcibly().waitFor();
        }
    }

    private static List<String> blocks(String page, String language) {
        return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
                .matcher(page)
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
