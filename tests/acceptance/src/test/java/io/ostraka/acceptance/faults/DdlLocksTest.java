package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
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
                new Admin(shard).run("""
                    {configureFailPoint: 'failCommand', mode: 'alwaysOn',
                     data: {failCommands: ['_shardsvrGlobalIndexBarrier'], failInternalCommands: true, errorCode: 24}}""");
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

    private static CompletableFuture<Integer> start(MongoClient client, String database, String command) {
        return CompletableFuture.supplyAsync(() -> code(client, database, command), Thread::startVirtualThread);
    }

    private static List<Document> operations(Admin admin, String filter) {
        return admin.run("{currentOp: 1, " + filter + "}").getList("inprog", Document.class);
    }
}
