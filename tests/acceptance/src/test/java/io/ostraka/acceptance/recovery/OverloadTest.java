package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static io.ostraka.acceptance.recovery.ReplicaSets.initiate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Message;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With a heap of 512 MB, many clients with 15 MB documents wait or get ExceededMemoryLimit, and the server keeps serving. */
class OverloadTest {
    private static final byte[] PAYLOAD = new byte[15_000_000];

    @TempDir
    Path root;

    @Test
    void oneMember() throws Exception {
        try (Mongod mongod = new Mongod(root).start()) {
            overload(mongod.port(), mongod.client(), 16, List.of(mongod.process()));
        }
    }

    @Test
    @Tag("long")
    void aHundredClientsSeeNoErrorWithOneGigabyte() throws Exception {
        try (Mongod mongod = new Mongod(root).start("-Xmx1g")) {
            assertThat(overload(mongod.port(), mongod.client(), 100, List.of(mongod.process())))
                    .containsExactly(100L, 100L, 100L, 100L);
        }
    }

    @Test
    @Tag("long")
    void smallRequestsWithLargeResults() throws Exception {
        try (Mongod mongod = new Mongod(root).start()) {
            var data = data(mongod.client());
            data.insertMany(IntStream.range(0, 100)
                    .mapToObj(i -> new Document("_id", i))
                    .toList());
            Document grow =
                    new Document("$set", new Document("s", "y".repeat(5_000_000))).append("$inc", new Document("n", 1));
            assertThat(data.updateMany(new Document(), grow).getModifiedCount()).isEqualTo(100);
            assertThat(data.countDocuments(new Document("n", 1))).isEqualTo(100);
            data.drop();

            data.createIndex(Document.parse("{a: 1, s: 1}"));
            Document repeated =
                    new Document("a", IntStream.range(0, 10_000).boxed().toList()).append("s", "x".repeat(50_000));
            assertThatThrownBy(() -> data.insertOne(repeated))
                    .hasMessageContaining("index keys of one document exceed");
            assertThat(mongod.process().output()).doesNotContain("OutOfMemoryError");
        }
    }

    @Test
    @Tag("long")
    void concurrentUpdatesOfManySubdocuments() throws Exception {
        try (Mongod mongod = new Mongod(root).start();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var data = data(mongod.client());
            for (int i = 0; i < 3; i++) {
                data.insertOne(new Document("_id", i).append("a", Collections.nCopies(400_000, new Document("x", 1))));
            }
            Document update = Document.parse("{$inc: {'a.$[].x': 1}}");
            for (var result : IntStream.range(0, 3)
                    .mapToObj(i -> threads.submit(() -> data.updateOne(new Document("_id", i), update)))
                    .toList()) {
                assertThat(result.get().getModifiedCount()).isEqualTo(1);
            }
        }
    }

    @Test
    @Tag("long")
    void aTransactionOfManySmallKeysRunsBesideCursors() throws Exception {
        try (Mongod mongod = new Mongod(root, "--replSet", "rs").start()) {
            initiate(mongod.client(), mongod.address());
            var data = data(mongod.client());
            data.createIndex(new Document("a", 1));
            data.insertMany(List.of(new Document(), new Document(), new Document()));
            List<Integer> keys = IntStream.range(0, 1_000).boxed().toList();
            try (var _ = data.find().batchSize(2).cursor();
                    var session = mongod.client().startSession()) {
                session.startTransaction();
                data.insertMany(
                        session,
                        IntStream.range(0, 700)
                                .mapToObj(_ -> new Document("a", keys))
                                .toList());
                assertThat(data.find().batchSize(2)).hasSize(3);
                session.commitTransaction();
            }
            assertThat(data.countDocuments()).isEqualTo(703);
        }
    }

