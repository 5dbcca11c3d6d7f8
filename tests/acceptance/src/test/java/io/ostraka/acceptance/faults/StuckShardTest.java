package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StuckShardTest {
    private static final int BATCH_BYTES = 1 << 20;

    @Test
    void aBatchForAHealthyShardPassesThoseThatWaitForALockedOne(@TempDir Path folder) {
        // Their copies would not fit into the memory pool.
        int clients = (int) (MemoryPool.HEAP.limit(Ceiling.CLIENT) / MemoryAccount.COPIES / BATCH_BYTES);
        Document content = new Document("content", new byte[BATCH_BYTES]);
        try (ClusterByHand cluster = new ClusterByHand(folder, 1);
                MongoClient client = MongoClients.create("mongodb://" + cluster.router() + "/?maxPoolSize=0");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String shard : List.of("stuck", "healthy")) {
                cluster.shard(shard, 1);
                new Admin(client).run(new Document("enableSharding", shard).append("primaryShard", shard));
                client.getDatabase(shard).getCollection("c").insertOne(new Document());
            }
            List<CompletableFuture<Void>> writes = new ArrayList<>();
            try (MongoClient stuck =
                    ClusterByHand.direct(cluster.members("stuck").getFirst())) {
                new Admin(stuck).run("{fsync: 1, lock: true}");
                try {
                    for (int i = 0; i < clients; i++) {
                        writes.add(CompletableFuture.runAsync(
                                () -> client.getDatabase("stuck")
                                        .getCollection("c")
                                        .insertOne(new Document(content)),
                                threads));
                    }
                    Awaiting.await(() -> waitingInserts(client) == clients);

                    client.getDatabase("healthy").getCollection("c").insertOne(new Document(content));
                    assertThat(client.getDatabase("stuck").getCollection("c").countDocuments())
                            .isOne();
                    assertThat(writes).noneMatch(CompletableFuture::isDone);
                } finally {
                    new Admin(stuck).run("{fsyncUnlock: 1}");
                }
            }
            writes.forEach(CompletableFuture::join);
            assertThat(client.getDatabase("stuck").getCollection("c").countDocuments())
                    .isEqualTo(clients + 1);
        }
    }

    private static int waitingInserts(MongoClient router) {
        return router.getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$currentOp: {localOps: true, allUsers: true}}"),
                        Document.parse("{$match: {'command.insert': 'c'}}"),
                        Document.parse("{$project: {opid: 1}}")))
                .into(new ArrayList<>())
                .size();
    }
}
