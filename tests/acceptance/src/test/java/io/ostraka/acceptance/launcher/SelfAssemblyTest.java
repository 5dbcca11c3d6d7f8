package io.ostraka.acceptance.launcher;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
class SelfAssemblyTest {
    @TempDir
    Path directory;

    private final int firstPort = ChildProcess.freePorts(4);
    private final List<ChildProcess> processes = new ArrayList<>();

    @BeforeEach
    void writeSecrets() throws IOException {
        PrivateFiles.write(directory.resolve("key"), "aKeyThatIsLongEnoughForATest");
        PrivateFiles.write(directory.resolve("password"), "secret\n");
    }

    @AfterEach
    void stop() {
        processes.forEach(ChildProcess::kill);
    }

    @Test
    @Tag("long")
    void aShardRegistersOnce() throws IOException {
        ChildProcess east = shard(2, "east", "east", "config");
        launch(1, "mongos", "--configdb=config/" + host(0));
        awaitLog(east, "Created the user root");
        ChildProcess config = member(0, "config", "--configsvr --replSet=config --peers=" + host(0));
        ChildProcess west = shard(3, "west", "west", "config");
        awaitLog(config, "Created the user root");
        awaitLog(east, "is registered");
        awaitLog(west, "is registered");
        try (MongoClient client = connect(host(1))) {
            MongoDatabase admin = client.getDatabase("admin");
            var shards = client.getDatabase("config").getCollection("shards");
            assertThat(shards.distinct("tags", String.class)).containsExactlyInAnyOrder("all", "east", "west");

            await(() -> admin.runCommand(new Document("removeShard", "west"))
                    .getString("state")
                    .equals("completed"));
            west.kill();
            awaitLog(shard(3, "west", "west", "config"), "it was removed");
            assertThat(shards.countDocuments()).isOne();
            admin.runCommand(new Document("addShard", "west/" + host(3)));
            assertThat(shards.countDocuments()).isEqualTo(2);

            east.kill();
            ChildProcess misconfigured = shard(2, "east", "east", "other");
            awaitLog(misconfigured, "--registerWith names other/");
            assertThat(misconfigured.await()).isNotZero();
            awaitLog(shard(2, "new-disk", "east", "config"), "does not have its data");
        }
    }

    @Test
    void aMemberThatLostItsDiskDoesNotInitiateAgain() throws IOException {
        String peers = String.join(",", host(0), host(1), host(2));
        String options = "--replSet=rs --peers=" + peers;
        ChildProcess first = member(0, "a", options);
        member(1, "b", options);
        awaitLog(first, host(2) + " failed");
        member(2, "c", options);
        await(() -> processes.stream().anyMatch(process -> process.output().contains("Created the user root")));
        try (MongoClient client = connect(peers + "/?w=3")) {
            var documents = client.getDatabase("test").getCollection("documents");
            documents.insertOne(new Document());
            first.kill();
            ChildProcess replacement = member(0, "new-disk", options);
            documents.insertOne(new Document());
            assertThat(documents.countDocuments()).isEqualTo(2);
            assertThat(replacement.output()).doesNotContain("Created the user root");
            replacement.kill();
        }
        processes.get(1).kill();

        ChildProcess emptied = member(0, "third-disk", options);
        member(1, "fourth-disk", options);
        awaitLog(emptied, "'" + host(2) + "' has data of replica set rs. Keep that data");
        assertThat(emptied.output()).doesNotContain("empty data directory");
    }

    @Test
    @Tag("long")
    void aDroppedRootUserDoesNotReturn() throws IOException {
        String options = "--replSet=rs --peers=" + host(0);
        ChildProcess first = member(0, "a", options);
        awaitLog(first, "Created the user root");
        try (MongoClient client = connect(host(0))) {
            client.getDatabase("admin").runCommand(new Document("dropUser", "root"));
        }
        first.kill();
        awaitLog(member(0, "a", options), "does not create root");
    }

    private ChildProcess shard(int index, String data, String name, String configSet) throws IOException {
        return member(
                index,
                data,
                "--shardsvr --replSet=" + name + " --peers=" + host(index) + " --zones=all," + name + " --registerWith="
                        + configSet + "/" + host(0));
    }

    private ChildProcess member(int index, String data, String options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(("mongod " + options).split(" ", -1)));
        arguments.add("--dbpath=" + Files.createDirectories(directory.resolve(data)));
        arguments.add("--rootPasswordFile=" + directory.resolve("password"));
        return launch(index, arguments.toArray(String[]::new));
    }

    private ChildProcess launch(int index, String... command) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("--port=" + (firstPort + index), "--keyFile=" + directory.resolve("key")));
        processes.add(ChildProcess.launch(_ -> false, arguments.toArray(String[]::new)));
        return processes.getLast();
    }

    private static void awaitLog(ChildProcess process, String text) {
        try {
            await(() -> process.output().contains(text));
        } catch (AssertionError timeout) {
            throw new AssertionError("The log lacks '" + text + "':\n" + process.output(), timeout);
        }
    }

    private static MongoClient connect(String hosts) {
        return MongoClients.create("mongodb://root:secret@" + hosts);
    }

    private String host(int index) {
        return "127.0.0.1:" + (firstPort + index);
    }
}
