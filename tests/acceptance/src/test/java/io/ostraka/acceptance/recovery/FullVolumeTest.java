package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mongodb.MongoServerException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.result.DeleteResult;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs each member on a small tmpfs in its own mount namespace, which disappears with the process. */
@Tag("long")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class FullVolumeTest {
    private static final int KEY_BYTES = 100_000;
    private static final int SMALL_MEGABYTES = 900;
    private static final long LEFT_BYTES = 60 << 20;

    @TempDir
    Path root;

    private final List<ChildProcess> processes = new ArrayList<>();
    private final List<Path> volumes = new ArrayList<>();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        processes.forEach(ChildProcess::close);
    }

    @ParameterizedTest
    @CsvSource({"900, 900", "3000, 900", "900, 3000"})
    void deletesLeaveRoomForADrop(int primaryMegabytes, int secondaryMegabytes)
            throws IOException, InterruptedException {
        assumeTrue(
                new ProcessBuilder(onVolume(root, 1, List.of("true"))).start().waitFor() == 0, "needs user namespaces");
        String primary = start(primaryMegabytes);
        List<Document> members = List.of(
                new Document("_id", 0).append("host", primary),
                new Document("_id", 1).append("host", start(secondaryMegabytes)).append("priority", 0));
        try (MongoClient client =
                MongoClients.create("mongodb://" + primary + "/?directConnection=true&timeoutMS=40000")) {
            client.getDatabase("admin")
                    .runCommand(new Document("replSetInitiate", new Document("_id", "r").append("members", members)));
            Awaiting.await(() -> new Admin(client).run("{hello: 1}").getBoolean("isWritablePrimary"));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            assertThatThrownBy(() -> fill(data)).hasMessageContaining("disk");
            long stored = data.estimatedDocumentCount();

            List<Path> fillers = new ArrayList<>();
            for (int i = 0; i < members.size(); i++) {
                try (MongoClient member = MongoClients.create(
                        "mongodb://" + members.get(i).getString("host") + "/?directConnection=true")) {
                    new Admin(member).run("{fsync: 1}");
                }
                if ((i == 0 ? primaryMegabytes : secondaryMegabytes) == SMALL_MEGABYTES) {
                    fillers.add(takeSpace(volumes.get(i)));
                }
            }
            Awaiting.await(() -> !acceptsInserts(data));

            deleteWhileAllowed(() -> data.deleteMany(new Document()));
            deleteWhileAllowed(() -> data.deleteOne(new Document()));
            assertThat(data.estimatedDocumentCount()).isLessThan(stored);

            data.drop();
            for (Path filler : fillers) {
                Awaiting.await(() -> filler.toFile().getUsableSpace() > 2 * LEFT_BYTES);
                Files.delete(filler);
            }
            Awaiting.await(() -> acceptsInserts(data));
        }
    }

    private static void deleteWhileAllowed(Supplier<DeleteResult> delete) {
        try {
            long deleted;
            do {
                deleted = delete.get().getDeletedCount();
            } while (deleted > 0);
        } catch (MongoServerException e) {
            assertThat(e).hasMessageContaining("The delete needs");
        }
    }

    /** Uses up most of the reserve, as another program would. */
    private static Path takeSpace(Path volume) throws IOException {
        Path filler = volume.resolve("filler");
        byte[] block = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (volume.toFile().getUsableSpace() > LEFT_BYTES) {
                out.write(block);
            }
        }
        return filler;
    }

    private static boolean acceptsInserts(MongoCollection<Document> data) {
        try {
            return data.insertOne(new Document()).wasAcknowledged();
        } catch (MongoServerException e) {
            assertThat(e).hasMessageContaining("disk");
            return false;
        }
    }

    private void fill(MongoCollection<Document> data) {
        byte[] key = new byte[KEY_BYTES];
        while (true) {
            random.nextBytes(key);
            data.insertOne(new Document("_id", key));
        }
    }

    private String start(int megabytes) throws IOException {
        String port = Integer.toString(ChildProcess.freePorts(1));
        Path directory = Files.createDirectory(root.resolve(port));
        List<String> server = ChildProcess.command(
                ChildProcess.classPath(),
                "io.ostraka.server.cli.Main",
                "mongod",
                "--replSet",
                "r",
                "--dbpath",
                directory.toString(),
                "--port",
                port);
        processes.add(ChildProcess.startCommand(
                onVolume(directory, megabytes, server), line -> line.contains("\"id\": 23016")));
        volumes.add(Path.of("/proc/" + processes.getLast().pid() + "/root" + directory));
        return "127.0.0.1:" + port;
    }

    private static List<String> onVolume(Path directory, int megabytes, List<String> program) {
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "--map-root-user",
                "--mount",
                "sh",
                "-c",
                "mount -t tmpfs -o size=" + megabytes + "m tmpfs \"$0\" && exec \"$@\"",
                directory.toString()));
        command.addAll(program);
        return command;
    }
}
