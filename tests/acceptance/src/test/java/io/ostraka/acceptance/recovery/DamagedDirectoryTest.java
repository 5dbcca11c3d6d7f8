package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static io.ostraka.acceptance.recovery.ReplicaSets.initiate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.command.maintenance.Validation;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Torn writes, a lost store, and damage while a member runs. {@link DamageMatrixTest} damages each file in turn. */
class DamagedDirectoryTest {
    private static final int DOCUMENTS = 60;
    private static final Namespace NAMESPACE = new Namespace("d", "c");

    @TempDir
    Path root;

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);

    @AfterEach
    void close() {
        resources.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTornFinalRecordIsDiscarded(boolean raft) throws IOException {
        Path image = crashImage(raft);
        Path log = image.resolve(files(image).stream()
                .filter(file -> file.toString().matches(raft ? ".*log_inprogress.*" : "db.*\\d\\.journal"))
                .toList()
                .getLast());
        byte[] bytes = Files.readAllBytes(log);
        try (FileChannel file = FileChannel.open(log, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(bytes, raft ? 8 : 24, 20), usedLength(bytes) + (raft ? 0 : Integer.BYTES));
        }
        assertThat(count(image)).isEqualTo(DOCUMENTS);
    }

    @Test
    @Tag("long")
    void aLostStoreIsReportedWithOrWithoutItsRaftLog() throws IOException {
        Path image = crashImage(true);
        Directories.delete(image.resolve("db"));
        assertThatThrownBy(() -> count(image)).hasMessageContaining("db/ is missing or an older copy");
        Directories.delete(image.resolve("db"));
        Directories.delete(image.resolve("raft"));
        assertThatThrownBy(() -> count(image)).hasMessageContaining("CURRENT is missing");
    }

    @Test
    void aProcessExitsWhenItsStoreFails() throws IOException {
        try (Mongod mongod = new Mongod(root).start()) {
            // Damage before the start would race with the compaction that follows it.
            insert(mongod.client());
            damageTables(root);
            MongoDatabase database = mongod.client().getDatabase("d");
            assertThat(database.runCommand(new Document("validate", "c"))).containsEntry("valid", false);
            assertThatThrownBy(() -> database.runCommand(new Document("compact", "c")))
                    .isInstanceOf(MongoException.class);
            assertThat(mongod.process().await()).isEqualTo(14);
            assertThat(mongod.process().output()).contains(".sst");
        }
    }

    @Test
    void anEmbeddedMemberClosesAndReportsItsFailure() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient router = MongoClients.create(cluster.connectionString());
                MongoClient shard = MongoClients.create(cluster.shardConnectionString(0))) {
            insert(router);
            damageTables(cluster.folder().resolve("shard0"));
            assertThatThrownBy(() -> shard.getDatabase("d").runCommand(new Document("compact", "c")))
                    .isInstanceOf(MongoException.class);
            Awaiting.await(() -> !cluster.failures().isEmpty());
            assertThat(cluster.failures().values().iterator().next()).hasMessageContaining(".sst");
        }
    }

    @Test
    void aNewVolumeStartsAndShutdownStopsIt() throws IOException {
        startAndShutDown("mongod.pid", "ostraka.pid");
    }

    @Test
    @Tag("long")
    void aPidFileNamedAfterTheServerHoldsOnlyTheProcessId() throws IOException {
        startAndShutDown("ostraka.pid", "ostraka.process");
    }

    private void startAndShutDown(String pidFile, String registration) throws IOException {
        Files.createDirectories(root.resolve("lost+found"));
        try (Mongod mongod =
                new Mongod(root, "--pidfilepath", root.resolve(pidFile).toString()).start()) {
            Awaiting.await(() -> root.resolve(registration).toFile().length() > 0);
            assertThat(Files.readString(root.resolve(pidFile)).strip()).containsOnlyDigits();
            assertThat(ChildProcess.launch(_ -> false, "mongod", "--dbpath", root.toString(), "--shutdown")
                            .await())
                    .isZero();
            assertThat(mongod.process().await()).isZero();
        }
    }

    private static void damageTables(Path member) throws IOException {
        for (Path table : Directories.list(member.resolve("db"), ".*\\.sst")) {
            try (FileChannel file = FileChannel.open(table, StandardOpenOption.WRITE)) {
                if (file.size() > 100_000) {
                    file.write(ByteBuffer.allocate(8), file.size() / 2);
                }
            }
        }
    }

    private long count(Path directory) {
        try (MemberProcess process = start(directory, true)) {
            Member member = process.member();
            Awaiting.await(member::isLeader);
            try (Snapshot snapshot = member.snapshot()) {
                Validation validation = new Validation(
                                snapshot,
                                snapshot.catalog().get(NAMESPACE),
                                member.writeUnits().indexer(),
                                member.internal("validate", Deadline.never(Clock.SYSTEM)))
                        .run();
                assertThat(validation.errors()).isEmpty();
                return validation.records();
            }
        }
    }

    /** Copies the directory of an idle member, with half of its documents in tables and half in its log. */
    private Path crashImage(boolean raft) throws IOException {
        try (MemberProcess member = start(root.resolve("live"), raft);
                MongoClient client = MongoClients.create("mongodb://" + member.address() + "/?directConnection=true")) {
            if (raft) {
                initiate(client, member.address());
                member.member().runMaintenance(); // Until the format is stamped, the log keeps a copy of the store.
                // A single member starts a Raft log only when it has to.
                new Admin(client).run("{replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true}");
                Awaiting.await(member.member()::isLeader);
            }
            insert(client);

            return LocalMembers.crashImage(member, root.resolve("image"));
        }
    }

    private static void insert(MongoClient client) {
        Random random = new Random(1);
        for (int i = 0; i < DOCUMENTS; i++) {
            byte[] padding = new byte[5_000];
            random.nextBytes(padding);
            data(client).insertOne(new Document("_id", i).append("padding", padding));
            if (i == DOCUMENTS / 2) {
                new Admin(client).run("{fsync: 1, lock: true}");
                new Admin(client).run("{fsyncUnlock: 1}");
            }
        }
        data(client).updateOne(new Document("_id", 0), Document.parse("{$set: {overlapsFirstTable: true}}"));
    }

    private MemberProcess start(Path directory, boolean waits) {
        return MemberProcess.start(
                InProcess.settings(0, Optional.empty()),
                new MemberProcess.Settings(
                        MemberProcess.Kind.ALONE,
                        directory,
                        "rs",
                        waits,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT));
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile)
                    .map(directory::relativize)
                    .sorted()
                    .toList();
        }
    }

    private static int usedLength(byte[] bytes) {
        int length = bytes.length;
        while (length > 0 && bytes[length - 1] == 0) {
            length--;
        }
        return length;
    }

    @Test
    @Tag("long")
    void aLogPathThatNamesTheDataDirectoryLeavesItInPlace() throws IOException {
        Path data = Files.createDirectory(root.resolve("data"));
        Path log = data.resolve("mongod.log");
        try (ChildProcess _ = ChildProcess.launch(
                _ -> false, "mongod", "--port", "0", "--dbpath", data.toString(), "--logpath", data.toString())) {
            Awaiting.await(() -> data.resolve("ostraka.pid").toFile().length() > 0);
            assertThat(log).content().contains("--logpath names a directory");
        }
    }
}
