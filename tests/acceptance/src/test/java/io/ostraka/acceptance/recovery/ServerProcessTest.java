package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.file.PrivateFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What only a server in a process of its own shows: its carrier threads, its heap and its umask. */
class ServerProcessTest {

    @TempDir
    Path root;

    @ParameterizedTest
    @CsvSource("find, 20")
    @Tag("long")
    void otherClientsAreServedWhileEndlessOperationsRun(String command, int count) throws IOException {
        List<Socket> idle = new ArrayList<>();
        try (ExecutorService queries = Executors.newCachedThreadPool();
                Mongod mongod = new Mongod(root).start()) {
            // Later connections run on virtual threads.
            while (idle.size() < 200) {
                idle.add(new Socket(InetAddress.getLoopbackAddress(), mongod.port()));
            }
            data(mongod.client()).insertMany(LocalMembers.documents(0, 20_000, 1));
            Document slow = Document.parse(
                    "{$expr: {$lt: [{$reduce: {input: {$range: [0, 20000]}, initialValue: '$_id', in: {$add: ['$$value', 1]}}}, 0]}}");
            MongoDatabase validated = mongod.client().getDatabase("validated");
            validated.runCommand(Document.parse("""
                    {create: 'c', validator: {$expr: {$reduce: {input: {$range: [0, 200000]}, initialValue: '$n', in:
                      {$reduce: {input: {$range: [0, 200000]}, initialValue: '$$value', in: {$add: ['$$value', 1]}}}}}}}"""));
            for (int i = 0; i < count; i++) {
                var _ = queries.submit(() -> command.equals("find")
                        ? data(mongod.client()).find(slow).first()
                        : validated.getCollection("c").insertOne(new Document("n", 1)));
            }
            try (MongoClient other = ClusterByHand.direct(mongod.address())) {
                BooleanSupplier allRunning = () -> new Admin(other)
                                .run("{currentOp: 1, 'command." + command + "': 'c'}")
                                .getList("inprog", Document.class)
                                .size()
                        == count;
                Awaiting.await(allRunning);
                for (int id = 0; id < 100; id++) {
                    assertThat(data(other).find(new Document("_id", id))).hasSize(1);
                }
                assertThat(allRunning.getAsBoolean()).isTrue();
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @ParameterizedTest
    @CsvSource("insert, 5")
    @Tag("long")
    void otherClientsAreServedWhileEndlessWritesRun(String command, int count) throws IOException {
        otherClientsAreServedWhileEndlessOperationsRun(command, count);
    }

    @Test
    void filesArePrivate() throws IOException {
        try (Mongod mongod = new Mongod(root).start()) {
            data(mongod.client()).insertOne(new Document());
        }
        assertThat(LocalMembers.entries(root))
                .hasSizeGreaterThan(10)
                .allSatisfy(entry -> assertThat(PrivateFiles.isPrivate(root.resolve(entry)))
                        .as("%s", entry)
                        .isTrue());
    }

    @Test
    @Tag("long")
    void aServerWhoseHeapStaysFullExits() {
        List<String> command = ChildProcess.command(
                ChildProcess.classPath(),
                Leak.class.getName(),
                "mongod",
                "--dbpath",
                root.toString(),
                "--port",
                Integer.toString(ChildProcess.freePorts(1)));
        Collections.replaceAll(command, "-XX:+UseSerialGC", "-XX:+UseG1GC");
        Collections.replaceAll(command, "-Xmx512m", "-Xmx128m");
        ChildProcess process = ChildProcess.startCommand(command, line -> line.contains("23016"));
        try {
            assertThat(process.await()).isEqualTo(14);
            assertThat(process.output()).contains("fatal error").contains("heap");
        } finally {
            process.kill();
        }
    }

    /** Runs a server and then fills its heap. */
    static final class Leak {
        private static Object[] retained;

        private Leak() {}

        public static void main(String[] arguments) {
            Thread.ofPlatform().daemon().start(() -> {
                Awaiting.await(() -> Files.exists(Path.of(arguments[2], "ostraka.pid")));
                try {
                    while (true) {
                        retained = new Object[] {retained, new byte[1_000]};
                    }
                } catch (OutOfMemoryError expected) {
                    // The server must notice by itself.
                }
            });
            io.ostraka.server.cli.Main.main(arguments);
        }
    }
}
