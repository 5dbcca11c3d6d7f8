package io.ostraka.acceptance.backup;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.restore.RestorePoint;
import io.ostraka.core.file.Directories;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores sharded clusters to times in the middle of transactions, migrations, DDL operations and failovers. */
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PointInTimeTest {
    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private ClusterByHand cluster;
    private MongoClient client;
    private Admin admin;
    private Transfers bank;
    private Consumer<Admin> afterRestore = _ -> {};

    private void start(int members) {
        cluster = new ClusterByHand(directory.resolve("source"), members);
        cluster.shard("shard0", members);
        cluster.shard("shard1", members);
        cluster.processes("shard1")
                .forEach(process -> process.member().engine().files().setMinTableBytes(0));
        client = cluster.client();
        admin = new Admin(client);
        admin.disableBalanceByLoad();
        bank = new Transfers(client);
        bank.transfer(random);
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    private Path archive() {
        return directory.resolve("archive");
    }

    private ToolRun follow() {
        return ToolRun.follow("mongodb://" + cluster.router(), archive());
    }

    /** Returns every restorable time at which a replica set changed. */
    private List<BsonTimestamp> changeTimes() {
        Manifest manifest = new Archive(archive()).manifest("00000001");
        TreeSet<BsonTimestamp> times = new TreeSet<>();
        for (Manifest.Part part : manifest.parts()) {
            manifest.redo(part).scan(part.log().bytes(), record -> {
                if (record.entries().stream()
                        .flatMap(entry -> ProposalCodec.decode(entry.proposal()).changes().stream())
                        .anyMatch(change -> !(change instanceof Change.RedoLease))) {
                    times.add(new BsonTimestamp(record.time()));
                }
                return true;
            });
        }
        return List.copyOf(
                times.subSet(manifest.range().first(), true, manifest.range().last(), true));
    }

    private String restoreAndCheck(BsonTimestamp time, Consumer<MongoClient> more) throws IOException {
        Path target = directory.resolve("restored");
        String output = ToolRun.succeeds("restore", "--from", archive(), "--to", target, "--time", ToolRun.time(time));
        try (EmbeddedCluster restored = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withFolder(target));
                MongoClient reader = MongoClients.create(restored.connectionString() + "?socketTimeoutMS=60000")) {
            check(reader, time);
            more.accept(reader);
        }
        Directories.delete(target);
        return output;
    }

    private void check(MongoClient reader, BsonTimestamp time) {
        bank.check(reader, time);
        Admin restored = new Admin(reader);
        afterRestore.accept(restored);
        Awaiting.await(() -> restored.config("movePlans").countDocuments()
                        + restored.config("coordinators").countDocuments()
                == 0);
        assertThat(restored.run("{checkMetadataConsistency: 1, checkIndexes: true}")
                        .get("cursor", Document.class)
                        .getList("firstBatch", Document.class))
                .isEmpty();
        bank.check(reader, time);
        assertThat(reader.getDatabase("bank").runCommand(new Document("validate", "accounts")))
                .containsEntry("valid", true);
        assertThat(reader.getDatabase("bank")
                        .getCollection("accounts")
                        .updateMany(new Document(), Updates.inc("balance", 1))
                        .getModifiedCount())
                .isEqualTo(40);
    }

    @Test
    void aTransactionIsAtomicAtEveryStepOfItsCommit() throws IOException {
        start(1);
        try (var _ = follow()) {
            bank.transfer(random);
        }
        StringBuilder output = new StringBuilder();
        for (BsonTimestamp time : changeTimes()) {
            output.append(restoreAndCheck(time, _ -> {}));
        }
        assertThat(output).contains("1 committed, 0 aborted");
    }

    @Test
    @Tag("long")
    void transfersAreExactAtTwentyTimesDuringMigrationsAndFailovers() throws IOException {
        start(3);
        AtomicBoolean running = new AtomicBoolean(true);
        List<CompletableFuture<Void>> workers = IntStream.range(0, 4)
                .mapToObj(Random::new)
                .map(seeded -> CompletableFuture.runAsync(
                        () -> {
                            while (running.get()) {
                                bank.transfer(seeded);
                            }
                        },
                        Thread::startVirtualThread))
                .toList();
        try (var _ = follow()) {
            for (int round = 0; round < 12; round++) {
                int before = bank.count();
                admin.run(format(
                        "{moveRange: 'bank.accounts', min: {_id: 10}, max: {_id: 20}, toShard: 'shard%d'}",
                        1 - round % 2));
                if (round % 4 == 1) {
                    stepDown(List.of("shard0", "config", "shard1").get(round / 4));
                }
                Awaiting.await(() -> bank.count() >= before + 10);
            }
        } finally {
            running.set(false);
            workers.forEach(CompletableFuture::join);
        }
        assertThat(new Archive(archive()).backups()).hasSize(1);
        List<BsonTimestamp> times = changeTimes();
        for (int i = 1; i <= 20; i++) {
            restoreAndCheck(times.get(i * (times.size() - 1) / 20), _ -> {});
        }
        bank.check(client, new BsonTimestamp(Long.MAX_VALUE));
    }

    private void stepDown(String set) {
        try (MongoClient members = MongoClients.create("mongodb://" + String.join(",", cluster.members(set)))) {
            new Admin(members).run("{replSetStepDown: 20}");
        }
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(
            strings = {
                "{moveRange: 'shop.items', min: {_id: 0}, max: {_id: 25}, toShard: 'shard1'}",
                "{reshardCollection: 'shop.items', key: {k: 'hashed'}, numInitialChunks: 2}",
                "{renameCollection: 'shop.items', to: 'shop.renamed'}",
                "{movePrimary: 'shop', to: 'shard1'}"
            })
    void anInterruptedOperationEndsAfterARestoreToAnyOfItsSteps(String command) throws IOException {
        start(1);
        admin.run("{enableSharding: 'shop', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'shop.items', key: {_id: 1}}");
        admin.run("{moveRange: 'shop.items', min: {_id: 50}, max: {_id: MaxKey}, toShard: 'shard1'}");
        List<Document> items = IntStream.range(0, 100)
                .mapToObj(i -> new Document("_id", i).append("k", -i))
                .toList();
        client.getDatabase("shop").getCollection("items").insertMany(items);
        client.getDatabase("shop").getCollection("plain").insertMany(items);
        try (var _ = follow()) {
            admin.run(command);
        }
        assertThat(changeTimes()).hasSizeGreaterThan(3);
        for (BsonTimestamp time : changeTimes()) {
            restoreAndCheck(time, reader -> {
                MongoDatabase shop = reader.getDatabase("shop");
                assertThat(shop.listCollectionNames().into(new ArrayList<>()))
                        .hasSize(2)
                        .allSatisfy(name -> assertThat(shop.getCollection(name)
                                        .find()
                                        .sort(Sorts.ascending("_id"))
                                        .into(new ArrayList<>()))
                                .isEqualTo(items));
            });
        }
    }

    @Test
    @Tag("long")
    void aReshardingCanBeRevertedAfterARestoreToAnyOfItsSteps() throws IOException {
        start(1);
        String revert = "{revertReshardCollection: 'bank.accounts'}";
        try (var _ = follow()) {
            admin.run(
                    "{reshardCollection: 'bank.accounts', key: {_id: 'hashed'}, numInitialChunks: 2, reversible: true}");
            bank.transfer(random);
            admin.run(revert);
            bank.transfer(random);
        }
        afterRestore = restored -> {
            Awaiting.await(() -> restored.config("coordinators").countDocuments(Filters.ne("state", "RETAIN")) == 0);
            if (restored.row("bank.accounts").containsKey("reshardingFields")) {
                restored.run(revert);
            }
        };
        for (BsonTimestamp time : changeTimes()) {
            restoreAndCheck(
                    time,
                    reader -> assertThat(new Admin(reader).row("bank.accounts"))
                            .containsEntry("key", new Document("_id", 1)));
        }
    }

    @Test
    @Tag("long")
    void anAddedShardIsFollowedAndEachHostRestoresItsOwnReplicaSet() throws IOException {
        start(1);
        assertThat(ToolRun.fails("backup", "--uri", "mongodb://" + cluster.configServer(), "--to", archive()))
                .contains("Connect to a router");
        try (ToolRun run = follow()) {
            cluster.shard("east", 1);
            run.awaitOutput("00000002 covers");
            admin.run("{moveRange: 'bank.accounts', min: {_id: 10}, max: {_id: 20}, toShard: 'east'}");
            bank.transfer(random);
        }
        assertThat(ToolRun.fails("restore", "--from", archive(), "--to", directory.resolve("unused")))
                .contains("--host", "east");
        BsonTimestamp time =
                RestorePoint.select(new Archive(archive()), Optional.empty()).time();
        List<String> sets = List.of("config", "shard0", "shard1", "east");
        int port = ChildProcess.freePorts(sets.size());
        List<MemberProcess> members = new ArrayList<>();
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            try {
                for (String set : sets) {
                    Path host = directory.resolve(set);
                    ToolRun.succeeds(Stream.concat(
                                    Stream.of(
                                            "restore",
                                            "--from",
                                            archive(),
                                            "--to",
                                            host,
                                            "--only",
                                            set,
                                            "--time",
                                            ToolRun.time(time)),
                                    sets.stream()
                                            .map(name ->
                                                    "--host=" + name + "=127.0.0.1:" + (port + sets.indexOf(name))))
                            .toArray());
                    String other = set.equals("east") ? "shard0" : "east";
                    assertThatThrownBy(() -> InProcess.start(
                                    MemberProcess.Kind.SHARD, host.resolve(set), other, 0, resources, 0))
                            .hasMessageContaining("was restored for replica set " + set);
                    members.add(InProcess.start(
                            members.isEmpty() ? MemberProcess.Kind.CONFIG : MemberProcess.Kind.SHARD,
                            host.resolve(set),
                            set,
                            port + members.size(),
                            resources,
                            0));
                }
                try (RouterProcess router = RouterProcess.start(
                                InProcess.settings(0, Optional.empty()), "config/127.0.0.1:" + port);
                        MongoClient reader = MongoClients.create("mongodb://" + router.address())) {
                    check(reader, time);
                }
            } finally {
                members.forEach(MemberProcess::close);
            }
        }
        // The writes to the restored cluster did not reach the original.
        bank.check(client, time);
    }
}
