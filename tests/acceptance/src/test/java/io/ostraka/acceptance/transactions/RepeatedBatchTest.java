package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.FullPool;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Overload does not rerun a batch that has had effects, since a second run could write something else. */
@Timeout(120)
class RepeatedBatchTest {
    @Test
    void aBulkWriteDoesNotDeleteWhatItInsertsLater(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory)) {
            MongoClient router = cluster.client("router0");
            new Admin(router).run("{enableSharding: 'app', primaryShard: 'shard0'}");
            MongoCollection<Document> things = router.getDatabase("app").getCollection("things");
            things.insertOne(new Document("_id", 0).append("padding", new byte[1 << 20]));
            CompletableFuture<Document> reply;
            try (FullPool _ = new FullPool(Ceiling.CLIENT)) {
                reply = CompletableFuture.supplyAsync(
                        () -> runRetryable(cluster.client("shard0"), "admin", """
                            {bulkWrite: 1, nsInfo: [{ns: 'app.things'}], ops: [
                                {delete: 0, filter: {_id: 1}},
                                {insert: 0, document: {_id: 1}},
                                {update: 0, filter: {_id: 0}, updateMods: {$inc: {n: 1}}}]}"""), Thread.ofPlatform()::start);
                Awaiting.await(() -> reply.isDone() || MemoryPool.HEAP.waiting(MemoryUse.DOCUMENTS) > 0);
                assertThat(reply).isNotDone();
            }
            assertThat(reply.join())
                    .containsEntry("nDeleted", 0)
                    .containsEntry("nInserted", 1)
                    .containsEntry("nModified", 1);
            assertThat(things.countDocuments()).isEqualTo(2);
        }
    }

    @Test
    void aRouterDoesNotInviteARetryOfSuchABatch(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory)) {
            MongoClient router = cluster.client("router0");
            Admin admin = new Admin(router);
            admin.run("{enableSharding: 'app', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'app.things', key: {k: 1}}");
            admin.run("{moveRange: 'app.things', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard1'}");
            new Admin(cluster.client("shard1")).run("""
                {configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['update'],
                 failInternalCommands: true, errorCode: 146, errorLabels: ['SystemOverloadedError']}}""");

            Document reply = runRetryable(router, "app", """
                {update: 'things', updates: [
                    {q: {new: true}, u: {$inc: {n: 1}}},
                    {q: {k: 0}, u: {$set: {new: true}}, upsert: true},
                    {q: {k: 10}, u: {$set: {n: 1}}}]}""");

            assertThat(reply).containsEntry("n", 1).containsEntry("nModified", 0);
            assertThat(reply.getList("writeErrors", Document.class))
                    .singleElement()
                    .satisfies(error -> assertThat(error).containsEntry("index", 2));
        }
    }

    @Test
    void aRouterReportsWhichDocumentsWithGeneratedIdsItHasInserted(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory)) {
            MongoClient router = cluster.client("router0");
            new Admin(router).run("{shardCollection: 'app.things', key: {_id: 'hashed'}}");
            new Admin(cluster.client("shard1")).run("""
                {configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['insert'],
                 failInternalCommands: true, errorCode: 146, errorLabels: ['SystemOverloadedError']}}""");

            Document reply = runRetryable(
                    router, "app", "{insert: 'things', ordered: false, documents: [" + "{}, ".repeat(99) + "{}]}");

            long stored = router.getDatabase("app").getCollection("things").countDocuments();
            assertThat(reply).containsEntry("n", (int) stored);
            assertThat(reply.getList("writeErrors", Document.class)).hasSize(100 - (int) stored);
        }
    }

    private static Document runRetryable(MongoClient client, String database, String command) {
        try (ClientSession session = client.startSession()) {
            return client.getDatabase(database)
                    .runCommand(session, Document.parse(command).append("txnNumber", 1_000L));
        }
    }
}
