package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mongodb.MongoException;
import com.mongodb.MongoOperationTimeoutException;
import com.mongodb.MongoServerException;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.result.DeleteResult;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.storage.directory.Ballast;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs each member on a small tmpfs in its own mount namespace, which disappears with the process. */
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class FullVolumeTest {
    private static final int KEY_BYTES = 100_000;
    private static final int SMALL_MEGABYTES = 900;
    private static final long LEFT_BYTES = 60 << 20;

    /** Between the floor and the reserve. */
    private static final long LOW_BYTES = 180 << 20;

    @TempDir
    Path root;

    private final List<ChildProcess> processes = new ArrayList<>();
    private final List<Path> volumes = new ArrayList<>();
    private final Random random = new Random(1);

    @BeforeEach
    void requireUserNamespaces() throws IOException, InterruptedException {
        assumeTrue(
                new ProcessBuilder(onVolume(root, 1, List.of("true"))).start().waitFor() == 0, "needs user namespaces");
    }

    @AfterEach
    void close() {
        processes.forEach(ChildProcess::close);
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"900, 900", "3000, 900", "900, 3000"})
    void deletesLeaveRoomForADrop(int primaryMegabytes, int secondaryMegabytes) throws IOException {
        String primary = start(primaryMegabytes);
        List<Document> members = List.of(member(0, primary, 1), member(1, start(secondaryMegabytes), 0));
        try (MongoClient client = connect(primary)) {
            initiate(client, members);
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            assertThatThrownBy(() -> insert(data, Integer.MAX_VALUE)).hasMessageContaining("disk");

            List<Path> fillers = new ArrayList<>();
            for (int i = 0; i < members.size(); i++) {
                try (MongoClient member = connect(members.get(i).getString("host"))) {
                    new Admin(member).run("{fsync: 1}");
                }
                if ((i == 0 ? primaryMegabytes : secondaryMegabytes) == SMALL_MEGABYTES) {
                    fillers.add(takeSpace(volumes.get(i), LOW_BYTES));
                }
            }
            Awaiting.await(() -> !acceptsInserts(data));

            long stored = data.estimatedDocumentCount();
            deleteWhileAllowed(() -> data.deleteMany(new Document()));
            // A running compaction can take the remaining space for a while.
            Awaiting.await(() -> {
                deleteWhileAllowed(() -> data.deleteOne(new Document()));
                return data.estimatedDocumentCount() < stored;
            });

            data.drop();
            for (Path filler : fillers) {
                Awaiting.await(() -> filler.toFile().getUsableSpace() > LOW_BYTES + LEFT_BYTES);
                Files.delete(filler);
            }
            Awaiting.await(() -> acceptsInserts(data));
        }
    }

    @Test
    void theBallastLetsADropReplicateAfterAnotherProgramFillsTheVolumes() throws IOException {
        String primary = start(600);
        String secondary = start(600);
        try (MongoClient client = connect(primary);
                MongoClient second = connect(secondary)) {
            initiate(client, List.of(member(0, primary, 1), member(1, secondary, 0)));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            insert(data, 100);
            new Admin(client).run("{fsync: 1}");
            new Admin(second).run("{fsync: 1}");
            List<Path> fillers = new ArrayList<>();
            for (Path volume : volumes) {
                Awaiting.await(() -> ballastBytes(volume) == Ballast.STANDARD_BYTES);
                fillers.add(allocateAllBut(volume, 1 << 20));
                Awaiting.await(() -> ballastBytes(volume) == 0);
            }

            assertThatThrownBy(() -> data.deleteMany(new Document())).hasMessageContaining("Drop a collection");
            data.withWriteConcern(WriteConcern.W2).drop();

            for (Path filler : fillers) {
                Files.delete(filler);
            }
            Awaiting.await(() -> acceptsInserts(data));
            volumes.forEach(volume -> Awaiting.await(() -> ballastBytes(volume) == Ballast.STANDARD_BYTES));
        }
    }

    private static long ballastBytes(Path volume) {
        return volume.resolve("ostraka.ballast").toFile().length();
    }

    /** Takes the space that is free now, but not what the member frees meanwhile. */
    private static Path allocateAllBut(Path volume, long leftBytes) throws IOException {
        Path filler = volume.resolve("filler");
        byte[] block = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(filler)) {
            for (long rest = volume.toFile().getUsableSpace() - leftBytes; rest >= block.length; rest -= block.length) {
                out.write(block);
            }
        }
        return filler;
    }

    @Test
    @Tag("long")
    void preImagesDoNotFillASmallerSecondary() throws IOException {
        String primary = start(3000);
        try (MongoClient client = connect(primary)) {
            initiate(client, List.of(member(0, primary, 1), member(1, start(SMALL_MEGABYTES), 0)));
            client.getDatabase("d")
                    .runCommand(Document.parse("{create: 'c', changeStreamPreAndPostImages: {enabled: true}}"));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            insert(data, 100);
            takeSpace(volumes.get(1));
            Awaiting.await(() -> !acceptsInserts(data));

            assertThatThrownBy(() -> data.deleteMany(new Document())).hasMessageContaining("disk");
            data.drop();
        }
    }

    @Test
    @Tag("long")
    void writesWaitForALaggingSecondaryThatHasRoom() throws IOException {
        String primary = start(3000);
        String failing = start(3000);
        String lagging = start(1500);
        try (MongoClient client =
                        MongoClients.create("mongodb://" + primary + "/?directConnection=true&retryWrites=false");
                MongoClient secondary = connect(lagging)) {
            initiate(client, List.of(member(0, primary, 1), member(1, failing, 0), member(2, lagging, 0)));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            insert(data.withWriteConcern(WriteConcern.W3), 1);
            new Admin(secondary).run("{fsync: 1, lock: true}");
            for (int i = 0; i < 175; i++) {
                data.insertOne(new Document("compressible", new byte[4 << 20]));
            }
            processes.get(1).kill();
            new Admin(secondary).run("{fsyncUnlock: 1}");

            Awaiting.await(Duration.ofMinutes(2), () -> {
                try {
                    return data.withTimeout(500, TimeUnit.MILLISECONDS)
                            .insertOne(new Document())
                            .wasAcknowledged();
                } catch (MongoOperationTimeoutException _) {
                    return false;
                }
            });
        }
    }

    @Test
    @Tag("long")
    void aStalledMemberDoesNotHideAFullOneFromANewPrimary() throws IOException, InterruptedException {
        String stalled = start(3000);
        String successor = start(3000);
        String small = start(SMALL_MEGABYTES);
        try (MongoClient first = connect(stalled);
                MongoClient second = connect(successor);
                MongoClient third = connect(small)) {
            initiate(first, List.of(member(0, stalled, 2), member(1, successor, 1), member(2, small, 0)));
            insert(first.getDatabase("d").getCollection("c").withWriteConcern(WriteConcern.W3), 500);
            new Admin(third).run("{fsync: 1}");
            takeSpace(volumes.get(2));

            assertThat(new ProcessBuilder(
                                    "kill",
                                    "-STOP",
                                    Long.toString(processes.getFirst().pid()))
                            .start()
                            .waitFor())
                    .isZero();
            try {
                awaitPrimary(second);
                MongoCollection<Document> data = second.getDatabase("d").getCollection("c");
                // The small member frees space by truncating its log, so even the whole delete can fit.
                takeSpace(volumes.get(2));
                assertThatThrownBy(() -> insert(data, 500)).hasMessageContaining("on " + small);
                deleteWhileAllowed(() -> data.deleteMany(new Document()));
                data.drop();
                Awaiting.await(
                        () -> third.getDatabase("d").listCollectionNames().first() == null);
            } finally {
                processes.getFirst().kill();
            }
        }
    }

    @Test
    @Tag("long")
    void aFullMemberInInitialSyncDoesNotStopWrites() throws IOException {
        String primary = start(3000);
        try (MongoClient client = connect(primary)) {
            initiate(client, List.of(member(0, primary, 1)));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            insert(data, 600);
            Document config = new Document("_id", "r")
                    .append("version", 2)
                    .append("members", List.of(member(0, primary, 1), member(1, start(600), 0)));
            takeSpace(volumes.getLast());
            assertThatThrownBy(() -> client.getDatabase("admin")
                            .withTimeout(2, TimeUnit.MINUTES)
                            .runCommand(new Document("replSetReconfig", config)))
                    .hasMessageContaining("the primary will keep retrying");

            assertThat(acceptsInserts(data.withWriteConcern(WriteConcern.MAJORITY)))
                    .isTrue();
        }
    }

    @Test
    @Tag("long")
    void aNewMemberWithoutRoomForTheDataIsReportedAndCannotReplaceAVoter() throws IOException {
        String host = start(3000);
        Document primary = member(0, host, 1);
        Document healthy = member(1, start(3000), 0);
        Document added = member(2, start(600), 0);
        try (MongoClient client = connect(host)) {
            initiate(client, List.of(primary, healthy));
            // The records and their index entries alone exceed the space that is left, even without the ballast.
            insert(client.getDatabase("d").getCollection("c"), 700);
            takeSpace(volumes.getLast());
            Document config = new Document("_id", "r");
            Runnable reconfigure = () -> client.getDatabase("admin")
                    .withTimeout(2, TimeUnit.MINUTES)
                    .runCommand(new Document("replSetReconfig", config));

            config.append("version", 2).append("members", List.of(primary, healthy, added));
            assertThatThrownBy(reconfigure::run).hasMessageContaining("the primary will keep retrying");

            Awaiting.await(() -> reportsPausedMember(client));
            config.append("version", 3).append("members", List.of(primary, added));
            assertThatThrownBy(reconfigure::run).hasMessageContaining("Quorum check failed");
        }
    }

    @Test
    @Tag("long")
    void aMemberThatStoresEntriesFasterThanItAppliesThemPausesInTime() throws IOException {
        String host = start(3000);
        List<Document> members = List.of(member(0, host, 1), member(1, start(3000), 0));
        String joining = start(100);
        try (MongoClient client = connect(host);
                MongoClient added = connect(joining)) {
            initiate(client, members);
            for (int batch = 0; batch < 60; batch++) {
                List<Document> documents = new ArrayList<>();
                for (int i = 0; i < 4000; i++) {
                    byte[] payload = new byte[200];
                    random.nextBytes(payload);
                    documents.add(new Document("p", payload));
                }
                client.getDatabase("d").getCollection("c").insertMany(documents);
            }

            reconfigureDuringStalledSync(client, 2, List.of(members.get(0), members.get(1), member(2, joining, 0)));
            Awaiting.await(() -> reportsPausedMember(client));

            new Admin(added).run("{fsync: 1}");
            assertThat(volumes.getLast().toFile().getUsableSpace()).isGreaterThan(8 << 20);
        }
    }

    @Test
    @Tag("long")
    void aRemovedMemberKeepsItsReserveWhileItStillVotes() throws IOException {
        String host = start(3000);
        Document primary = member(0, host, 1);
        Document removed = member(1, start(SMALL_MEGABYTES), 0);
        Document added = member(2, start(600), 0);
        try (MongoClient client = connect(host)) {
            initiate(client, List.of(primary, removed));
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            insert(data, 600);
            takeSpace(volumes.getLast());
            reconfigureDuringStalledSync(client, 2, List.of(primary, removed, added));
            reconfigureDuringStalledSync(client, 3, List.of(primary, added));
            assertThat(acceptsInserts(data)).isTrue();

            takeSpace(volumes.get(1));

            Awaiting.await(() -> !acceptsInserts(data));
        }
    }

    private static MongoClient connect(String host) {
        return MongoClients.create("mongodb://" + host + "/?directConnection=true&timeoutMS=40000");
    }

    private static Document member(int id, String host, int priority) {
        return new Document("_id", id).append("host", host).append("priority", priority);
    }

    private static void initiate(MongoClient client, List<Document> members) {
        client.getDatabase("admin")
                .runCommand(new Document("replSetInitiate", new Document("_id", "r").append("members", members)));
        awaitPrimary(client);
    }

    private static void reconfigureDuringStalledSync(MongoClient client, int version, List<Document> members) {
        Document config = new Document("_id", "r").append("version", version).append("members", members);
        Awaiting.await(() -> {
            assertThatThrownBy(() -> client.getDatabase("admin")
                            .withTimeout(5, TimeUnit.SECONDS)
                            .runCommand(new Document("replSetReconfig", config).append("force", true)))
                    .isInstanceOf(MongoException.class);
            return new Admin(client).run("{hello: 1}").getInteger("setVersion") == version;
        });
    }

    private static boolean reportsPausedMember(MongoClient client) {
        return new Admin(client).run("{replSetGetStatus: 1}").toJson().contains("Replication is paused");
    }

    private static void awaitPrimary(MongoClient client) {
        Awaiting.await(() -> new Admin(client).run("{hello: 1}").getBoolean("isWritablePrimary"));
    }

    private static void deleteWhileAllowed(Supplier<DeleteResult> delete) {
        try {
            long deleted;
            do {
                deleted = delete.get().getDeletedCount();
            } while (deleted > 0);
        } catch (MongoServerException e) {
            assertThat(e).hasMessageContaining("available disk space");
        }
    }

    /** Uses up most of the reserve, as another program would. */
    private static Path takeSpace(Path volume) throws IOException {
        return takeSpace(volume, LEFT_BYTES);
    }

    private static Path takeSpace(Path volume, long leftBytes) throws IOException {
        Path filler = volume.resolve("filler");
        byte[] block = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(filler, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            while (volume.toFile().getUsableSpace() > leftBytes) {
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

    private void insert(MongoCollection<Document> data, int count) {
        byte[] key = new byte[KEY_BYTES];
        for (int i = 0; i < count; i++) {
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
        processes.add(ChildProcess.startCommand(onVolume(directory, megabytes, server), FullVolumeTest::isReady));
        volumes.add(Path.of("/proc/" + processes.getLast().pid() + "/root" + directory));
        return "127.0.0.1:" + port;
    }

    private static boolean isReady(String line) {
        return line.contains("\"id\": 23016");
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
