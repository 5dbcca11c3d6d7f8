package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("long")
@EnabledOnOs(OS.LINUX)
class OpenFileLimitTest {
    private static final int FILES = 1024;

    /** An OP_MSG with {@code {ping: 1, $db: "a"}}. A connection that sends nothing would time out. */
    private static final byte[] PING = HexFormat.of()
            .parseHex("2f0000000100000000000000dd07000000000000001a0000001070696e670001000000022464620002000000610000");

    private final int port = ChildProcess.freePorts(1);

    @Test
    void idleConnectionsLeaveFileDescriptorsForTheStore(@TempDir Path root) throws IOException {
        List<Socket> idle = new ArrayList<>();
        try (ChildProcess server = start(root);
                MongoClient client = ClusterByHand.direct("127.0.0.1:" + port)) {
            client.getDatabase("d").getCollection("c").insertOne(new Document());
            for (int i = 0; i < FILES; i++) {
                idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            idle.getLast().setSoTimeout(20_000);
            assertThat(idle.getLast().getInputStream().read()).isEqualTo(-1);
            assertThat(connections(client)).isGreaterThan(FILES * 2 / 3);

            for (int i = 0; i < 150; i++) {
                insertAndFlush(client);
            }
            assertThat(connections(client)).isGreaterThan(FILES / 3);

            assertThat(server.output()).doesNotContain("Too many open files");
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void unauthenticatedConnectionsAreClosedAsTheStoreGrows(@TempDir Path root) throws IOException {
        List<Socket> idle = new ArrayList<>();
        try (ChildProcess server = start(root, "--auth")) {
            try (MongoClient local = ClusterByHand.direct("127.0.0.1:" + port)) {
                new Admin(local).run("{createUser: 'root', pwd: 'secret', roles: ['root']}");
            }
            try (MongoClient client = MongoClients.create("mongodb://root:secret@127.0.0.1:" + port)) {
                for (int i = 0; i < FILES; i++) {
                    idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
                    idle.getLast().getOutputStream().write(PING);
                }
                for (int i = 0; i < 30; i++) {
                    insertAndFlush(client);
                    awaitFreeDescriptors(client);
                }
            }
            assertThat(server.output()).doesNotContain("Too many open files");
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    private static int connections(MongoClient client) {
        return new Admin(client)
                .run("{serverStatus: 1}")
                .get("connections", Document.class)
                .getInteger("current");
    }

    private static void insertAndFlush(MongoClient client) {
        client.getDatabase("d").getCollection("c").insertOne(new Document());
        new Admin(client).run("{fsync: 1, lock: true}");
        new Admin(client).run("{fsyncUnlock: 1}");
    }

    private static void awaitFreeDescriptors(MongoClient client) {
        Path descriptors =
                Path.of("/proc/" + new Admin(client).run("{serverStatus: 1}").get("pid") + "/fd");
        Awaiting.await(() -> Objects.requireNonNull(descriptors.toFile().list()).length < FILES - 50);
    }

    private ChildProcess start(Path root, String... options) {
        List<String> command = new ArrayList<>(List.of("prlimit", "--nofile=" + FILES));
        command.addAll(ChildProcess.command(
                ChildProcess.classPath(),
                "io.ostraka.server.cli.Main",
                "mongod",
                "--maxConns",
                "5000",
                "--port",
                "" + port,
                "--dbpath",
                root.toString()));
        command.addAll(List.of(options));
        return ChildProcess.startCommand(command, line -> line.contains("\"id\": 23016"));
    }
}
