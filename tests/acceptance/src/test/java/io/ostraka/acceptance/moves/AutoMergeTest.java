package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Chunks that hold little are merged by themselves, unless somebody has said otherwise. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AutoMergeTest {
    private static final Balancer.Limits SOON = new Balancer.Limits(
            Duration.ofMillis(100),
            Duration.ofMillis(200),
            Duration.ofMillis(200),
            Duration.ZERO,
            Balancer.Limits.DEFAULT.indexLooks());

    @Test
    void neighboursAreMergedWhereThatIsWanted(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1, SOON)) {
            cluster.shard("shard0", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                client.getDatabase("config")
                        .getCollection("settings")
                        .insertOne(new Document("_id", "automerge").append("enabled", false));
                for (String name : List.of("filled", "refused", "empty", "wanted", "zoned")) {
                    admin.run("{shardCollection: 'merged.%s', key: {k: 1}}".formatted(name));
                    for (int at : List.of(10, 20, 30)) {
                        admin.run("{split: 'merged.%s', middle: {k: %d}}".formatted(name, at));
                    }
                    if (!List.of("empty", "wanted").contains(name)) {
                        for (int i = 5; i < 40; i += 10) {
                            client.getDatabase("merged").getCollection(name).insertOne(new Document("k", i));
                        }
                    }
                }
                admin.run("{configureCollectionBalancing: 'merged.refused', enableAutoMerger: false}");
                admin.run("{configureCollectionBalancing: 'merged.wanted', enableAutoMerger: true}");
                admin.run("{addShardToZone: 'shard0', zone: 'z'}");
                admin.run("{updateZoneKeyRange: 'merged.zoned', min: {k: 20}, max: {k: {$maxKey: 1}}, zone: 'z'}");
                assertThat(admin.chunks("merged.filled")).hasSize(4);
                client.getDatabase("config")
                        .getCollection("settings")
                        .updateOne(Filters.eq("_id", "automerge"), Updates.set("enabled", true));
                Awaiting.await(() -> admin.chunks("merged.filled").size() == 1
                        && admin.chunks("merged.wanted").size() == 1
                        && admin.chunks("merged.zoned").size() == 2);
                assertThat(admin.chunks("merged.refused")).hasSize(4);
                assertThat(admin.chunks("merged.empty")).hasSize(4);
            }
        }
    }

    @Test
    void aDefragmentedCollectionHasFewChunksAlsoWhenAnotherLeaderGoesOn(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1, SOON)) {
            cluster.shard("shard0", 1);
            cluster.shard("shard1", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'scattered', primaryShard: 'shard0'}");
                admin.run("{shardCollection: 'scattered.things', key: {k: 1}}");
                // Balanced, it would be merged before it is scattered.
                admin.run("{balancerStop: 1}");
                MongoCollection<Document> things =
                        client.getDatabase("scattered").getCollection("things");
                for (int i = 0; i < 10; i++) {
                    things.insertOne(new Document("k", 10 * i + 5));
                    if (i > 0) {
                        admin.run("{split: 'scattered.things', middle: {k: %d}}".formatted(10 * i));
                    }
                }
                for (int i = 1; i < 10; i += 2) {
                    admin.run("{moveChunk: 'scattered.things', find: {k: %d}, to: 'shard1'}".formatted(10 * i));
                }
                assertThat(admin.chunks("scattered.things")).hasSize(10);
                admin.run("{configureCollectionBalancing: 'scattered.things', defragmentCollection: true}");
                assertThat(admin.run("{balancerCollectionStatus: 'scattered.things'}"))
                        .containsEntry("firstComplianceViolation", "defragmentingChunks")
                        .containsEntry(
                                "details",
                                Document.parse("{currentPhase: 'mergeAndMeasureChunks',"
                                        + " progress: {remainingChunksToProcess: 10}}"));
                admin.run("{balancerStart: 1}");
                Awaiting.await(() -> admin.chunks("scattered.things").size() < 10);
                cluster.stopConfigServers();
                cluster.startConfigServers();
                Awaiting.await(() -> !admin.row("scattered.things").containsKey("defragmentationPhase"));
                assertThat(admin.chunks("scattered.things")).hasSize(1);
                assertThat(admin.row("scattered.things")).doesNotContainKey("defragmentCollection");
                assertThat(things.countDocuments()).isEqualTo(10);
            }
        }
    }
}
