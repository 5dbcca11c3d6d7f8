package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Node driver sees no error of a planned step-down, by the script {@code step-downs.js}, and nothing is written twice. */
@Tag("scaled")
class StepDownsTest {
    @BeforeEach
    void present() {
        Clients.assumePresent();
    }

    private static void run(String connectionString, String... members) throws IOException {
        String script;
        try (InputStream in = StepDownsTest.class.getResourceAsStream("step-downs.js")) {
            script = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
        List<String> arguments = new ArrayList<>(List.of(connectionString));
        for (int round = 0; round < TestSize.of(1, 2); round++) {
            arguments.addAll(List.of(members));
        }
        Clients.Ran ran = Clients.node(script, arguments.toArray(String[]::new));
        assertThat(ran.output().strip()).endsWith("OK").doesNotContain("Error");
        assertThat(ran.exitCode()).isZero();
    }

    private static EmbeddedCluster cluster(int shards) {
        return EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(shards).withMembers(3));
    }

    @Test
    void directly() throws IOException {
        try (EmbeddedCluster cluster = cluster(1)) {
            String member = cluster.shardConnectionString(0, 0);
            run(member.replaceAll("directConnection=true", "replicaSet=shard0"), member);
        }
    }

    @Test
    void throughARouter() throws IOException {
        try (EmbeddedCluster cluster = cluster(2)) {
            run(cluster.connectionString(), cluster.shardConnectionString(0, 0), cluster.shardConnectionString(1, 0));
        }
    }
}
