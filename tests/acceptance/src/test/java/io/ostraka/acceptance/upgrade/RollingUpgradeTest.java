package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static io.ostraka.acceptance.upgrade.Release.V0_1_0;
import static io.ostraka.acceptance.upgrade.Release.V0_2_0;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the first two releases beside this build. {@link RollbackTest} covers the later ones. */
@Tag("long")
class RollingUpgradeTest {
    private static final int MEMBERS = TestSize.of(1, 3);

    private MixedCluster cluster;

    @BeforeEach
    void prepare(@TempDir Path root) {
        cluster = new MixedCluster(root);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void noAcknowledgedWriteIsLost() {
        ReplicaSet a = cluster.startShard("a", nCopies(MEMBERS, V0_1_0)).initiateWithPreferredPrimary();
        ReplicaSet b = cluster.startShard("b", List.of(V0_1_0)).initiate();
        ReplicaSet config = cluster.startConfigServers(List.of(V0_1_0));
        List<Node> routers = List.of(cluster.startRouter(config, V0_1_0), cluster.startRouter(config, V0_1_0));
        routers.getFirst().addShards(a, b);
        // The preferred primary is upgraded first, so that it replicates to old secondaries.
        List<Node> order = new ArrayList<>(List.of(config.member(0), a.member(0), routers.getFirst(), b.member(0)));
        order.addAll(a.members().subList(1, MEMBERS));
        order.add(routers.getLast());
        try (MongoClient client = MongoClients.create(MixedCluster.uri(routers))) {
            Admin admin = new Admin(client);
            Format1Data.write(client);
            admin.run("{shardCollection: 'old.live', key: {k: 'hashed'}}");
            MongoCollection<Document> live = client.getDatabase("old").getCollection("live");
            BsonDocument token;
            try (var stream = live.watch().cursor()) {
                live.insertOne(new Document("_id", "first"));
                token = stream.next().getResumeToken();
                live.deleteOne(new Document("_id", "first"));
            }
            Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(live, acknowledged, done));
            try {
                for (Node node : order) {
                    node.stop();
                    node.start(CURRENT);
                    int before = acknowledged.size();
                    Awaiting.await(() -> acknowledged.size() > before + TestSize.of(5, 100));
                    if (node.equals(routers.getFirst())) {
                        try (MongoClient upgraded = node.connect()) {
                            assertThat(new Admin(upgraded)
                                            .refusal("{setFeatureCompatibilityVersion: '8.0', confirm: true}"))
                                    .isEqualTo(188);
                        }
                    }
                }
                admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            } finally {
                done.set(true);
                writer.join();
            }
            for (int number : acknowledged) {
                assertThat(live.find(Format1Data.key(number)))
                        .singleElement()
                        .satisfies(found -> assertThat(found).containsEntry("n", List.of(0, 1)));
            }
            Format1Data.verify(client);
            try (var stream = live.watch().resumeAfter(token).cursor()) {
                assertThat(stream.next().getOperationTypeString()).isEqualTo("delete");
            }
            a.awaitEqualHashes("old");
        }
    }

    @Test
    void aSecondaryOfAnOldPrimaryRedirectsAStaleRouter() {
        ReplicaSet a = cluster.startShard("a", List.of(V0_1_0, CURRENT)).initiateWithPreferredPrimary();
        ReplicaSet b = cluster.startShard("b", List.of(V0_1_0)).initiate();
        ReplicaSet config = cluster.startConfigServers(List.of(V0_1_0));
        Node router = cluster.startRouter(config, V0_1_0);
        router.addShards(a, b);
        try (MongoClient client = router.connect();
                MongoClient other = cluster.startRouter(config, CURRENT).connect()) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'old', primaryShard: 'a'}");
            Document document = new Document("_id", 1);
            MongoCollection<Document> stale =
                    other.getDatabase("old").getCollection("c").withReadPreference(ReadPreference.secondaryPreferred());
            stale.withWriteConcern(WriteConcern.W2).insertOne(document);
            a.awaitEqualHashes("old");
            assertThat(stale.find()).containsExactly(document);

            client.getDatabase("old").drop();
            admin.run("{enableSharding: 'old', primaryShard: 'b'}");
            client.getDatabase("old").getCollection("c").insertOne(document);
            a.awaitEqualHashes("old");
            assertThat(stale.find()).containsExactly(document);
        }
    }

    @Test
    void theConfigServersKeepTheirFormatWhileAShardIsOld() {
        ReplicaSet b = cluster.startShard("b", List.of(V0_2_0)).initiate();
        ReplicaSet config = cluster.startConfigServers(List.of(V0_2_0));
        config.member(0).stop();
        config.member(0).start(CURRENT);
        Node router = cluster.startRouter(config, CURRENT);
        router.addShards(b);
        try (MongoClient client = router.connect()) {
            Admin admin = new Admin(client);
            assertThat(admin.refusal("{setFeatureCompatibilityVersion: '8.0', confirm: true}"))
                    .isEqualTo(188);
            admin.run("{shardCollection: 'old.c', key: {k: 1}}");
        }
    }

    private static void write(MongoCollection<Document> live, Queue<Integer> acknowledged, AtomicBoolean done) {
        for (int i = 0; !done.get(); i++) {
            try {
                live.insertOne(Format1Data.key(i).append("n", List.of(0, 0)));
                live.updateOne(Format1Data.key(i), Document.parse("{$inc: {'n.1': 1}}"));
                acknowledged.add(i);
            } catch (MongoException e) {
                System.out.println("Write " + i + " was not acknowledged: " + e.getMessage());
            }
        }
    }
}
