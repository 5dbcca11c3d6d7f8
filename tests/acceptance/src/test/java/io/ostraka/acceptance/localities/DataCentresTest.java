package io.ostraka.acceptance.localities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ostraka.acceptance.localities.DataCentreRun.Scenario;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the table of docs/operations/data-centres.md under load, with 20 ms between the localities. It needs the right to create
 * network namespaces. A failed run keeps the logs and data of its hosts.
 */
@NullMarked
@Tag("long")
@Timeout(1_800)
class DataCentresTest {
    private static final long SEED = Seeds.fixed(141L);

    private final String prefix = "ostraka-sites-" + ProcessHandle.current().pid() + "-";
    private final Path directory;

    DataCentresTest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        this.directory = directory;
    }

    @Test
    void threeLocalitiesContinueWithoutAnyOne() throws Exception {
        run(Scenario.THREE_LOCALITIES);
    }

    @Test
    void twoPlusOneLosesOnlyTheLastWritesOfThePreferredLocality() throws Exception {
        run(Scenario.TWO_PLUS_ONE);
    }

    @Test
    void twoPlusTwoIsRecoveredWithoutLoss() throws Exception {
        run(Scenario.TWO_PLUS_TWO);
    }

    @Test
    void twoRecoveredSidesStopUntilTheOperatorChooses() throws Exception {
        run(Scenario.BOTH_SIDES_RECOVERED);
    }

    private void run(Scenario scenario) throws Exception {
        try {
            assumeTrue(Files.isWritable(Path.of(TunDevice.CLONE_DEVICE)) && forEachSite("ip netns add $ns"));
            List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", prefix + Network.CLIENTS));
            command.addAll(ChildProcess.command(
                    ChildProcess.classPath(),
                    DataCentreRun.class.getName(),
                    scenario.name(),
                    prefix,
                    directory.toString(),
                    Long.toString(SEED)));
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            Thread output =
                    Thread.ofVirtual().start(() -> process.inputReader().lines().forEach(System.out::println));
            int exitCode = process.waitFor();
            output.join();
            assertThat(exitCode)
                    .as("The exit code of the run, whose output is above. The logs are in %s", directory)
                    .isZero();
        } finally {
            forEachSite("kill -9 $(ip netns pids $ns) 2> /dev/null; ip netns delete $ns");
        }
    }

    private boolean forEachSite(String script) throws IOException, InterruptedException {
        boolean succeeded = true;
        for (int site = 0; site < Network.SITES; site++) {
            ProcessBuilder shell = new ProcessBuilder("sh", "-c", script);
            shell.environment().put("ns", prefix + site);
            succeeded &= shell.start().waitFor() == 0;
        }
        return succeeded;
    }
}
