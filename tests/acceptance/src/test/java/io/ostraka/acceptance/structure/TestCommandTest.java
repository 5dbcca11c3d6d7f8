package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.ostraka.testing.RepeatCommand;
import io.ostraka.testing.Seeds;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Checks the parts of {@code ./ostraka test NAME} that need no build. */
class TestCommandTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KeyRangesTest                         | layers/core                  | false
            placement.KeyRangesTest,SeededRaft*   | layers/core,layers/replication | false
            SeededRaftTest#fixedSeedsKeepRaftSafe | layers/replication           | false
            SeededRaftTest#fresh*                 | layers/replication           | true
            replication.raft.*Test                | layers/replication           | false
            HostFailureTest                       | tests/acceptance             | true
            PowerCutTest                          | tests/acceptance             | true
            """)
    void aNameSelectsItsModulesAndSuite(String name, String modules, boolean isLong) throws Exception {
        String found = run(0, "build-support/find-test.sh", name);
        assertThat(found).startsWith(modules + " ");
        assertThat(found.contains("long")).isEqualTo(isLong);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NoSuchTest                              | no test class is named NoSuchTest
            -o -Da=b NoSuchTest                     | no test class is named NoSuchTest
            KeyRangesTest,SeededRaftTest#noSuch*    | SeededRaftTest has no method named noSuch*
            GeneratedCasesTest                      | needs --reference DIR
            KeyRangesTest --seed x                  | --seed needs
            KeyRangesTest --seed 9223372036854775808 | --seed needs
            KeyRangesTest --repeat 0                | --repeat needs
            KeyRangesTest --modules                 | cannot be combined
            KeyRangesTest --long --part 1           | cannot be combined
            --define a=B NoSuchTest                 | no test class is named NoSuchTest
            --part 1                                | needs --long
            --long --part 99                        | needs the number of a part
            """)
    void invalidArgumentsFailBeforeTheBuild(String arguments, String message) throws Exception {
        assertThat(run(2, ("build-support/test.sh " + arguments).split(" "))).contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SeededRaftTest        | reference,long
            SeededRaftTest#fresh* | reference
            """)
    void onlyALongTestEnablesTheLongSuite(String name, String excluded) throws Exception {
        assertThat(run(1, "build-support/test.sh", name)).contains("-Dtest.excludedGroups=" + excluded + " ");
    }

    @Test
    void aFailurePrintsItsMethodAndSeed() {
        assertThat(commandsOf("passes")).isEmpty();
        assertThat(commandsOf("failsAtOneOfManySeeds"))
                .singleElement()
                .asString()
                .startsWith("./ostraka test FailingCases#failsAtOneOfManySeeds --seed 42");
        assertThat(commandsOf("failsInADynamicTest"))
                .singleElement()
                .asString()
                .startsWith("./ostraka test FailingCases#failsInADynamicTest --seed " + Seeds.fresh());
    }

    private static List<String> commandsOf(String method) {
        List<String> commands = new ArrayList<>();
        LauncherFactory.create(LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .build())
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectMethod(FailingCases.class, method))
                                .enableImplicitConfigurationParameters(false)
                                .configurationParameter("junit.jupiter.conditions.deactivate", "*")
                                .build(),
                        new RepeatCommand(commands::add));
        return commands;
    }

    private static String run(int status, String... script) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(Stream.of("bash"), Stream.of(script)).toList())
                .directory(new File("../.."))
                .redirectErrorStream(true);
        builder.environment().put("OSTRAKA_MAVEN", "echo");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(status);
        return output;
    }
}
