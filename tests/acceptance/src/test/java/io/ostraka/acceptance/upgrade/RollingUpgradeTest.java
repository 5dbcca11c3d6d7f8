package io.ostraka.acceptance.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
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
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces each process of a format 1 cluster while a client writes. {@code -Dupgrade.from} names a built checkout. */
@Tag("long")
class RollingUpgradeTest {
    private static final String RELEASE = "88e548c";

    @TempDir
    Path root;

    private final int firstPort = ChildProcess.freePorts(7);
    private final Map<Integer, ChildProcess> processes = new HashMap<>();
    private Path release;

    @AfterEach
    void stop() {
        processes.values().forEach(ChildProcess::close);
    }

    @Test
    void noAcknowledgedWriteIsLost() throws Exception {
        release = buildRelease();
        IntStream.range(0, 5).forEach(node -> start(node, false));
        initiate("a", 0, 1, 2);
        initiate("b", 3);
        initiate("config", 4);
        start(5, false);
        start(6, false);
        try (MongoClient client = MongoClients.create("mongodb://" + host(5) + "," + host(6))) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host(0)));
            admin.run(new Document("addShard", "b/" + host(3)));
            Format1Data.write(client);
            admin.run("{shardCollection: 'old.live', key: {k: 'hashed'}}");
            MongoCollection<Document> live = client.getDatabase("old").getCollection("live");
            Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(live, acknowledged, done));
            try {
                // Member 0 has the highest priority, so an upgraded primary replicates to old secondaries.
                for (int node : List.of(4, 0, 5, 1, 3, 2, 6)) {
                    assertThat(processes.get(node).stop()).isZero();
                    start(node, true);
                    int before = acknowledged.size();
                    Awaiting.await(() -> acknowledged.size() > before + 100);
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
            Awaiting.await(
                    () -> IntStream.range(0, 3).mapToObj(this::hash).distinct().count() == 1);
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

    private Path buildRelease() throws Exception {
        if (System.getProperty("upgrade.from") != null) {
            return Path.of(System.getProperty("upgrade.from"));
        }
        Path checkout = root.resolve("release");
        for (List<String> command : List.of(
                List.of("git", "clone", "-q", "--no-checkout", "../..", checkout.toString()),
                List.of("git", "-C", checkout.toString(), "checkout", "-q", RELEASE),
                List.of(checkout + "/ostraka", "build"))) {
            Process step = new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(step.getInputStream().readAllBytes(), UTF_8);
            assertThat(step.waitFor()).as(output).isZero();
        }
        return checkout;
    }

    private void start(int node, boolean upgraded) {
        List<String> command = ChildProcess.command(
                upgraded ? ChildProcess.classPath() : release + "/server/target/dist/lib/*",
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
