package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.model.Indexes;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.time.Duration;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What somebody did to the indexes of one shard alone shows in {@code serverStatus} of the config servers' primary. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class IndexConsistencyShownTest {
    private static final Balancer.Limits SOON = new Balancer.Limits(
            Balancer.Limits.DEFAULT.afterWork(),
            Balancer.Limits.DEFAULT.idle(),
            Balancer.Limits.DEFAULT.merges(),
            Balancer.Limits.DEFAULT.settled(),
            Duration.ofMillis(50));

    private static Document shown(MongoClient client) {
        return new Admin(client).run("{serverStatus: 1}").get("shardedIndexConsistency", Document.class);
    }

    @Test
    void collectionsWithUnlikeIndexesAreCounted(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1, SOON)) {
            cluster.shard("a", 1);
            String host = cluster.set(io.ostraka.server.process.MemberProcess.Kind.SHARD, "b", 1)
                    .getFirst();
            try (MongoClient client = cluster.client();
                    MongoClient config = ClusterByHand.direct(cluster.configServer());
                    MongoClient shard = ClusterByHand.direct(host)) {
                Admin admin = new Admin(client);
                admin.run("{addShard: 'b/%s'}".formatted(host));
                for (String name : new String[] {"alike", "unlike"}) {
                    admin.run("{shardCollection: 'compared.%s', key: {k: 'hashed'}}".formatted(name));
                    client.getDatabase("compared").getCollection(name).createIndex(Indexes.ascending("x"));
                    assertThat(admin.owners("compared." + name)).containsExactly("a", "b");
                }
                assertThat(shown(config).getLong("numShardedCollectionsWithInconsistentIndexes"))
                        .isZero();
                shard.getDatabase("compared").getCollection("unlike").dropIndex("x_1");
                Awaiting.await(() -> shown(config).getLong("numShardedCollectionsWithInconsistentIndexes") == 1);
                // Asked for again where it is missing, it is made there.
                client.getDatabase("compared").getCollection("unlike").createIndex(Indexes.ascending("x"));
                Awaiting.await(() -> shown(config).getLong("numShardedCollectionsWithInconsistentIndexes") == 0);
                assertThat(shown(client)).isNull();
                assertThat(shown(shard)).isNull();
            }
        }
    }
}