    @Test
    @Tag("long")
    void aRouterAndAReplicaSet() throws Exception {
        try (Mongod config = new Mongod(root.resolve("config"), "--configsvr", "--replSet", "config").start();
                Mongod primary = new Mongod(root.resolve("a"), "--shardsvr", "--replSet", "rs").start();
                Mongod secondary = new Mongod(root.resolve("b"), "--shardsvr", "--replSet", "rs").start()) {
            new Admin(config.client()).run("{replSetInitiate: {}}");
            initiate(primary.client(), primary.address(), secondary.address());
            int port = ChildProcess.freePorts(1);
            try (ChildProcess router = ChildProcess.start(
                            line -> line.contains("\"id\": 23016"),
                            "mongos",
                            "--port",
                            "" + port,
                            "--configdb",
                            "config/" + config.address());
                    MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + port)) {
                new Admin(client).run(new Document("addShard", "rs/" + primary.address()));
                overload(port, client, 64, List.of(router, primary.process(), secondary.process()));
            }
        }
    }

    /** Returns how many requests succeeded in each of four rounds. */
    private static List<Long> overload(int port, MongoClient client, int clients, List<ChildProcess> servers)
            throws Exception {
        List<Socket> connections = new ArrayList<>();
        try {
            for (int i = 0; i < clients; i++) {
                connections.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            byte[] insert =
                    frame(new Document("insert", "c").append("documents", List.of(new Document("payload", PAYLOAD))));
            long inserted = sendFromAll(connections, _ -> insert);
            List<Long> succeeded = new ArrayList<>(List.of(inserted));
            List<ObjectId> ids = data(client).distinct("_id", ObjectId.class).into(new ArrayList<>());
            assertThat(ids).isNotEmpty().hasSize((int) inserted);
            IntFunction<Document> filter = i -> new Document("_id", ids.get(i % ids.size()));
            succeeded.add(sendFromAll(
                    connections, i -> frame(new Document("find", "c").append("filter", filter.apply(i)))));
            succeeded.add(sendFromAll(
                    connections,
                    i -> frame(new Document("findAndModify", "c")
                            .append("query", filter.apply(i))
                            .append("update", Document.parse("{$inc: {n: 1}}")))));
            assertThat(data(client).createIndex(new Document("n", 1))).isEqualTo("n_1");
            Awaiting.await(() -> !new Admin(client)
                    .run("{serverStatus: 1}")
                    .get("memoryBudget", Document.class)
                    .toJson()
                    .matches(".*reservedBytes\": [1-9].*"));
            succeeded.add(sendFromAll(connections, _ -> frame(new Document("find", "c"))));
            assertThat(data(client).insertOne(new Document()).wasAcknowledged()).isTrue();
            assertThat(succeeded).doesNotContain(0L);
            return succeeded;
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
            servers.forEach(
                    server -> assertThat(server.output().lines().filter(line -> line.contains("OutOfMemoryError")))
                            .isEmpty());
        }
    }

    private static byte[] frame(Document command) {
        return FrameEncoder.encode(
                Message.of(1, RawDocument.of(command.append("$db", "d").toBsonDocument())));
    }

    /** Returns how many requests succeeded. Raw sockets keep the test's own heap small. */
    private static long sendFromAll(List<Socket> connections, IntFunction<byte[]> request) throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            long succeeded = 0;
            for (Future<Boolean> reply : IntStream.range(0, connections.size())
                    .mapToObj(i -> threads.submit(() -> exchange(connections.get(i), request.apply(i))))
                    .toList()) {
                succeeded += reply.get() ? 1 : 0;
            }
            return succeeded;
        }
    }

    private static boolean exchange(Socket connection, byte[] request) throws IOException {
        connection.setSoTimeout(180_000);
        connection.getOutputStream().write(request);
        InputStream in = connection.getInputStream();
        byte[] header = in.readNBytes(21);
        int length = Bytes.getInt(header, 0) - header.length;
        if (length > PAYLOAD.length) {
            in.skipNBytes(length);
            return true;
        }
        BsonDocument reply = RawDocument.of(in.readNBytes(length)).toBson();
        BsonDocument outcome = reply.containsKey("writeErrors")
                ? reply.getArray("writeErrors").getFirst().asDocument()
                : reply;
        if (outcome.containsKey("code")) {
            assertThat(outcome.getInt32("code").getValue()).as(outcome.toJson()).isEqualTo(146);
        }
        return !outcome.containsKey("code");
    }
}
