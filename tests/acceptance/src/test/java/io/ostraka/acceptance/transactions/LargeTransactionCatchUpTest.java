package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A recipient catches up with a transaction or a retryable write that exceeds one batch. */
@Timeout(120)
class LargeTransactionCatchUpTest {
    @Test
    void aMigrationReceivesTheWholeTransaction(@TempDir Path directory) {
        commitDuring(directory, "{moveChunk: '@db.things', find: {k: 1}, to: 'shard1'}");
    }

    @Test
    @Tag("long")
    void aReshardingReceivesTheWholeTransaction(@TempDir Path directory) {
        commitDuring(directory, "{reshardCollection: '@db.things', key: {_id: 'hashed'}}");
    }

    @Test
    @Tag("long")
    void aLargeSessionRecordIsNotSentWithEveryEntry(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory);
                ClientSession session = cluster.client("router0").startSession()) {
            ThreeShards data = ThreeShards.create(cluster.client("router0"));
            MongoClient donor = cluster.client("shard0");
            var database = cluster.client("router0")
                    .getDatabase(data.things().getNamespace().getDatabaseName());
            List<Document> updates = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                updates.add(Document.parse(
                        "{q: {k: 1, _id: '" + i + "x".repeat(50_000) + "'}, u: {$inc: {runs: 1}}, upsert: true}"));
                // A failing statement ends the proposal.
                updates.add(Document.parse("{q: {k: 1}, u: {$push: {k: 1}}}"));
            }
            Document bulk = Document.parse("{update: 'things', ordered: false}")
                    .append("updates", updates)
                    .append("txnNumber", 1_000L);
            withholdOplog(donor, "alwaysOn");
            CompletableFuture<Document> moving = CompletableFuture.supplyAsync(
                    () -> data.admin("{moveChunk: '@db.things', find: {k: 1}, to: 'shard1'}"),
                    Thread::startVirtualThread);
            Awaiting.await(() -> withholdOplog(donor, "alwaysOn") > 0 || moving.isDone());
            database.runCommand(session, bulk);
            new Admin(donor)
                    .run(
                            "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['_shardsvrMoveRows', '_shardsvrSessionParts'], failInternalCommands: true, blockConnection: true, blockTimeMS: 1}}");
            assertThat(moving.join()).containsEntry("ok", 1.0);
            assertThat(withholdOplog(donor, "off")).as("catch-up batches").isBetween(1L, 60L);
            database.runCommand(session, bulk);
            assertThat(data.things().countDocuments(eq("runs", 1))).isEqualTo(100);
        }
    }

    @Test
    @Tag("long")
    void resultsThatExceedAMessageFollowTheirDocuments(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory);
                ClientSession session = cluster.client("router0").startSession()) {
            ThreeShards data = ThreeShards.create(cluster.client("router0"));
            var database = cluster.client("router0")
                    .getDatabase(data.things().getNamespace().getDatabaseName());
            Runnable upsert = () -> {
                for (int i = 0; i < 100; i++) {
                    database.runCommand(
                            session,
                            Document.parse("{update: 'things', txnNumber: NumberLong(1000), stmtIds: [" + i
                                    + "], updates: [{q: {k: 1, _id: '" + i + "x".repeat(500_000)
                                    + "'}, u: {$inc: {runs: 1}}, upsert: true}]}"));
                }
            };
            upsert.run();
            data.admin("{moveChunk: '@db.things', find: {k: 1}, to: 'shard1'}");
            upsert.run();
            assertThat(data.things().countDocuments(eq("runs", 1))).isEqualTo(100);
        }
    }

    private static void commitDuring(Path directory, String command) {
        try (SkewedCluster cluster = new SkewedCluster(directory);
                ClientSession session = cluster.client("router0").startSession()) {
            ThreeShards data = ThreeShards.create(cluster.client("router0"));
            MongoClient donor = cluster.client("shard0");
            data.things().updateOne(eq("k", 1), Updates.set("payload", new byte[1 << 20]));
            withholdOplog(donor, "alwaysOn");
            CompletableFuture<Document> moving =
                    CompletableFuture.supplyAsync(() -> data.admin(command), Thread::startVirtualThread);
            Awaiting.await(() -> withholdOplog(donor, "alwaysOn") > 0 || moving.isDone());
            session.startTransaction();
            for (int i = 0; i < 47; i++) {
                data.increment(session, 1);
                data.things().insertOne(session, ThreeShards.document(100 + i, 2));
            }
            data.things().deleteOne(session, eq("k", 3));
            session.commitTransaction();
            List<Document> expected = data.things().find().into(new ArrayList<>());
            withholdOplog(donor, "off");
            assertThat(moving.join()).containsEntry("ok", 1.0);
            assertThat(data.things().find().into(new ArrayList<>())).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    /** Sets the fail point, and returns how many requests its previous setting rejected. */
    private static long withholdOplog(MongoClient donor, String mode) {
        return new Admin(donor)
                .run(
                        "{configureFailPoint: 'failCommand', mode: '" + mode
                                + "', data: {failCommands: ['_shardsvrMoveRows', '_shardsvrReshardRows'], failInternalCommands: true, errorCode: 6}}")
                .getLong("count");
    }
}
