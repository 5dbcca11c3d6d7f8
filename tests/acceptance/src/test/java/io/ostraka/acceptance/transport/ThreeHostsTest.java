package io.ostraka.acceptance.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the shell blocks of the guides to three hosts in network namespaces. Namespace 0 is the workstation and the switch. */
@Tag("long")
@Timeout(900)
class ThreeHostsTest {
    private static final Pattern BLOCK = Pattern.compile("```sh\n# On (.*?)\n(.*?)```", Pattern.DOTALL);
    private static final Map<String, List<Integer>> HOSTS =
            Map.of("your workstation", List.of(0), "the first host", List.of(1), "each host", List.of(1, 2, 3));

    @TempDir
    Path directory;

    private final String prefix = "ostraka-test-" + ProcessHandle.current().pid() + "-";

    @ParameterizedTest
    @ValueSource(strings = {"three-hosts.md", "separate-processes.md"})
    void theGuideBuildsAClusterThatSurvivesTheLossOfAHost(String guide) throws Exception {
        Assumptions.assumeTrue(new ProcessBuilder("sh", "-c", "ip netns add " + prefix + 0)
                        .start()
                        .waitFor()
                == 0);
        try {
            run(0, """
                    ip link set lo up
                    ip link add switch up type bridge
                    ip address add 192.0.2.254/24 dev switch
                    """);
            shell(List.of(), 0, """
                    for n in 1 2 3; do
                      ip netns add $NS$n
                      ip -n ${NS}0 link add port$n type veth peer name eth0 netns $NS$n
                      ip -n ${NS}0 link set port$n master switch up
                      ip -n $NS$n address add 192.0.2.$n/24 dev eth0
                      ip -n $NS$n link set eth0 up
                      ip -n $NS$n link set lo up
                    done
                    """);
            // Both guides use the certificates of the first.
            List<MatchResult> blocks = new ArrayList<>(blocks(guide));
            if (!guide.equals("three-hosts.md")) {
                blocks.addFirst(blocks("three-hosts.md").getFirst());
            }
            String output = "";
            for (MatchResult block : blocks) {
                for (int host : HOSTS.get(block.group(1))) {
                    output = run(host, block.group(2));
                }
            }
            assertThat(output).contains("100 orders");
            run(0, "ip link set port1 down");
            assertThat(run(0, blocks.getLast().group(2))).contains("200 orders");
        } finally {
            shell(
                    List.of(),
                    0,
                    "for n in 0 1 2 3; do kill -9 $(ip netns pids $NS$n) || true; ip netns delete $NS$n || true; done");
        }
    }

    private static List<MatchResult> blocks(String guide) throws Exception {
        return BLOCK.matcher(Files.readString(Path.of("../../docs/operations", guide)))
                .results()
                .toList();
    }

    private String run(int host, String script) throws Exception {
        return shell(List.of("ip", "netns", "exec", prefix + host), host, script);
    }

    private String shell(List<String> runner, int host, String script) throws Exception {
        List<String> command = new ArrayList<>(runner);
        command.addAll(
                List.of("bash", "-ec", "server=(\"$@\"); ostraka() { \"${server[@]}\" \"$@\"; }\n" + script, "guide"));
        command.addAll(ChildProcess.command(ChildProcess.classPath(), "io.ostraka.server.cli.Main"));
        Path log = Files.createTempFile(directory, "output", ".log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.resolve(host == 0 ? "" : "192.0.2." + host).toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment()
                .putAll(Map.of(
                        "NS",
                        prefix,
                        "HOST",
                        "192.0.2." + host,
                        "ADMIN_PASSWORD",
                        "first",
                        "SHOP_PASSWORD",
                        "second",
                        "HOME",
                        directory.toString(),
                        "PATH",
                        Path.of("node_modules/.bin").toAbsolutePath() + ":" + System.getenv("PATH")));
        int status = builder.start().waitFor();
        String output = Files.readString(log);
        assertThat(status).as("%s", output).isZero();
        return output;
    }
}
