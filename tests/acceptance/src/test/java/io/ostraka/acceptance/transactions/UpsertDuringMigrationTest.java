package io.ostraka.acceptance.transactions;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpsertDuringMigrationTest {
    @Test
    void aRetryFindsTheResultOfAnInsertOutsideTheMigratingRange(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("donor", 1);
            cluster.shard("recipient", 1);
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'donor'}");
            admin.run("{shardCollection: 'd.c', key: {k: 1}}");
            admin.run("{split: 'd.c', middle: {k: 3}}");
            MongoDatabase database = client.getDatabase("d");
            try (MongoClient donor =
                            ClusterByHand.direct(cluster.members("donor").getFirst());
                    ClientSession session = client.startSession()) {
                delayCloning(donor, "alwaysOn");
                CompletableFuture<Document> migration = CompletableFuture.supplyAsync(
                        () -> admin.run("{moveChunk: 'd.c', find: {k: 0}, to: 'recipient'}"));
                // Cloning starts after the session records were copied.
                Awaiting.await(() -> delayCloning(donor, "alwaysOn") > 0 || migration.isDone());
                Document upsert = Document.parse(
                                "{update: 'c', updates: [{q: {k: 0}, u: {$set: {k: 8}}, upsert: true}]}")
                        .append("txnNumber", session.getServerSession().advanceTransactionNumber());
                Object inserted = database.runCommand(session, upsert).get("upserted");
                delayCloning(donor, "off");
                assertThat(migration.join()).containsEntry("ok", 1.0);

                assertThat(database.runCommand(session, upsert)).containsEntry("upserted", inserted);
                assertThat(database.getCollection("c").countDocuments()).isOne();
            }
        }
    }

    /** Sets the fail point, and returns how often its previous setting delayed a request. */
    private static long delayCloning(MongoClient donor, String mode) {
        return new Admin(donor)
                .run(format(
                        "{configureFailPoint: 'failCommand', mode: '%s', data: {failCommands: ['_shardsvrMovePage'], failInternalCommands: true, blockConnection: true, blockTimeMS: 1500}}",
                        mode))
                .getLong("count");
    }
}
