package io.ostraka.acceptance.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code kill -9} of a member that makes a set, as soon as one of the set's files is there. */
class KilledWhileMadeTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @MethodSource("files")
    @Tag("long")
    void aMemberIsInitiatedAgain(String file) {
        initiatedAgain(file, MemberProcesses::initiate);
    }

    /** By a name it did not have the first time. */
    @Tag("long")
    @Test
    void aMemberIsInitiatedAgainByAnotherName() {
        initiatedAgain("votes", members -> members.initiate(localhost(members.host(0)), members.host(1)));
    }

    private static String localhost(String address) {
        return "localhost" + address.substring(address.lastIndexOf(':'));
    }

    private void initiatedAgain(String file, Consumer<MemberProcesses> again) {
        try (MemberProcesses members = new MemberProcesses(folder, 2)) {
            killAt(members, file, members::initiate);
            try {
                again.accept(members);
            } catch (MongoException done) {
                assertThat(done.getCode())
                        .as(members.logs())
                        .isEqualTo(23); // it had got so far that it goes on by itself
            }
            try (MongoClient client = MongoClients.create(members.connectionString("&w=2"))) {
                Document unused = client.getDatabase("d").runCommand(insert(1));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    @Tag("long")
    void aSetOfOneKeepsItsDataAndItsPlace(String file) {
        Path data = folder.resolve("member0");
        try (ChildProcess alone = ChildProcess.start(
                        line -> line.contains("\"id\": 23016"), "mongod", "--dbpath", made(data), "--port", "0");
                MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + MemberProcesses.port(alone))) {
            Document unused = client.getDatabase("d").runCommand(insert(1));
        }
        try (MemberProcesses members = new MemberProcesses(folder, 2)) {
            killAt(members, file, () -> add(members));
            Awaiting.await(() -> isPrimary(members));
            try (MongoClient client = MongoClients.create(members.direct(0))) {
                assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                        .isEqualTo(1);
            }
            add(members);
            try (MongoClient client = MongoClients.create(members.direct(0))) {
                Document written = client.getDatabase("d")
                        .runCommand(insert(2).append("writeConcern", new Document("w", 2).append("wtimeout", 30_000)));
                assertThat(written).as(members.logs()).doesNotContainKey("writeConcernError");
            }
        }
    }

    private static String made(Path data) {
        try {
            return Files.createDirectories(data).toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Document insert(int id) {
        return new Document("insert", "things").append("documents", List.of(new Document("_id", id)));
    }

    private static boolean isPrimary(MemberProcesses members) {
        try (MongoClient client = MongoClients.create(members.direct(0))) {
            return client.getDatabase("admin")
                    .runCommand(new Document("hello", 1))
                    .getBoolean("isWritablePrimary");
        }
    }

    /** Adds the second member, unless it is in the configuration already. */
    private static void add(MemberProcesses members) {
        try (MongoClient client = MongoClients.create(members.direct(0))) {
            Document config = client.getDatabase("admin")
                    .runCommand(new Document("replSetGetConfig", 1))
                    .get("config", Document.class);
            List<Document> all = config.getList("members", Document.class);
            if (all.size() == 1) {
                all.add(new Document("_id", 1).append("host", members.host(1)));
                config.put("version", config.getInteger("version") + 1);
                Document unused = client.getDatabase("admin").runCommand(new Document("replSetReconfig", config));
            }
        }
    }

    private void killAt(MemberProcesses members, String file, Runnable change) {
        Thread changing = Thread.ofVirtual().start(() -> {
            try {
                change.run();
            } catch (MongoException killed) {
                // As it should be, unless it was faster.
            }
        });
        Awaiting.await(() -> isThere(file));
        members.kill(0);
        members.restart(0);
        try {
            changing.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** @param file how its name begins: the log of a set that grows from data begins behind them */
    private boolean isThere(String file) {
        Path raft = folder.resolve("member0").resolve("raft");
        if (!Files.exists(raft)) {
            return false;
        }
        try (Stream<Path> all = Files.walk(raft)) {
            return all.anyMatch(each -> each.getFileName().toString().startsWith(file));
        } catch (IOException | UncheckedIOException changing) {
            return false; // files come and go
        }
    }

    static Stream<String> files() {
        return Stream.of("raft-meta", "votes", "log_inprogress");
    }
}
