package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.protocol.IndexRequests.BuildIndexesRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a client sees while its command waits for the locks of a long operation. */
@NullMarked
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DdlLocksTest {
    private static final String MIGRATE = "{moveChunk: 'd.c', find: {_id: 1}, to: 'shard1'";
    private static final String BUILD = "{createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v', global: true}]}";

    @Test
    void aMigrationWaitsForAGlobalIndexBuildAcrossAFailover(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 1);
            cluster.shard("shard1", 1);
            try (MongoClient client = cluster.client();
                    MongoClient shard =
                            ClusterByHand.direct(cluster.members("shard0").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                assertThat(code(client, "d", "{insert: 'c', documents: [{_id: 1, v: 1}]}"))
                        .isZero();
                failCommand(shard, "_shardsvrGlobalIndexBarrier");
                CompletableFuture<Integer> build = start(client, "d", BUILD);
                Awaiting.await(() ->
                        admin.config("collections").countDocuments(new Document("globalIndexes.announced", true)) > 0);

                CompletableFuture<Integer> killed = start(client, "admin", MIGRATE + "}");
                Awaiting.await(() -> !operations(admin, "waitingForLock: true").isEmpty());
                assertThat(operations(admin, "waitingForLock: true").getFirst().getString("msg"))
                        .contains("moveRange on 'd.c'", "global index");
                admin.run("{shardCollection: 'd.other', key: {_id: 1}}");
                admin.run("{moveChunk: 'd.other', find: {_id: 1}, to: 'shard1'}");
                Object id = operations(admin, "'command.moveChunk': 'd.c'")
                        .getFirst()
                        .get("opid");
                admin.run(new Document("killOp", 1).append("op", id));
                assertThat(killed.join()).isEqualTo(ErrorCode.INTERRUPTED.number());
                Awaiting.await(() -> operations(admin, "waitingForLock: true").isEmpty());

                cluster.stopConfigServers();
                cluster.startConfigServers();
                assertThat(code(client, "admin", MIGRATE + ", maxTimeMS: 500}"))
                        .isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED.number());
                CompletableFuture<Integer> migration = start(client, "admin", MIGRATE + "}");
                Awaiting.await(() -> !operations(admin, "waitingForLock: true").isEmpty());
                new Admin(shard).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                assertThat(migration.join()).isZero();
                var _ = build.join();
                assertThat(admin.owners("d.c")).containsExactly("shard1");
                assertThat(client.getDatabase("d").runCommand(new Document("validate", "c")))
                        .containsEntry("valid", true)
                        .containsKey("globalIndexes");
            }
        }
    }

    @Test
    void commandsThatWaitForAGlobalIndexBuildRunAfterAllOfIt(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 1);
            try (MongoClient client = cluster.client();
                    MongoClient shard =
                            ClusterByHand.direct(cluster.members("shard0").getFirst())) {
                Admin admin = new Admin(client);
                List<String> names = List.of("refined", "resharded", "renamed");
                List<CompletableFuture<Integer>> commands = new ArrayList<>();
                failCommand(shard, "_shardsvrGlobalIndexBarrier");
                for (String name : names) {
                    admin.run("{shardCollection: 'd." + name + "', key: {k: 1}}");
                    client.getDatabase("d").getCollection(name).createIndex(Document.parse("{k: 1, j: 1}"));
                    client.getDatabase("d").getCollection(name).insertOne(Document.parse("{k: 1, j: 1, v: 1}"));
                    commands.add(start(client, "d", """
                        {createIndexes: 'NAME', indexes: [{key: {v: 1}, name: 'v', global: true}, {key: {w: 1}, name: 'w'}]}""".replace("NAME", name)));
                }
                Awaiting.await(() ->
                        admin.config("collections").countDocuments(new Document("globalIndexes.announced", true)) == 3);
                commands.add(start(client, "admin", "{refineCollectionShardKey: 'd.refined', key: {k: 1, j: 1}}"));
                commands.add(
                        start(client, "admin", "{reshardCollection: 'd.resharded', key: {j: 1}, numInitialChunks: 1}"));
                commands.add(start(client, "admin", "{renameCollection: 'd.renamed', to: 'd.target'}"));
                Awaiting.await(() -> operations(admin, "waitingForLock: true").size() == 3);
                BsonTimestamp waiting = admin.run("{ping: 1}")
                        .get("$clusterTime", Document.class)
                        .get("clusterTime", BsonTimestamp.class);
                new Admin(shard).run("{configureFailPoint: 'failCommand', mode: 'off'}");

                assertThat(commands.stream().map(CompletableFuture::join)).containsOnly(0);
                assertThat(client.getDatabase("d").listCollectionNames()).doesNotContain("renamed");
                for (String name : List.of("refined", "resharded", "target")) {
                    assertThat(admin.row("d." + name).get("timestamp", BsonTimestamp.class))
                            .as(name)
                            .isGreaterThan(waiting);
                    assertThat(client.getDatabase("d")
                                    .getCollection(name)
                                    .listIndexes()
                                    .map(index -> index.getString("name")))
                            .contains("v", "w");
                    assertThat(client.getDatabase("d").getCollection(name).countDocuments(new Document("v", 1)))
                            .isOne();
                }
            }
        }
    }

    @Test
    @Tag("long")
    void theBalancerSkipsTheDefragmentationOfACollectionDuringItsIndexBuild(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 1);
            cluster.shard("shard1", 1);
            try (MongoClient client = cluster.client();
                    MongoClient shard =
                            ClusterByHand.direct(cluster.members("shard0").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                admin.run("{split: 'd.c', middle: {_id: 0}}");
                admin.run(MIGRATE + "}");
                failCommand(shard, BuildIndexesRequest.NAME);
                CompletableFuture<Integer> build =
                        start(client, "d", "{createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v'}]}");
                Awaiting.await(() -> admin.config("coordinators").countDocuments() == 1);
                admin.run("{configureCollectionBalancing: 'd.c', defragmentCollection: true}");
                long before = rounds(admin);
                Awaiting.await(() -> {
                    admin.run("{balancerStart: 1}");
                    return rounds(admin) > before + 3;
                });
                new Admin(shard).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                assertThat(build.join()).isZero();
                admin.run("{balancerStart: 1}");
                Awaiting.await(() -> admin.chunks("d.c").size() == 1);
            }
        }
    }

    private static long rounds(Admin admin) {
        return admin.run("{balancerStatus: 1}")
                .get("numBalancerRounds", Number.class)
                .longValue();
    }

    /** Makes a shard reply with LockTimeout, which the config server retries. */
    private static void failCommand(MongoClient shard, String command) {
        new Admin(shard).run("""
            {configureFailPoint: 'failCommand', mode: 'alwaysOn',
             data: {failCommands: ['NAME'], failInternalCommands: true, errorCode: 24}}""".replace("NAME", command));
    }

    private static CompletableFuture<Integer> start(MongoClient client, String database, String command) {
        return CompletableFuture.supplyAsync(() -> code(client, database, command), Thread::startVirtualThread);
    }

    private static List<Document> operations(Admin admin, String filter) {
        return admin.run("{currentOp: 1, " + filter + "}").getList("inprog", Document.class);
    }
}
