package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Data below the format floor is raised only with consent, and the raise changes no behavior by itself. */
@Timeout(120)
class FormatRaiseTest {
    private static final Document SCRIPT = new Document("$where", "true");
    private static final Document SHOP = new Document("_id", "admin.shop");

    @TempDir
    Path directory;

    private MemberProcess startShard(StorageResources resources, FormatRaise.Consent consent) {
        return MemberProcess.start(
                InProcess.settings(0, Optional.empty()),
                new MemberProcess.Settings(
                                MemberProcess.Kind.SHARD,
                                directory.resolve("shard0"),
                                "shard0",
                                true,
                                resources,
                                OplogTruncator.Limits.DEFAULT,
                                MemberProcess.Settings.DEFAULT_ORPHAN_DELAY,
                                Balancer.Limits.DEFAULT)
                        .withConsent(consent));
    }

    @Test
    void aShardChangesNothingUntilItIsStartedWithUpgrade() throws IOException {
        Fixtures.unzip("format6-members1.zip", directory);
        Map<Path, Integer> before = Fixtures.hashes(directory);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            assertThatThrownBy(() -> startShard(resources, FormatRaise.Consent.NONE))
                    .hasMessageContainingAll(
                            "has data format 6", "setFeatureCompatibilityVersion", "--upgrade", "--noscripting");
            assertThat(Fixtures.hashes(directory)).isEqualTo(before);

            for (FormatRaise.Consent consent : List.of(FormatRaise.Consent.OPERATOR, FormatRaise.Consent.NONE)) {
                try (MemberProcess shard = startShard(resources, consent)) {
                    assertThat(StoredFormat.read(shard.member().snapshots())).isEqualTo(DataFormat.FLOOR);
                    assertThat(shard.member().rules().read().parameters().historyWindowSeconds())
                            .hasValue(300);
                }
            }
        }
        assertThat(directory.resolve("shard0").resolve(FormatRaise.NO_SCRIPTS_FILE))
                .doesNotExist();
    }

    @Test
    void aShardThatThePreviousReleaseHasNotRaisedIsNotTakenForAnEmptyOne() throws IOException {
        Fixtures.unzip("crashed-0.7.0.zip", directory);
        Path member = Files.move(directory.resolve("data/shard0"), directory.resolve("shard0"));
        Stamp old = Stamp.read(member);
        new Stamp(old.format(), DataFormat.FLOOR_RELEASE, old.clusterId(), old.memberId(), old.icu()).write(member);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            assertThatThrownBy(() -> startShard(resources, FormatRaise.Consent.NONE))
                    .hasMessageContaining("has data format 10,");
        }
        assertThat(Stamp.read(member).format()).isEqualTo(10);
    }

    @Test
    void aShardWithDataOfTheFirstFormatIsNotTakenForAnEmptyOne() throws IOException {
        Fixtures.unzip("format1-members1.zip", directory);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            assertThatThrownBy(() -> startShard(resources, FormatRaise.Consent.NONE))
                    .hasMessageContaining("has data format 1,");
        }
        assertThat(Stamp.read(directory.resolve("shard0")).format()).isEqualTo(DataFormat.FIRST);
    }

    @Test
    void anOldReplicaSetWithoutCollectionsIsNotRaisedWithoutConsent() {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            try (MemberProcess shard = startShard(resources, FormatRaise.Consent.NONE)) {
                Operation operation = Operation.ofProcess("test", "admin", Deadline.never(Clock.SYSTEM));
                shard.member().set().changes().initiate(Optional.empty(), operation);
                var _ = shard.member().atomicWrite().run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
                    write.put(Catalog.SET_CONFIG, StoredFormat.document(7));
                    return true;
                });
            }
            assertThatThrownBy(() ->
                            startShard(resources, FormatRaise.Consent.NONE).close())
                    .hasMessageContaining("has data format 7,");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {DataFormat.FIRST, DataFormat.FLOOR - 1})
    void anEmptyMemberOfThePreviousReleaseStarts(int stamped) throws IOException {
        Path member = Files.createDirectory(directory.resolve("shard0"));
        new Stamp(stamped, DataFormat.FLOOR_RELEASE, new UUID(1, 1), new UUID(2, 2), Stamp.NO_ICU).write(member);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                MemberProcess shard = startShard(resources, FormatRaise.Consent.NONE)) {
            assertThat(shard.member().stamp().format()).isEqualTo(DataFormat.FLOOR);
        }
        assertThat(member.resolve(FormatRaise.NO_SCRIPTS_FILE)).doesNotExist();
    }

    @Test
    void theShardsOfARaisedClusterKeepTheirDirectClientsAndTheirUsers() throws IOException {
        Fixtures.unzip("format6-members1.zip", directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT
                        .withShards(2)
                        .withFolder(directory)
                        .withAuthentication("secret"));
                MongoClient client = MongoClients.create(cluster.connectionString());
                MongoClient shard = MongoClients.create(cluster.shardConnectionString(0))) {
            Admin admin = new Admin(client);
            admin.run("{createUser: 'shop', pwd: 'secret', roles: []}");
            Document user = users(client).find(SHOP).first();
            users(shard).insertOne(user.append("customData", new Document("changedOn", "shard")));

            // The reply waits until the shards have the change, if they get it.
            admin.run("{updateUser: 'shop', customData: {changedOn: 'router'}}");
            assertThat(users(shard).find(SHOP).first()).isEqualTo(user);
            assertAdmitsDirectClients(admin);

            admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            Awaiting.await(() -> users(shard)
                    .find(SHOP)
                    .first()
                    .equals(users(client).find(SHOP).first()));
            assertAdmitsDirectClients(admin);
        }
    }

    private static MongoCollection<Document> users(MongoClient client) {
        return client.getDatabase("admin").getCollection("system.users");
    }

    private static void assertAdmitsDirectClients(Admin router) {
        assertThat(router.run("{getClusterParameter: 'directShardAccess'}")
                        .getList("clusterParameters", Document.class))
                .containsExactly(new Document("_id", "directShardAccess").append("reject", false));
    }

    @Test
    void anAutomaticRaiseKeepsScriptsOffAndTheHistoryShort() throws IOException {
        Fixtures.unzip("format6-members1.zip", directory);
        for (int run = 1; run <= 3; run++) {
            if (run == 3) {
                for (String member : List.of("config", "shard0", "shard1")) {
                    Files.delete(directory.resolve(member).resolve(FormatRaise.NO_SCRIPTS_FILE));
                }
            }
            try (EmbeddedCluster cluster = EmbeddedCluster.start(
                            ClusterSettings.DEFAULT.withShards(2).withFolder(directory));
                    MongoClient client = MongoClients.create(cluster.connectionString());
                    MongoClient shard = MongoClients.create(cluster.shardConnectionString(0))) {
                var events = client.getDatabase("old").getCollection("events");
                if (run == 3) {
                    assertThat(events.find(SCRIPT)).hasSize(40);
                } else {
                    assertThatThrownBy(() -> events.find(SCRIPT).first())
                            .hasMessageContaining(FormatRaise.NO_SCRIPTS_FILE);
                }
                assertThat(new Admin(shard).run("{getParameter: 1, minSnapshotHistoryWindowInSeconds: 1}"))
                        .containsEntry("minSnapshotHistoryWindowInSeconds", 300L);
            }
        }
    }
}
