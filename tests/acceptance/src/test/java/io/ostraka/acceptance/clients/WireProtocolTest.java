package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Requests that other drivers send, and the Java driver cannot. */
@ExtendWith(SharedCluster.class)
class WireProtocolTest {

    private static final int OP_QUERY = 2004;
    private static final int OP_MSG = 2013;
    private static final int MORE_TO_COME = 2;
    private static final int EXHAUST_ALLOWED = 1 << 16;
    private static final int REQUEST_ID = 1_000;

    private record Response(int id, int responseTo, int flags, BsonDocument body) {}

    private Socket socket;

    @BeforeEach
    void connect(SharedCluster shared) throws IOException {
        var router = shared.client()
                .getClusterDescription()
                .getClusterSettings()
                .getHosts()
                .getFirst();
        socket = new Socket(router.getHost(), router.getPort());
        socket.setSoTimeout(60_000);
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
    }

    @Test
    void legacyQueryRunsBuildInfoButNotPing() throws IOException {
        assertThat(legacy("{buildinfo: 1}")).containsKey("version");
        assertThat(legacy("{buildInfo: 1}")).containsKey("version");
        assertThat(legacy("{ping: 1}").getInt32("code").getValue()).isEqualTo(352);
    }

    @Test
    void legacyQueryReachesTheLoginCommands() throws IOException {
        for (String name : List.of("saslStart", "saslContinue", "authenticate")) {
            BsonDocument modern = request(header(OP_MSG).putInt(0).put((byte) 0), "{" + name + ": 1, $db: 'admin'}")
                    .body();
            assertThat(legacy("{" + name + ": 1}").get("code")).isNotNull().isEqualTo(modern.get("code"));
        }
        assertThat(legacy("{logout: 1}").getInt32("code").getValue()).isEqualTo(352);
    }

    @Test
    void oneGetMoreStreamsAllBatches(SharedCluster shared) throws IOException {
        shared.client()
                .getDatabase("exhaust")
                .getCollection("c")
                .insertMany(IntStream.range(0, 15)
                        .mapToObj(i -> new Document("_id", i))
                        .toList());
        Response first = exhaust("{find: 'c', batchSize: 2, $db: 'exhaust'}");
        assertThat(first.flags()).isZero();
        long cursor = first.body().getDocument("cursor").getInt64("id").getValue();
        String getMore = "{getMore: {$numberLong: '" + cursor + "'}, collection: 'c', batchSize: 5, $db: 'exhaust'}";

        List<Response> batches = List.of(exhaust(getMore), receive(), receive());
        assertThat(batches).extracting(Response::flags).containsExactly(MORE_TO_COME, MORE_TO_COME, 0);
        assertThat(batches)
                .extracting(Response::responseTo)
                .containsExactly(REQUEST_ID, batches.get(0).id(), batches.get(1).id());
        assertThat(batches)
                .extracting(batch ->
                        batch.body().getDocument("cursor").getArray("nextBatch").size())
                .containsExactly(5, 5, 3);

        Response closed = exhaust(getMore);
        assertThat(closed.flags()).isZero();
        assertThat(closed.body().getString("codeName").getValue()).isEqualTo("CursorNotFound");
    }

    @Test
    void disconnectingKillsAStreamingCursor(@TempDir Path directory) throws IOException {
        try (OneNode node = new OneNode(directory.resolve("data"));
                var client = node.client()) {
            socket.close();
            socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
            Response first =
                    exhaust("{aggregate: 1, pipeline: [{$documents: [{a: {$range: [0, 10000]}}]}, {$set: {b: '$a'}},"
                            + " {$unwind: '$a'}], cursor: {batchSize: 1}, $db: 'd'}");
            long cursor = first.body().getDocument("cursor").getInt64("id").getValue();
            Response batch = exhaust(
                    "{getMore: {$numberLong: '" + cursor + "'}, collection: '$cmd.aggregate', batchSize: 1, $db: 'd'}");
            assertThat(batch.flags()).isEqualTo(MORE_TO_COME);
            socket.close();
            Awaiting.await(() -> client.getDatabase("admin")
                            .runCommand(new Document("serverStatus", 1))
                            .getEmbedded(List.of("metrics", "cursor", "open", "total"), Number.class)
                            .intValue()
                    == 0);
        }
    }

    private BsonDocument legacy(String command) throws IOException {
        byte[] namespace = "admin.$cmd\0".getBytes(StandardCharsets.UTF_8);
        return request(header(OP_QUERY).putInt(0).put(namespace).putInt(0).putInt(-1), command)
                .body();
    }

    private Response exhaust(String command) throws IOException {
        return request(header(OP_MSG).putInt(EXHAUST_ALLOWED).put((byte) 0), command);
    }

    private static ByteBuffer header(int opCode) {
        return wrap(new byte[512]).putInt(0).putInt(REQUEST_ID).putInt(0).putInt(opCode);
    }

    private Response request(ByteBuffer frame, String command) throws IOException {
        frame.put(RawBsonDocument.parse(command).getByteBuffer().asNIO());
        byte[] bytes = new byte[frame.position()];
        frame.putInt(0, bytes.length).get(0, bytes);
        socket.getOutputStream().write(bytes);
        return receive();
    }

    private Response receive() throws IOException {
        ByteBuffer header = wrap(socket.getInputStream().readNBytes(20));
        byte[] rest = socket.getInputStream().readNBytes(header.getInt(0) - 20);
        int body = header.getInt(12) == OP_MSG ? 1 : 16;
        return new Response(
                header.getInt(4),
                header.getInt(8),
                header.getInt(16),
                new RawBsonDocument(rest, body, rest.length - body));
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
