package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mongodb.MongoServerException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.storage.directory.Ballast;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs each host on a small tmpfs in its own mount namespace, which disappears with the process. */
@Tag("long")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class HostFullDiskTest {
    private static final int HOSTS = 3;
    private static final int DOCUMENTS = 100;

    @TempDir
    Path directory;

    @Test
    void theBallastLetsADropReplicateAfterAnotherProgramFillsTheDisks() throws IOException, InterruptedException {
        assumeTrue(
                new ProcessBuilder(onVolume(directory, List.of("true"))).start().waitFor() == 0,
                "needs user namespaces");
        try (HostProcesses hosts = new HostProcesses(directory, HOSTS);
                MongoClient client = MongoClients.create(hosts.uri() + "?timeoutMS=60000")) {
            List<Path> volumes = new ArrayList<>();
            for (int host = 0; host < HOSTS; host++) {
                Path data = Files.createDirectory(directory.resolve("host" + host));
                long pid = hosts.start(host, data, arguments -> onVolume(data, ostraka(arguments)));
                volumes.add(Path.of("/proc/" + pid + "/root" + data));
            }
            hosts.init();
            Admin admin = new Admin(client);
            MongoCollection<Document> kept = createSharded(client, "kept");
            MongoCollection<Document> dropped = createSharded(client, "dropped");
            List<String> placement = hosts.awaitPlacement(admin);

            for (Path volume : volumes) {
                Awaiting.await(() -> ballastBytes(volume) == Ballast.STANDARD_BYTES);
                fill(volume);
                Awaiting.await(() -> ballastBytes(volume) == 0);
            }
            Awaiting.await(() -> !acceptsInserts(dropped));
            assertThatThrownBy(() -> kept.deleteMany(new Document())).hasMessageContaining("disk");
            assertThat(kept.countDocuments()).isEqualTo(DOCUMENTS);
            dropped.drop();

            for (Path volume : volumes) {
                Files.delete(volume.resolve("filler"));
            }
            volumes.forEach(volume -> Awaiting.await(() -> ballastBytes(volume) == Ballast.STANDARD_BYTES));
            assertThat(client.getDatabase("d").listCollectionNames()).containsExactly("kept");
            assertThat(kept.countDocuments()).isEqualTo(DOCUMENTS);
            Awaiting.await(() -> acceptsInserts(kept));
            assertThat(hosts.awaitPlacement(admin)).isEqualTo(placement);
            assertThat(hosts.output()).as("no member stopped").doesNotContain("will be reopened");
        }
    }

    private static MongoCollection<Document> createSharded(MongoClient client, String name) {
        new Admin(client).run("{shardCollection: 'd." + name + "', key: {_id: 'hashed'}}");
        MongoCollection<Document> collection = client.getDatabase("d").getCollection(name);
        collection.insertMany(IntStream.range(0, DOCUMENTS)
                .mapToObj(id -> new Document("_id", id))
                .toList());
        return collection;
    }

    private static boolean acceptsInserts(MongoCollection<Document> collection) {
        try {
            return collection.insertOne(new Document()).wasAcknowledged();
        } catch (MongoServerException e) {
            assertThat(e).hasMessageContaining("disk");
            return false;
        }
    }

    private static long ballastBytes(Path volume) {
        return volume.resolve("ostraka.ballast").toFile().length();
    }

    /** Takes all but 4 MB of the space that is free now, and nothing that the host frees meanwhile. */
    private static void fill(Path volume) throws IOException {
        byte[] block = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(volume.resolve("filler"))) {
            for (long blocks = volume.toFile().getUsableSpace() / block.length; blocks > 4; blocks--) {
                out.write(block);
            }
        }
    }

    private static List<String> ostraka(List<String> arguments) {
        return ChildProcess.command(
                ChildProcess.classPath(), "io.ostraka.server.cli.Main", arguments.toArray(String[]::new));
    }

    private static List<String> onVolume(Path data, List<String> program) {
        String script = "mount -t tmpfs -o size=1200m tmpfs \"$0\" && exec \"$@\"";
        List<String> command =
                new ArrayList<>(List.of("unshare", "--map-root-user", "--mount", "sh", "-c", script, data.toString()));
        command.addAll(program);
        return command;
    }
}
