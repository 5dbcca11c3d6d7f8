package io.ostraka.server.training;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends commands as a driver does: in a session, with cluster times and document sequences. Not thread-safe. */
@NullMarked
final class TrainingConnection implements AutoCloseable {

    private static final int OP_MSG = 2013;

    /** The message header, the flags and the first section's kind. */
    private static final int BODY_OFFSET = 21;

    private static final Set<String> WRITES = Set.of("insert", "update", "delete", "findAndModify");
    private static final List<String> SEQUENCES = List.of("documents", "updates", "deletes");
    private static final BsonDocument MAJORITY = new BsonDocument("w", new BsonString("majority"));

    private final String address;
    private final BsonDocument session;
    private Link link;
    private long txnNumber;
    private @Nullable RawDocument clusterTime;

    TrainingConnection(String address, UUID sessionId) throws IOException {
        this.address = address;
        link = connect(address);
        session = new BsonDocument("id", new BsonBinary(sessionId));
    }

    private static Link connect(String address) throws IOException {
        return new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM).connect(address, Duration.ofSeconds(5));
    }

    /** Continues the session on a new connection. */
    void reconnect() throws IOException {
        link.close();
        link = connect(address);
    }

    /** Runs a command, exhausts its cursor and returns the last reply. Writes are retryable where possible. */
    RawDocument run(BsonDocument command) throws IOException {
        if (WRITES.contains(command.getFirstKey()) && !writesMany(command)) {
            command.put("txnNumber", new BsonInt64(++txnNumber));
            if (txnNumber % 2 == 0) {
                command.put("writeConcern", MAJORITY);
            }
        }
        RawDocument reply = send(command);
        for (long id = cursorId(reply); id != 0; id = cursorId(reply)) {
            reply = send(new BsonDocument("getMore", new BsonInt64(id))
                    .append("collection", command.get(command.getFirstKey())));
        }
        return reply;
    }

    /** Runs commands in a transaction, which may end in a write conflict. */
    void transact(List<BsonDocument> commands) throws IOException {
        txnNumber++;
        commands.getFirst().put("startTransaction", BsonBoolean.TRUE);
        for (BsonDocument command : commands) {
            var _ = send(command.append("txnNumber", new BsonInt64(txnNumber)).append("autocommit", BsonBoolean.FALSE));
        }
    }

    private static boolean writesMany(BsonDocument command) {
        BsonValue statements = command.get("updates", command.get("deletes"));
        if (statements == null) {
            return false;
        }
        BsonDocument first = statements.asArray().getFirst().asDocument();
        return first.containsKey("multi")
                || (first.isInt32("limit") && first.getInt32("limit").getValue() == 0);
    }

    private static long cursorId(RawDocument reply) {
        RawCursor cursor = reply.find("cursor");
        return cursor == null ? 0 : cursor.document().find("id").int64();
    }

    private RawDocument send(BsonDocument command) throws IOException {
        List<byte[]> sections = new ArrayList<>();
        for (String name : SEQUENCES) {
            if (command.isArray(name)) {
                sections.add(sequence(name, command.getArray(name)));
                command.remove(name);
            }
        }
        command.putIfAbsent("$db", new BsonString("training"));
        RawBuilder body = new RawBuilder().elements(RawDocument.of(command.append("lsid", session)));
        if (clusterTime != null) {
            body.put("$clusterTime", clusterTime);
        }
        sections.addFirst(body.build().toByteArray());
        byte[] frame = join(BODY_OFFSET, sections);
        ByteBuffer.wrap(frame)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(frame.length)
                .putInt(1)
                .putInt(0)
                .putInt(OP_MSG);
        link.send(frame);
        byte[] received = link.receive();
        if (received == null) {
            throw new IOException("The server closed the connection");
        }
        RawDocument reply = RawDocument.of(Arrays.copyOfRange(received, BODY_OFFSET, received.length));
        RawCursor time = reply.find("$clusterTime");
        clusterTime = time == null ? clusterTime : time.document();
        return reply;
    }

    private static byte[] sequence(String name, List<BsonValue> documents) {
        List<byte[]> parts = new ArrayList<>();
        parts.add((name + '\0').getBytes(UTF_8));
        documents.forEach(
                document -> parts.add(RawDocument.of(document.asDocument()).toByteArray()));
        byte[] section = join(1 + Integer.BYTES, parts);
        ByteBuffer.wrap(section).order(ByteOrder.LITTLE_ENDIAN).put((byte) 1).putInt(section.length - 1);
        return section;
    }

    /** Concatenates the parts after a header of zeros. */
    private static byte[] join(int header, List<byte[]> parts) {
        byte[] joined =
                new byte[header + parts.stream().mapToInt(part -> part.length).sum()];
        parts.forEach(ByteBuffer.wrap(joined).position(header)::put);
        return joined;
    }

    @Override
    public void close() {
        link.close();
    }
}
