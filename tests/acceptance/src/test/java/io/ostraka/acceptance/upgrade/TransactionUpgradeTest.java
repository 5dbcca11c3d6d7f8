package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.V0_2_0;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.changestream.FullDocument;
import io.ostraka.acceptance.histories.StreamPrefix;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.upgrade.MixedCluster.Node;
import io.ostraka.acceptance.upgrade.MixedCluster.ReplicaSet;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replaces each process of a format 5 cluster while a client runs transactions across its shards. */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TransactionUpgradeTest {
    @TempDir
    Path root;

    private final AtomicInteger commits = new AtomicInteger();
    private volatile boolean done;

    @AfterEach
    void stop() {
        done = true;
    }

    @Test
    @Tag("long")
    void transactionsAndResumeTokensSurvive() {
        try (MixedCluster cluster = new MixedCluster(root, "--setParameter", "transactionLifetimeLimitSeconds=15")) {
            ReplicaSet config = cluster.startConfigServers(List.of(V0_2_0));
            ReplicaSet a = cluster.startShard("a", List.of(V0_2_0)).initiate();
            ReplicaSet b = cluster.startShard("b", nCopies(3, V0_2_0)).initiate();
            Node router = cluster.startRouter(config, V0_2_0);
            router.addShards(a, b);
            upgradeUnderTransactions(
                    router,
                    Stream.of(config.members(), a.members(), b.members(), List.of(router))
                            .flatMap(List::stream)
                            .toList());
        }
    }

    private void upgradeUnderTransactions(Node router, List<Node> nodes) {
        try (MongoClient client = MongoClients.create(MixedCluster.uri(List.of(router)))) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'a'}");
            admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
            admin.run("{moveRange: 'd.c', min: {_id: 1}, toShard: 'b'}");
            MongoDatabase database = client.getDatabase("d");
            MongoCollection<Document> counters = database.getCollection("c");
            BsonDocument token;
            try (var stream = counters.watch().cursor()) {
                counters.insertOne(new Document("_id", 0));
                token = stream.next().getResumeToken();
            }
            CompletableFuture<Void> writer =
                    CompletableFuture.runAsync(() -> increment(client, counters), Thread::startVirtualThread);
            for (Node node : nodes) {
                awaitCommits(writer);
                node.kill();
                node.start(Release.CURRENT);
            }
            awaitCommits(writer);
            admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            awaitCommits(writer);
            BsonTimestamp upgraded = admin.run("{ping: 1}").get("operationTime", BsonTimestamp.class);
            awaitCommits(writer);
            done = true;
            writer.join();
            assertThat(counters.find()).hasSize(2).allMatch(counter -> counter.getInteger("n") == commits.get());
            int[] seen = new int[2];
            try (var stream = counters.watch()
                    .resumeAfter(token)
                    .fullDocument(FullDocument.REQUIRED)
                    .cursor()) {
                while (seen[0] + seen[1] < 2 * commits.get()) {
                    Document counter = stream.next().getFullDocument();
                    assertThat(counter.getInteger("n")).isEqualTo(++seen[counter.getInteger("_id")]);
                }
            }
            new StreamPrefix(command -> database.runCommand(command, BsonDocument.class), "c").check(upgraded, 1);
        }
    }

    private void increment(MongoClient client, MongoCollection<Document> counters) {
        try (ClientSession session = client.startSession()) {
            while (!done) {
                // The shards take turns as the coordinator.
                session.withTransaction(() -> Stream.of(commits.get() % 2, 1 - commits.get() % 2)
                        .map(id -> counters.updateOne(
                                session, Filters.eq(id), Updates.inc("n", 1), new UpdateOptions().upsert(true)))
                        .toList());
                commits.incrementAndGet();
            }
        }
    }

    private void awaitCommits(CompletableFuture<Void> writer) {
        int before = commits.get();
        Awaiting.await(() -> commits.get() > before + 10 || writer.isDone());
        writer.getNow(null);
    }
}
