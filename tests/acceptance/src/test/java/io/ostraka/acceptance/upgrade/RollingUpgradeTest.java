package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import java.io.File;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces each process of a format 1 cluster while a client writes. */
@Tag("long")
class RollingUpgradeTest {
    private static final String RELEASE = "88e548c";

    private static final String FORMAT_5_RELEASE = "d319adfd";
    private static final int MEMBERS = TestSize.of(1, 3);

    @TempDir
    Path root;

    private final int firstPort = ChildProcess.freePorts(7);
    private final Map<Integer, ChildProcess> processes = new HashMap<>();
    private String release;

    @AfterEach
    void stop() {
        processes.values().forEach(ChildProcess::close);
    }

    @Test
    void noAcknowledgedWriteIsLost() throws Exception {
        release = Release.compile(RELEASE, root.resolve("release"));
        IntStream.range(0, 5).filter(node -> node < MEMBERS || node > 2).forEach(node -> start(node, false));
        initiate("a", IntStream.range(0, MEMBERS).toArray());
        initiate("b", 3);
        initiate("config", 4);
        start(5, false);
        start(6, false);
        try (MongoClient client =
                MongoClients.create("mongodb://" + host(5) + "," + host(6) + "/?heartbeatFrequencyMS=500")) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host(0)));
            admin.run(new Document("addShard", "b/" + host(3)));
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
                // Member 0 has the highest priority, so an upgraded primary replicates to old secondaries.
                for (int node : Stream.of(4, 0, 5, 1, 3, 2, 6)
                        .filter(processes::containsKey)
                        .toList()) {
                    assertThat(processes.get(node).stop()).isZero();
                    start(node, true);
                    int before = acknowledged.size();
                    Awaiting.await(() -> acknowledged.size() > before + TestSize.of(5, 100));
                    if (node == 5) {
                        try (MongoClient upgraded = direct(5)) {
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
            Awaiting.await(() ->
                    IntStream.range(0, MEMBERS).mapToObj(this::hash).distinct().count() == 1);
        }
    }

    @Test
    void aSecondaryOfAnOldPrimaryRedirectsAStaleRouter() throws Exception {
        release = Release.compile(RELEASE, root.resolve("release"));
        IntStream.of(0, 1, 3, 4).forEach(node -> start(node, node == 1));
        initiate("a", 0, 1);
        initiate("b", 3);
        initiate("config", 4);
        start(5, false);
        start(6, true);
        try (MongoClient client = direct(5);
                MongoClient other = direct(6)) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host(0) + "," + host(1)));
            admin.run(new Document("addShard", "b/" + host(3)));
            admin.run("{enableSharding: 'old', primaryShard: 'a'}");
            Document document = new Document("_id", 1);
            MongoCollection<Document> stale =
                    other.getDatabase("old").getCollection("c").withReadPreference(ReadPreference.secondaryPreferred());
            stale.withWriteConcern(WriteConcern.W2).insertOne(document);
            Awaiting.await(() -> hash(0).equals(hash(1)));
            assertThat(stale.find()).containsExactly(document);

            client.getDatabase("old").drop();
            admin.run("{enableSharding: 'old', primaryShard: 'b'}");
            client.getDatabase("old").getCollection("c").insertOne(document);
            Awaiting.await(() -> hash(0).equals(hash(1)));
            assertThat(stale.find()).containsExactly(document);
        }
    }

    @Test
    void theConfigServersKeepTheirFormatWhileAShardIsOld() throws Exception {
        release = Release.compile(FORMAT_5_RELEASE, root.resolve("release"));
        IntStream.of(3, 4).forEach(node -> start(node, false));
        initiate("b", 3);
        initiate("config", 4);
        assertThat(processes.get(4).stop()).isZero();
        IntStream.of(4, 5).forEach(node -> start(node, true));
        try (MongoClient client = direct(5)) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "b/" + host(3)));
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

    private void start(int node, boolean upgraded) {
        List<String> command = ChildProcess.command(
                upgraded ? ChildProcess.classPath() : release,
                "io.ostraka.server.cli.Main",
                node < 5 ? "mongod" : "mongos",
                "--port",
                "" + (firstPort + node));
        File data = root.resolve("node" + node).toFile();
        assertThat(data.isDirectory() || data.mkdir()).isTrue();
        command.addAll(
                node < 5
                        ? List.of(
                                "--dbpath",
                                data.toString(),
                                node == 4 ? "--configsvr" : "--shardsvr",
                                "--replSet",
                                List.of("a", "a", "a", "b", "config").get(node))
                        : List.of("--configdb", "config/" + host(4)));
        processes.put(node, ChildProcess.startCommand(command, line -> line.contains("\"id\": 23016")));
    }

    private void initiate(String name, int... nodes) {
        try (MongoClient client = direct(nodes[0])) {
            new Admin(client)
                    .run(new Document(
                            "replSetInitiate",
                            new Document("_id", name)
                                    .append(
                                            "members",
                                            IntStream.of(nodes)
                                                    .mapToObj(node -> new Document("_id", node)
                                                            .append("host", host(node))
                                                            .append("priority", node == 0 ? 2 : 1))
                                                    .toList())));
        }
    }

    private String hash(int node) {
        try (MongoClient client = direct(node)) {
            return client.getDatabase("old")
                    .runCommand(new Document("dbHash", 1))
                    .getString("md5");
        }
    }

    private MongoClient direct(int node) {
        return MongoClients.create("mongodb://" + host(node) + "/?directConnection=true");
    }

    private String host(int node) {
        return "127.0.0.1:" + (firstPort + node);
    }
}
