package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A command that the config servers cannot start without a shard's primary fails instead of waiting forever. */
@NullMarked
@Tag("long")
class ShardWithoutPrimaryTest {
    @Test
    void theErrorNamesTheShard() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(3));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin router = new Admin(client);
            router.run("{shardCollection: 'd.c', key: {_id: 1}}");
            String primary = cluster.faults().primary("shard0");
            cluster.faults().stop(primary.endsWith("/0") ? "shard0/1" : "shard0/0");
            cluster.faults().stop(primary);
            Stream.of(
                            "balancerCollectionStatus: 'd.c'",
                            "split: 'd.c', find: {_id: 1}",
                            "checkMetadataConsistency: 1",
                            "reshardCollection: 'd.c', key: {a: 1}",
                            "shardCollection: 'd.other', key: {a: 'hashed'}")
                    .map(command -> CompletableFuture.runAsync(
                            () -> assertThatThrownBy(() -> router.run("{" + command + ", maxTimeMS: 60000}"))
                                    .as(command)
                                    .hasMessageContainingAll("primary", "shard0"),
                            Thread::startVirtualThread))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
