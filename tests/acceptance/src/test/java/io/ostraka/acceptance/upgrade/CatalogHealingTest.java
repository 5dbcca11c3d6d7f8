package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static io.ostraka.acceptance.upgrade.Release.V0_6_0;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** This build cleans up a catalog that has aged under 0.6.0, beside shards of both releases, and 0.6.0 then takes over again. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CatalogHealingTest {
    private static final int CHUNKS = 12;

    @Test
    void historiesShrinkAndEmptyChunksMerge(@TempDir Path root) {
        try (MixedCluster cluster = new MixedCluster(
                root, "--setParameter", "autoMergerIntervalSecs=1", "--setParameter", "orphanCleanupDelaySecs=0")) {
            ReplicaSet config = cluster.startConfigServers(List.of(V0_6_0));
            ReplicaSet a = cluster.startShard("a", List.of(V0_6_0)).initiate();
            ReplicaSet b = cluster.startShard("b", List.of(V0_6_0)).initiate();
            Node router = cluster.startRouter(config, V0_6_0);
            router.addShards(a, b);
            try (MongoClient client = MongoClients.create(MixedCluster.uri(List.of(router)))) {
                Admin admin = new Admin(client);
                admin.run("{balancerStop: 1}");
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.log', key: {_id: 1}}");
                MongoCollection<Document> log = client.getDatabase("d").getCollection("log");
                log.createIndex(new Document("at", 1), new IndexOptions().expireAfter(1L, TimeUnit.DAYS));
                for (int i = 1; i < CHUNKS; i++) {
                    moveTop(admin, i, i % 2 == 0 ? "a" : "b");
                }
                log.insertMany(List.of(new Document("_id", CHUNKS - 2), new Document("_id", CHUNKS - 1)));
                assertThat(longestHistory(admin)).isEqualTo(CHUNKS);

                replace(config, CURRENT);
                Awaiting.await(Duration.ofMinutes(3), () -> longestHistory(admin) == 1);
                assertThat(admin.chunks("d.log")).hasSize(CHUNKS);

                replace(a, CURRENT);
                admin.run("{balancerStart: 1}");
                Awaiting.await(() -> admin.chunks("d.log").size() == 3);
                admin.run("{balancerStop: 1}");

                replace(a, V0_6_0);
                replace(config, V0_6_0);
                moveTop(admin, CHUNKS, "a");
                assertThat(longestHistory(admin)).isEqualTo(2);
                assertThat(log.find().sort(new Document("_id", 1)).map(found -> found.get("_id")))
                        .containsExactly(CHUNKS - 2, CHUNKS - 1);
                assertThat(admin.run("{checkMetadataConsistency: 1}")
                                .get("cursor", Document.class)
                                .getList("firstBatch", Document.class))
                        .isEmpty();
            }
        }
    }

    private static void moveTop(Admin admin, int min, String shard) {
        admin.run("{moveRange: 'd.log', min: {_id: " + min + "}, max: {_id: MaxKey}, toShard: '" + shard + "'}");
    }

    private static int longestHistory(Admin admin) {
        return admin.chunks("d.log").stream()
                .mapToInt(chunk -> chunk.getList("history", Document.class).size())
                .max()
                .orElseThrow();
    }

    private static void replace(ReplicaSet set, Release release) {
        set.member(0).stop();
        set.member(0).start(release);
        var _ = set.primary();
    }
}
