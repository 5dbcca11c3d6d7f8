package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static io.ostraka.acceptance.upgrade.Release.V0_5_0;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reshards between shards of this build and of 0.5.0, and reverts after the upgrade has enabled data format 9. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReshardingUpgradeTest {
    private static final int DOCUMENTS = 200;

    @TempDir
    Path root;

    private int increments;

    @Test
    void noWriteIsLostOrRepeated() {
        try (MixedCluster cluster = new MixedCluster(root)) {
            ReplicaSet config = cluster.startConfigServers(List.of(V0_5_0));
            ReplicaSet a = cluster.startShard("a", List.of(V0_5_0)).initiate();
            ReplicaSet b = cluster.startShard("b", List.of(V0_5_0)).initiate();
            Node router = cluster.startRouter(config, V0_5_0);
            router.addShards(a, b);
            try (MongoClient client = MongoClients.create(MixedCluster.uri(List.of(router)))) {
                Admin admin = new Admin(client);
                admin.run("{balancerStop: 1}");
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                data(client)
                        .insertMany(IntStream.range(0, DOCUMENTS)
                                .mapToObj(id ->
                                        new Document("_id", id).append("k", -id).append("n", 0))
                                .toList());

                upgrade(a.member(0));
                readAcrossMigration(client, "b");
                underWrites(client, "{reshardCollection: 'd.c', key: {_id: 'hashed'}}");

                upgrade(config.member(0));
                underWrites(client, "{reshardCollection: 'd.c', key: {_id: 1}, numInitialChunks: 1}");
                readAcrossMigration(client, admin.owners("d.c").contains("a") ? "b" : "a");
                underWrites(client, "{reshardCollection: 'd.c', key: {k: 'hashed'}, reversible: true}");

                upgrade(b.member(0));
                upgrade(router);
                underWrites(client, "{setFeatureCompatibilityVersion: '8.0', confirm: true}");
                underWrites(client, "{revertReshardCollection: 'd.c'}");
            }
        }
    }

    private static MongoCollection<Document> data(MongoClient client) {
        return client.getDatabase("d").getCollection("c");
    }

    private static void upgrade(Node node) {
        node.stop();
        node.start(CURRENT);
    }

    private static Document snapshot(MongoClient client, Document readConcern) {
        return client.getDatabase("d")
                .runCommand(new Document("find", "c")
                        .append("batchSize", 2 * DOCUMENTS)
                        .append("readConcern", readConcern))
                .get("cursor", Document.class);
    }

    private static void readAcrossMigration(MongoClient client, String to) {
        Document before = snapshot(client, new Document("level", "snapshot"));
        new Admin(client).run("{moveRange: 'd.c', min: {_id: 50}, max: {_id: 150}, toShard: '" + to + "'}");
        Document after = snapshot(
                client, new Document("level", "snapshot").append("atClusterTime", before.get("atClusterTime")));
        assertThat(after.getList("firstBatch", Document.class))
                .hasSize(DOCUMENTS)
                .hasSameElementsAs(before.getList("firstBatch", Document.class));
    }

    private void underWrites(MongoClient client, String command) {
        CompletableFuture<Document> running =
                CompletableFuture.supplyAsync(() -> new Admin(client).run(command), Thread::startVirtualThread);
        do {
            int id = increments++ % DOCUMENTS;
            assertThat(data(client)
                            .updateOne(Filters.and(Filters.eq("_id", id), Filters.eq("k", -id)), Updates.inc("n", 1))
                            .getModifiedCount())
                    .isOne();
        } while (!running.isDone());
        var _ = running.join();
        List<Document> all = data(client).find().into(new ArrayList<>());
        assertThat(all).as(command).hasSize(DOCUMENTS);
        assertThat(all.stream().mapToInt(document -> document.getInteger("n")).sum())
                .as(command)
                .isEqualTo(increments);
    }
}
