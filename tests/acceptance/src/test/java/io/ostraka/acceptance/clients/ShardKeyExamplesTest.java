package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Clients;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the scripts in {@code examples/} and checks that each bad key shows a problem and each good key none. */
class ShardKeyExamplesTest {
    private static final Pattern RESULT =
            Pattern.compile("(good|bad) .*hot shard +(\\d+)%, shards per query (\\d+), largest value (\\d+)%");

    @Test
    @Tag("long")
    void goodKeysAvoidTheProblemsOfBadKeys() throws IOException {
        Clients.assumePresent();
        String script;
        try (Stream<Path> files = Files.list(Path.of("../../examples").toRealPath())) {
            script = files.filter(file -> file.toString().endsWith(".js") && !file.endsWith("compare.js"))
                    .sorted()
                    .map(file -> "load('" + file + "');\n")
                    .collect(Collectors.joining());
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start()) {
            Clients.Ran result = Clients.mongoshFile(cluster.connectionString(), script);
            assertThat(result.exitCode()).as(result.output()).isZero();
            assertThat(RESULT.matcher(result.output()).results()).hasSize(17).allSatisfy(row -> {
                boolean good = Integer.parseInt(row.group(2)) <= 45
                        && row.group(3).equals("1")
                        && row.group(4).equals("0");
                assertThat(good ? "good" : "bad").as(row.group()).isEqualTo(row.group(1));
            });
            assertThat(result.output())
                    .containsPattern("no zones +fast shard has 0%")
                    .containsPattern("advanced +fast shard has 100% of the new documents and 0 old");
        }
    }
}
