package io.ostraka.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Installs applications from npm and PyPI, and runs the scenarios in {@code apps} through a router. */
@Timeout(900)
class ApplicationsTest {
    private static EmbeddedCluster cluster;

    @TempDir
    static Path directory;

    @BeforeAll
    static void start() throws Exception {
        run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund");
        cluster = EmbeddedCluster.start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"agenda", "parse", "payload"})
    void nodeApplicationWorks(String name) throws Exception {
        assertThat(run("node", name + ".cjs", uri(name))).contains("scenario passed");
    }

    @Test
    void djangoWorks() throws Exception {
        run("python3", "-m", "venv", directory.toString());
        String python = directory.resolve("bin/python").toString();
        run(python, "-m", "pip", "install", "-r", "requirements.txt");
        assertThat(run(python, "django_scenario.py", uri("django"))).contains("scenario passed");
    }

    private static String uri(String database) {
        return "mongodb://"
                + new ConnectionString(cluster.connectionString()).getHosts().getFirst() + "/" + database;
    }

    private static String run(String... command) throws Exception {
        Path log = directory.resolve("output.log");
        Process process = new ProcessBuilder(command)
                .directory(Path.of("apps").toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            int status = process.waitFor();
            String output = Files.readString(log);
            assertThat(status).as(output).isZero();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
