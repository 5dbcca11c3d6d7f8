package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A request that indirectly needs a replica set without a primary fails instead of waiting forever. */
@NullMarked
@Tag("long")
class NoPrimaryTest {
    private static void stopMajority(EmbeddedCluster cluster, String set) {
        String primary = cluster.faults().primary(set);
        cluster.faults().stop(set + (primary.endsWith("/0") ? "/1" : "/0"));
        cluster.faults().stop(primary);
    }

    @Test
    void aShardReportsTheConfigServers() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(3));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            ReplicaSets.data(client).insertOne(new Document());
            assertThat(client.getDatabase("d").getCollection("absent").find()).isEmpty();
            stopMajority(cluster, "config");
            cluster.faults().stepDown("shard0");
            // The new primary serves what it stores, but only the config servers can confirm that a collection is
            // absent.
            assertThat(ReplicaSets.data(client).find()).hasSize(1);
            assertThatThrownBy(() ->
                            client.getDatabase("d").runCommand(Document.parse("{find: 'absent', maxTimeMS: 90000}")))
                    .hasMessageContaining("ConfigServerUnreachable");
        }
    }

    @Test
    void theErrorNamesTheShard() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(3));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin router = new Admin(client);
            router.run("{shardCollection: 'd.c', key: {_id: 1}}");
            stopMajority(cluster, "shard0");
            assertThat(router.run("{balancerCollectionStatus: 'd.c', maxTimeMS: 60000}")
                            .toJson())
                    .contains("shardUnavailable", "shard0");
            Stream.of(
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
