package io.ostraka.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mongodb.ConnectionString;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Installs applications from npm and PyPI, and runs the scenarios in {@code apps} against a router or the server programs. */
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
    @ValueSource(strings = {"agenda", "mongoose-search", "parse", "payload"})
    void nodeApplicationWorks(String name) throws Exception {
        assertThat(run("node", name + ".cjs", uri(name))).contains("scenario passed");
    }

    @Test
    void djangoWorks() throws Exception {
        String python = python("requirements.txt");
        assertThat(run(python, "django_scenario.py", uri("django"))).contains("scenario passed");
        assertThat(run(python, "django_search_scenario.py", uri("shop"))).contains("scenario passed");
    }

    @Test
    void haystackRetrieves() throws Exception {
        String python = python("haystack-requirements.txt");
        assertThat(run(python, "haystack_scenario.py", uri("haystack"))).contains("scenario passed");
    }

    @Test
    void mongoEngineRunsScripts() throws Exception {
        String python = python("requirements.txt");
        assertThat(run(python, "mongoengine_scenario.py", uri("mongoengine"))).contains("scenario passed");
    }

    @Test
    void langChainAndLlamaIndexRetrieve() throws Exception {
        String python = python("retrieval-requirements.txt");
        assertThat(run(python, "retrieval_scenario.py", uri("retrieval"))).contains("scenario passed");
    }

    @Test
    void clientSideFieldLevelEncryptionWorks() throws Exception {
        String python = python("encryption-requirements.txt");
        assertThat(run(python, "encryption_scenario.py", uri("encryption"))).contains("scenario passed");
    }

    @Test
    void memoryServerStartsOurPrograms(@TempDir Path home) throws Exception {
        assertThat(run("node", "memory-server.cjs", Programs.install(home))).contains("scenario passed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mlaunch", "ansible"})
    void automationToolRunsACluster(String tool, @TempDir Path home, @TempDir Path data) throws Exception {
        assertThat(run(
                        python("automation-requirements.txt"),
                        "automation_scenario.py",
                        tool,
                        Programs.install(home),
                        data.toString()))
                .contains("scenario passed");
    }

    @Test
    void mongooseApplicationMovesInChangesItsSchemaAndMovesOut(@TempDir Path home, @TempDir Path data)
            throws Exception {
        String mongodb = mongodbPrograms();
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        try (EmbeddedCluster target = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(3))) {
            String uri = "mongodb://127.0.0.1:" + target.port();
            assertThat(run(
                            "node",
                            "mongoose.cjs",
                            uri,
                            Programs.install(home) + "/ostraka",
                            mongodb,
                            data.toString(),
                            "" + port))
                    .contains("scenario passed");
        }
    }

    /** Returns the directory of MongoDB and its tools, which come from conda-forge unless a property names it. */
    private static String mongodbPrograms() throws Exception {
        String given = System.getProperty("ostraka.reference");
        if (given != null) {
            return given;
        }
        assumeTrue(
                !run("sh", "-c", "command -v micromamba || true").isBlank(), "needs micromamba or ostraka.reference");
        Path prefix = directory.resolve("mongodb");
        run(
                "micromamba",
                "create",
                "-yq",
                "-p",
                prefix.toString(),
                "-c",
                "conda-forge",
                "mongodb=8.0.23",
                "mongo-tools");
        return prefix.resolve("bin").toString();
    }

    private static String python(String requirements) throws Exception {
        Path environment = directory.resolve(requirements + ".venv");
        run("python3", "-m", "venv", environment.toString());
        String python = environment.resolve("bin/python").toString();
        run(python, "-m", "pip", "install", "--no-compile", "-r", requirements);
        return python;
    }

    private static String uri(String database) {
        return "mongodb://"
                + new ConnectionString(cluster.connectionString()).getHosts().getFirst() + "/" + database;
    }

    private static String run(String... command) throws Exception {
        return Programs.run(Path.of("apps"), directory.resolve("output.log"), command);
    }
}
