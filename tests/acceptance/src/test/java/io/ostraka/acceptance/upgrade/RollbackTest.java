package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Increments;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.TenantEvents;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import io.ostraka.core.format.DataFormat;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls a sharded cluster from a release to this build, back, and forward again, under checked writes, transactions and
 * migrations. The seed decides which processes are killed instead of shut down.
 */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RollbackTest {
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration WRITE_PAUSE = Duration.ofMillis(TestSize.ofLong(100, 0));
    private static final Duration PAUSE = Duration.ofMillis(TestSize.ofLong(1_000, 0));
    private static final int WRITES_PER_STEP = TestSize.ofLong(10, 200);

    /** The database that the earlier release creates, and the one that this build creates before the rollback. */
    private static final List<String> DATABASES = List.of("d", "later");

    @TempDir
    Path root;

    private final long seed = TestSize.seed(1);
    private final Random random = new Random(seed);
    private final Bank bank = new Bank(seed);
    private final RangeShuttle shuttle = new RangeShuttle(
            "{moveRange: 'd.ranged', min: {k: 5}, max: {k: MaxKey}}",
            "{moveRange: 'd.hashed', min: {k: {$numberLong: '0'}}, max: {k: MaxKey}}",
            "{moveRange: 'd.system.buckets.series', min: {meta: 5}, max: {meta: MaxKey}}",
            "{moveRange: 'd.accounts', min: {_id: 9}, max: {_id: MaxKey}}",
            "{moveRange: 'd.watched', min: {tenant: 1}, max: {tenant: MaxKey}}");
    private MixedCluster cluster;
    private ReplicaSet config;
    private List<ReplicaSet> shards;
    private List<Node> routers;
    private DocumentHistory history;
    private String about;
    private volatile boolean migrating = true;

    @BeforeAll
    static void buildRelease() {
        Release.V0_8_0.build();
    }

    @BeforeEach
    void prepare() {
        cluster = new MixedCluster(root, "--setParameter", "transactionLifetimeLimitSeconds=10");
    }

    @AfterEach
    void stop() {
        migrating = false;
        cluster.close();
    }

    @Test
    void aClusterRollsForwardAndBackWithoutLosingAWrite() {
        Release release = Release.V0_8_0;
        about = release + ", seed " + seed;
        System.out.println(about);
        config = cluster.startConfigServers(nCopies(TestSize.ofLong(2, 3), release));
        shards = List.of(
                cluster.startShard("shard0", nCopies(3, release)).initiate(),
                cluster.startShard("shard1", List.of(release)).initiate());
        routers = List.of(cluster.startRouter(config, release), cluster.startRouter(config, release));
        routers.getFirst().addShards(shards.toArray(ReplicaSet[]::new));
        history = new DocumentHistory(DATABASES.getFirst(), seed);
        List<Workload> workloads = List.of(
                new Paced(history, WRITE_PAUSE),
                new Paced(bank, PAUSE),
                new Paced(new Increments(), PAUSE),
                new Paced(new TenantEvents(), PAUSE.dividedBy(2)));

        try (MongoClient client = connect()) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.accounts', key: {_id: 1}}");
            admin.run("{moveRange: 'd.accounts', min: {_id: 4}, max: {_id: 9}, toShard: 'shard1'}");
            UnderFaults.run(this::connect, workloads, () -> rollUnderMigrations(client, release), about);
            System.out.println(shuttle.migrations() + " migrations");
            assertThat(admin.run("{checkMetadataConsistency: 1}")
                            .get("cursor", Document.class)
                            .getList("firstBatch", Document.class))
                    .isEmpty();
        }
        for (ReplicaSet shard : shards) {
            DATABASES.forEach(shard::awaitEqualHashes);
        }
        config.awaitEqualHashes("config");
        validateAllMembers();
    }

    private MongoClient connect() {
        return MongoClients.create(MixedCluster.uri(routers) + "&socketTimeoutMS=120000");
    }

    private void rollUnderMigrations(MongoClient client, Release release) {
        sealSeries(DATABASES.getFirst());
        CompletableFuture<Void> migrations = CompletableFuture.runAsync(
                () -> shuttle.run(client, Paced.pausing(PAUSE.dividedBy(2), () -> migrating)),
                Thread::startVirtualThread);
        try {
            roll(config, CURRENT, () -> {});
            roll(shards.getFirst(), CURRENT, this::backUpAndRestore);
            roll(shards.getLast(), CURRENT, () -> {});
            for (Node router : routers) {
                restart(router, CURRENT);
                awaitProgress();
            }
            history.addDatabase(client, DATABASES.getLast());
            sealSeries(DATABASES.getLast());
            assertDataFormat(release.format());

            routers.forEach(router -> restart(router, release));
            roll(shards.getLast(), release, () -> {});
            roll(shards.getFirst(), release, () -> resync(shards.getFirst().member(0)));
            roll(config, release, () -> {});
            awaitProgress();
            validateAllMembers();

            replicaSets().forEach(set -> set.members().forEach(member -> restartMember(member, CURRENT)));
            routers.forEach(router -> restart(router, CURRENT));
            replicaSets().forEach(ReplicaSet::primary);
            new Admin(client).run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            assertDataFormat(DataFormat.LATEST);
            DATABASES.forEach(this::sealSeries);
            awaitProgress();
            Awaiting.await(PROGRESS_TIMEOUT, bank::isEnough);
        } finally {
            migrating = false;
        }
        migrations.join();
    }

    /** Returns the replica sets in the order of an upgrade. */
    private List<ReplicaSet> replicaSets() {
        return List.of(config, shards.getFirst(), shards.getLast());
    }

    /**
     * Replaces each member. The first one serves as a secondary of the other release and then as its primary. Then the
     * last member, which is not replaced yet, becomes the primary again, and {@code whileMixed} runs.
     */
    private void roll(ReplicaSet set, Release target, Runnable whileMixed) {
        List<Node> members = set.members();
        members.getLast().becomePrimary();
        for (Node member : members) {
            restartMember(member, target);
            if (member.equals(members.getFirst()) && members.size() > 1) {
                member.becomePrimary();
                awaitProgress();
                members.getLast().becomePrimary();
                whileMixed.run();
                awaitProgress();
            }
        }
    }

    private void restartMember(Node member, Release target) {
        restart(member, target);
        member.awaitReadable();
    }

    private void restart(Node node, Release target) {
        if (random.nextBoolean()) {
            node.kill();
        } else {
            node.stop();
        }
        node.start(target);
        System.out.println("Started " + node + " after " + history.position() + " writes");
    }

    /** The member installs a checkpoint that the other release's RocksDB has written. */
    private void resync(Node member) {
        member.kill();
        member.deleteData();
        member.start(member.release());
        member.awaitReadable();
    }

    private void awaitProgress() {
        int writes = history.position() + WRITES_PER_STEP;
        BooleanSupplier migrated = shuttle.nextRound();
        Awaiting.await(PROGRESS_TIMEOUT, () -> history.position() >= writes && migrated.getAsBoolean());
    }

    private void backUpAndRestore() {
        Path archive = root.resolve("archive");
        Path restored = root.resolve("restored");
        int earliest = history.position();
        ToolRun.succeeds("backup", "--uri", MixedCluster.uri(routers), "--to", archive);
        int latest = history.position();
        ToolRun.succeeds("restore", "--from", archive, "--to", restored);
        try (EmbeddedCluster copy = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withFolder(restored));
                MongoClient client = MongoClients.create(copy.connectionString())) {
            history.checkCopy(client, earliest, latest, about);
            bank.checkBalances(client, "backup, " + about);
        }
    }

    private void sealSeries(String database) {
        shards.forEach(shard -> CollectionKind.sealSeries(shard, database));
    }

    private void assertDataFormat(int format) {
        for (ReplicaSet set : replicaSets()) {
            assertThat(set.primary().run("{serverStatus: 1}")).containsEntry("dataFormatVersion", format);
        }
    }

    private void validateAllMembers() {
        for (ReplicaSet shard : shards) {
            shard.members().forEach(member -> DATABASES.forEach(member::validate));
        }
    }
}
