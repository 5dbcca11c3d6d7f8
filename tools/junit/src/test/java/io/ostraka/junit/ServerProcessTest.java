package io.ostraka.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the packaged launcher on this build's classes. */
@Tag("cluster")
class ServerProcessTest {
    private Path home;

    @BeforeEach
    void install(@TempDir Path directory) throws IOException {
        home = directory.resolve("with space");
        for (String file : List.of("bin/ostraka", "conf/jvm.options", "conf/jvm-required.options")) {
            Files.createDirectories(home.resolve(file).getParent());
            Files.copy(Path.of("../../packaging", file), home.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
        }
        Path runtime = Files.createDirectories(home.resolve("runtime/bin"));
        Files.createSymbolicLink(runtime.resolve("java"), Path.of(System.getProperty("java.home"), "bin/java"));
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes()
                .putValue(
                        "Class-Path",
                        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                                .map(entry -> Path.of(entry).toUri().toString())
                                .collect(Collectors.joining(" ")));
        Files.createDirectory(home.resolve("lib"));
        new JarOutputStream(Files.newOutputStream(home.resolve("lib/ostraka.jar")), manifest).close();
    }

    @Test
    void theChildServesClientsAndFaultsUntilItsInputCloses() {
        ClusterHandle cluster;
        try (ServerProcess process = new ServerProcess(home)) {
            cluster = new ClusterHandle(process, 1, 1);
            try (MongoClient client = cluster.client()) {
                MongoCollection<Document> orders = client.getDatabase("shop").getCollection("orders");
                orders.insertOne(new Document());
                cluster.call("restart", "shard0");
                assertThat(orders.countDocuments()).isOne();
            }
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> cluster.call("stop", "größe\n"))
                    .withMessageContaining("größe\n");
        }
        assertThatIllegalStateException().isThrownBy(() -> cluster.call("heal")).withMessageContaining("exited");
    }

    @Test
    void aFailedStartShowsTheOutput() throws IOException {
        Files.writeString(
                home.resolve("conf/jvm-required.options"), "--add-modules=no.such.module", StandardCharsets.UTF_8);
        try (ServerProcess process = new ServerProcess(home)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> new ClusterHandle(process, 1, 1))
                    .withMessageContaining("no.such.module");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "4g, -Xmx1638m",
        "1500M, -Dostraka.memoryMegabytes=1500",
        "4294967296, -Xmx1638m",
        "1t, -Xmx31744m",
        "4GB, OSTRAKA_MEMORY must be a size",
        "100m, is too small"
    })
    void theLauncherComputesTheHeapFromOstrakaMemory(String memory, String expected) throws IOException {
        Path java = home.resolve("runtime/bin/java");
        Files.delete(java);
        Files.createSymbolicLink(java, Path.of("/bin/echo"));
        ProcessBuilder launcher = new ProcessBuilder(home.resolve("bin/ostraka").toString()).redirectErrorStream(true);
        launcher.environment().put("OSTRAKA_MEMORY", memory);
        assertThat(launcher.start().getInputStream())
                .asString(StandardCharsets.UTF_8)
                .contains(expected);
    }

    @Test
    void aWrongDirectoryIsExplained() {
        assertThatIllegalStateException()
                .isThrownBy(() -> new ServerProcess(home.resolve("lib")))
                .withMessageContaining("OSTRAKA_HOME");
    }
}
