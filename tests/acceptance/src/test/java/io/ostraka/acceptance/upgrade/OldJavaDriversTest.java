package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the Java drivers that log in with {@code OP_QUERY}, against a router and a member. */
@Tag("long")
class OldJavaDriversTest {
    @ParameterizedTest
    @CsvSource({"3.12.14, mongo-java-driver", "4.2.3, mongodb-driver-sync mongodb-driver-core bson"})
    void logsInAndWorks(String version, String artifacts, @TempDir Path directory) throws IOException {
        List<String> jars = new ArrayList<>();
        for (String artifact : artifacts.split(" ", -1)) {
            jars.add(ReleaseLibraries.driver(artifact, version).toString());
        }
        Path source = directory.resolve("OldDriverClient.java");
        try (InputStream in = OldJavaDriversTest.class.getResourceAsStream("OldDriverClient.java.txt")) {
            Files.copy(in, source);
        }
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1).withAuthentication("secret"))) {
            String[] uris = {
                cluster.connectionString(),
                withOption(cluster.connectionString(), "authMechanism=SCRAM-SHA-1"),
                cluster.shardConnectionString(0)
            };
            try (ChildProcess client = ChildProcess.startCommand(
                    ChildProcess.command(String.join(":", jars), source.toString(), uris),
                    line -> line.startsWith("result "))) {
                assertThat(client.await()).as(client::output).isZero();
                assertThat(client.output().lines().filter(line -> line.startsWith("result ")))
                        .containsExactlyElementsOf(Stream.of(uris)
                                .flatMap(_ -> Stream.of("result [10, 1, 19, 20, 20]", "result rejected"))
                                .toList());
            }
        }
    }

    private static String withOption(String uri, String option) {
        return uri + (uri.contains("?") ? "&" : "?") + option;
    }
}
