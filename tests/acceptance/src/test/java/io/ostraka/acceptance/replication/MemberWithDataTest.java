package io.ostraka.acceptance.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that was one of its own comes to a set with what it has, as the manual of MongoDB tells how. */
class MemberWithDataTest {
    @TempDir
    Path folder;

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("d").getCollection("things");
    }

    @Test
    void itIsInitiatedWithOthersAndKeepsItsSet() throws IOException {
        String data = Files.createDirectories(folder.resolve("member0")).toString();
        try (ChildProcess alone = ChildProcess.start(
                        line -> line.contains("\"id\": 23016"), "mongod", "--dbpath", data, "--port", "0");
                MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + MemberProcesses.port(alone))) {
            things(client).insertOne(new Document("_id", 1));
        }
        try (MemberProcesses members = new MemberProcesses(folder, 2)) {
            members.initiate();
            try (MongoClient client = MongoClients.create(members.connectionString("&w=2"))) {
                things(client).insertOne(new Document("_id", 2));
                assertThat(things(client).countDocuments()).isEqualTo(2);
            }
        }
        try (ChildProcess other = ChildProcess.start(
                line -> line.contains("--replSet " + MemberProcesses.SET),
                "mongod",
                "--replSet",
                "other",
                "--dbpath",
                data,
                "--port",
                "0")) {
            assertThat(other.await()).isNotZero();
        }
    }
}
