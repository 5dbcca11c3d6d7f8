package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every report names the same blockers, and their commands, run in mongosh, let a drain finish. */
@Tag("long")
@Timeout(100)
class MigrationBlockersTest {
    private static List<String> codes(Document reply, String list) {
        return reply.getList(list, Document.class, List.of()).stream()
                .map(blocker -> blocker.getString("code") + " " + blocker.get("ns", ""))
                .toList();
    }

    @Test
    void theCommandsOfAllBlockersLetADrainFinish() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            MongoDatabase database = client.getDatabase("d");
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.orders', key: {_id: 'hashed'}}");
            admin.run("{shardCollection: 'd.lines', key: {order: 'hashed'}, colocateWith: 'd.orders'}");
            database.getCollection("lines").dropIndex("order_hashed");
            database.runCommand(Document.parse("{create: 'a\"b', collation: {locale: 'en'}}"));
            admin.run("{shardCollection: 'd.a\"b', key: {k: 'hashed'}, collation: {locale: 'simple'}}");
            database.getCollection("a\"b").dropIndex("k_hashed");
            database.getCollection("a\"b").createIndex(new Document("k", "hashed"));
            admin.run("{shardCollection: 'd.held', key: {_id: 'hashed'}}");
            admin.run("{setAllowMigrations: 'd.held', allowMigrations: false}");
            admin.config("collections").updateOne(Filters.eq("_id", "d.held"), Updates.set("noBalance", true));
            // Only the previous layout is on the draining shard.
            admin.run("{shardCollection: 'd.resharded', key: {_id: 'hashed'}}");
            admin.run(
                    "{reshardCollection: 'd.resharded', key: {k: 1}, reversible: true, shardDistribution: [{shard: 'shard0', min: {k: MinKey}, max: {k: MaxKey}}]}");

            String[] expected = {
                "balancerOff ",
                "missingShardKeyIndex d.lines",
                "missingShardKeyIndex d.a\"b",
                "migrationsDisabled d.held",
                "reversibleResharding d.resharded"
            };
            assertThat(codes(admin.run("{removeShard: 'shard1'}"), "blockers")).containsExactlyInAnyOrder(expected);
            Document ongoing = admin.run("{removeShard: 'shard1'}");
            assertThat(codes(ongoing, "blockers")).containsExactlyInAnyOrder(expected);
            assertThat(codes(admin.run("{clusterOverview: 1}"), "problems")).containsExactlyInAnyOrder(expected);
            assertThat(codes(admin.run("{balancerStatus: 1}"), "blockers"))
                    .contains(expected)
                    .endsWith("balancingDisabled d.held");
            assertThat(admin.run("{balancerCollectionStatus: 'd.orders'}").getString("note"))
                    .contains("getCollection(\"lines\").createIndex({\"order\": \"hashed\"})")
                    .doesNotContain("enableMigrations");

            // The balancer starts last, so that its first round finds no blocker.
            Clients.assumePresent();
            Clients.Ran ran = Clients.mongoshFile(
                    cluster.connectionString(),
                    ongoing.getList("blockers", Document.class).reversed().stream()
                            .map(blocker -> blocker.getString("command") + ";")
                            .collect(Collectors.joining("\n")));
            assertThat(ran.exitCode()).as(ran.output()).isZero();
            Awaiting.await(() ->
                    admin.run("{removeShard: 'shard1'}").getString("state").equals("completed"));
        }
    }

    @Test
    void aFailedMigrationOfAColocatedCollectionIsNamedUntilItIsResolved() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString());
                MongoClient recipient = MongoClients.create(cluster.shardConnectionString(1))) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.orders', key: {k: 1}}");
            admin.run("{shardCollection: 'd.lines', key: {k: 1}, colocateWith: 'd.orders'}");
            recipient.getDatabase("d").getCollection("lines").insertOne(new Document("k", 1));

            admin.run("{removeShard: 'shard0'}");
            Awaiting.await(() -> admin.run("{removeShard: 'shard0'}").containsKey("blockers"));
            assertThat(admin.run("{removeShard: 'shard0'}").getString("note"))
                    .contains("was aborted", "d.lines has a different UUID");

            admin.run("{stopShardDraining: 'shard0'}");
            admin.run("{shardCollection: 'd.lines', key: {k: 1}, colocateWith: false}");
            Awaiting.await(() -> !admin.run("{balancerStatus: 1}").containsKey("blockers"));
        }
    }

    @Test
    void anIndexBuildOnAnUnshardedCollectionIsNamed() throws Exception {
        Clients.assumePresent();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString());
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            var collection = client.getDatabase("d").getCollection("plain");
            // Eight million keys keep the build running until it is aborted.
            List<Integer> values = IntStream.range(0, 1_000).boxed().toList();
            for (int batch = 0; batch < 8; batch++) {
                collection.insertMany(
                        values.stream().map(_ -> new Document("a", values)).toList());
            }
            Future<?> build = threads.submit(() -> collection.createIndex(new Document("a", 1)));
            Awaiting.await(() -> admin.run("{currentOp: 1}").toJson().contains("Index Build"));

            admin.run("{removeShard: 'shard0'}");
            Awaiting.await(() -> admin.run("{removeShard: 'shard0'}")
                            .get("remaining", Document.class)
                            .getLong("moves")
                    > 0);
            Document ongoing = admin.run("{removeShard: 'shard0'}");
            assertThat(codes(ongoing, "blockers")).containsExactly("indexBuild d.plain");
            Clients.Ran ran = Clients.mongoshFile(
                    cluster.connectionString(),
                    ongoing.getList("blockers", Document.class).getFirst().getString("command"));
            assertThat(ran.exitCode()).as(ran.output()).isZero();
            assertThatThrownBy(build::get).hasMessageContaining("IndexBuildAborted");
            Awaiting.await(() ->
                    admin.run("{removeShard: 'shard0'}").getString("state").equals("completed"));
        }
    }

    @Test
    void aLockedShardIsNamed() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString());
                MongoClient shard = MongoClients.create(cluster.shardConnectionString(1))) {
            Admin admin = new Admin(client);
            new Admin(shard).run("{fsync: 1, lock: true}");
            assertThat(codes(admin.run("{balancerStatus: 1}"), "blockers")).containsExactly("fsyncLock ");
            new Admin(shard).run("{fsyncUnlock: 1}");
            assertThat(admin.run("{balancerStatus: 1}")).doesNotContainKey("blockers");
        }
    }
}
