package io.ostraka.acceptance.upgrade;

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
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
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
    private static final List<String> SETS = List.of("config", "a", "b", "b", "b");
    private static final int ROUTER = SETS.size();

    @TempDir
    Path root;

    private final int firstPort = ChildProcess.freePorts(ROUTER + 1);
    private final Map<Integer, ChildProcess> processes = new HashMap<>();
    private final AtomicInteger commits = new AtomicInteger();
    private volatile boolean done;

    @AfterEach
    void stop() {
        done = true;
        processes.values().forEach(ChildProcess::kill);
    }

    @Test
    @Tag("long")
    void transactionsAndResumeTokensSurvive() throws Exception {
        String release = Release.compile("d319adfd", root.resolve("release"));
        for (int node = 0; node < ROUTER; node++) {
            start(node, release);
        }
        SETS.stream().distinct().forEach(this::initiate);
        start(ROUTER, release);
        try (MongoClient client = MongoClients.create("mongodb://" + host(ROUTER) + "/?heartbeatFrequencyMS=500")) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host(1)));
            admin.run(new Document("addShard", "b/" + host(2)));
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
            for (int node = 0; node <= ROUTER; node++) {
                awaitCommits(writer);
                processes.get(node).kill();
                start(node, ChildProcess.classPath());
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

    private void start(int node, String classPath) throws IOException {
        List<String> command = ChildProcess.command(
                classPath,
                "io.ostraka.server.cli.Main",
                node == ROUTER ? "mongos" : "mongod",
                "--port=" + (firstPort + node));
        command.addAll(
                node == ROUTER
                        ? List.of("--configdb=config/" + host(0))
                        : List.of(
                                "--dbpath=" + Files.createDirectories(root.resolve("node" + node)),
                                node == 0 ? "--configsvr" : "--shardsvr",
                                "--replSet=" + SETS.get(node),
                                "--setParameter",
                                "transactionLifetimeLimitSeconds=15"));
        processes.put(node, ChildProcess.startCommand(command, line -> line.contains("Waiting for connections")));
    }

    private void initiate(String name) {
        List<Document> members = IntStream.rangeClosed(SETS.indexOf(name), SETS.lastIndexOf(name))
                .mapToObj(node -> new Document("_id", node).append("host", host(node)))
                .toList();
        try (MongoClient client = ClusterByHand.direct(host(SETS.indexOf(name)))) {
            new Admin(client)
                    .run(new Document("replSetInitiate", new Document("_id", name).append("members", members)));
        }
    }

    private String host(int node) {
        return "127.0.0.1:" + (firstPort + node);
    }
}
