package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.BulkSplits;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real processes with a million chunks, whose bounds have 50 bytes that do not compress. It prints the time of each step. */
@Tag("long")
@Timeout(value = 1_200, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MillionChunksTest {
    private static final int CHUNKS = Integer.getInteger("chunks", 1_000_000);
    private static final int DOCUMENTS = 1_000;

    @TempDir
    Path root;

    private final List<AutoCloseable> started = new ArrayList<>();
    private final List<Mongod> configServers = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : started.reversed()) {
            each.close();
        }
    }

    private static Document key(int number) {
        byte[] noise = new byte[22];
        new SplittableRandom(number).nextBytes(noise);
        return new Document(
                "k", String.format(Locale.ROOT, "%06x", number) + HexFormat.of().formatHex(noise));
    }

    private Mongod member(String directory, String role, String replicaSet, String heap) throws IOException {
        Mongod member = new Mongod(root.resolve(directory), role, "--replSet", replicaSet);
        started.add(member);
        // With the tests' default collector, pauses would cause elections.
        return member.start("-XX:-UseSerialGC", "-XX:+UseG1GC", heap);
    }

    private MongoClient startRouter() {
        int port = ChildProcess.freePorts(1);
        started.add(ChildProcess.startInHeap(
                1_024,
                line -> line.contains("\"id\": 23016"),
                "mongos",
                "--port",
                Integer.toString(port),
                "--configdb",
                "config/" + configServers.stream().map(Mongod::address).collect(Collectors.joining(","))));
        MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + port);
        started.add(client);
        return client;
    }

    private Optional<Mongod> configPrimary() {
        return configServers.stream()
                .filter(member -> new Admin(member.client()).run("{hello: 1}").getBoolean("isWritablePrimary"))
                .findFirst();
    }

    private MongoClient startCluster() throws IOException {
        configServers.add(member("config0", "--configsvr", "config", "-Xmx2g"));
        new Admin(configServers.getFirst().client()).run("{replSetInitiate: {}}");
        Awaiting.await(() -> configPrimary().isPresent());
        MongoClient client = startRouter();
        for (String name : List.of("a", "b")) {
            Mongod shard = member(name, "--shardsvr", name, "-Xmx1g");
            new Admin(shard.client()).run("{replSetInitiate: {}}");
            new Admin(client).run(new Document("addShard", name + "/" + shard.address()));
        }
        return client;
    }

    /** The members join after the splits, which then take less than half the time. */
    private void addConfigServer() throws IOException {
        Mongod added = member("config" + configServers.size(), "--configsvr", "config", "-Xmx2g");
        Admin primary = new Admin(configPrimary().orElseThrow().client());
        Document config = primary.run("{replSetGetConfig: 1}").get("config", Document.class);
        List<Document> members = new ArrayList<>(config.getList("members", Document.class));
        members.add(new Document("_id", members.size()).append("host", added.address()));
        config.append("members", members)
                .append("version", config.getInteger("version") + 1)
                .remove("term");
        primary.run(new Document("replSetReconfig", config));
        Awaiting.await(
                Duration.ofMinutes(5),
                () -> new Admin(added.client()).run("{hello: 1}").getBoolean("secondary", false));
        configServers.add(added);
    }

    private static void step(String name, Runnable work) {
        long began = System.nanoTime();
        work.run();
        System.out.printf(Locale.ROOT, "%-45s %8.2f s%n", name, (System.nanoTime() - began) / 1e9);
    }

    private static MongoCollection<Document> data(MongoClient client) {
        return client.getDatabase("d").getCollection("c");
    }

    private static Document keyOfDocument(int id) {
        return key(id * (CHUNKS / DOCUMENTS));
    }

    private static void move(Admin admin, int id, String to) {
        admin.run(new Document("moveChunk", "d.c")
                .append("find", keyOfDocument(id))
                .append("to", to));
    }

    private static void updateAll(MongoClient client, int round) {
        assertThat(data(client).updateMany(new Document(), Updates.inc("n", 1)).getModifiedCount())
                .isEqualTo(DOCUMENTS);
        assertThat(data(client).countDocuments(new Document("n", round))).isEqualTo(DOCUMENTS);
        for (int id = 0; id < DOCUMENTS; id += 50) {
            assertThat(data(client).find(keyOfDocument(id)).first()).containsEntry("_id", id);
        }
    }

    @Test
    void routersStartChunksMigrateAndTheConfigServersFailOver() throws IOException {
        MongoClient first = startCluster();
        Admin admin = new Admin(first);
        admin.run("{balancerStop: 1}");
        admin.run("{enableSharding: 'd', primaryShard: 'a'}");
        admin.run("{shardCollection: 'd.c', key: {k: 1}}");
        admin.run(new Document("split", "d.c").append("middle", key(CHUNKS / 2)));
        move(admin, DOCUMENTS / 2, "b");
        data(first)
                .insertMany(IntStream.range(0, DOCUMENTS)
                        .mapToObj(id -> keyOfDocument(id).append("_id", id).append("n", 0))
                        .toList());
        // The entries of the ID index have chunks too.
        long otherChunks = admin.config("chunks").estimatedDocumentCount() - 2;
        String primary = configPrimary().orElseThrow().address();
        step("split", () -> {
            BulkSplits.split(admin, primary, "d.c", 1, CHUNKS / 2, MillionChunksTest::key);
            BulkSplits.split(admin, primary, "d.c", CHUNKS / 2 + 1, CHUNKS, MillionChunksTest::key);
        });
        assertThat(admin.config("chunks").estimatedDocumentCount()).isEqualTo(CHUNKS + otherChunks);
        addConfigServer();
        addConfigServer();

        MongoClient second = startRouter();
        step(
                "a new router's first read",
                () -> assertThat(data(second).countDocuments()).isEqualTo(DOCUMENTS));
        step("the first migration", () -> move(admin, 50, "b"));
        step("the next migration", () -> move(admin, 950, "a"));
        step("writes through a stale router", () -> updateAll(second, 1));

        Mongod lost = configPrimary().orElseThrow();
        configServers.remove(lost);
        lost.kill();
        step("election", () -> Awaiting.await(() -> configPrimary().isPresent()));
        step("a migration under the new primary", () -> move(admin, 100, "b"));
        updateAll(second, 2);
        MongoClient third = startRouter();
        step("another new router's writes", () -> updateAll(third, 3));

        step("balancerCollectionStatus", () -> admin.run("{balancerCollectionStatus: 'd.c'}"));
        step(
                "checkMetadataConsistency",
                () -> assertThat(admin.run("{checkMetadataConsistency: 1}")
                                .get("cursor", Document.class)
                                .getList("firstBatch", Document.class))
                        .isEmpty());
        step("drop", () -> data(first).drop());
        step(
                "deletion of the chunks",
                () -> Awaiting.await(
                        Duration.ofMinutes(10), () -> admin.config("chunks").estimatedDocumentCount() < CHUNKS * 0.9));
    }
}
