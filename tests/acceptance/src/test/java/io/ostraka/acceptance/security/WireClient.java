package io.ostraka.acceptance.security;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import io.ostraka.security.user.PasswordLogin;
import io.ostraka.security.user.QualifiedName;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;

/** Sends commands exactly as given. A driver would add its own generic fields and reject repeated ones. */
final class WireClient implements AutoCloseable {
    /** Detects a hang. The largest requests need half a minute of CPU time, beside another test JVM. */
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    private final Link link;

    /** Connects, and logs in unless the user is "nobody". */
    WireClient(String host, String user) throws IOException {
        link = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM).connect(host, TIMEOUT);
        if (!user.equals("nobody")) {
            PasswordLogin.logIn(
                    (database, command) -> ClusterClient.checked(
                                    send(command.toBsonDocument().append("$db", new BsonString(database))))
                            .toBson(),
                    new QualifiedName(user, "admin"),
                    AccessCluster.PASSWORD,
                    Supplier::get);
        }
    }

    /** Parses a command, which runs on {@code d} unless it has a {@code $db}. */
    static BsonDocument command(String json) {
        BsonDocument command = BsonDocument.parse(json);
        command.putIfAbsent("$db", new BsonString("d"));
        return command;
    }

    static int code(RawDocument reply) {
        return reply.get("code") instanceof BsonNumber code ? code.intValue() : 0;
    }

    /** Runs a command that must succeed. */
    BsonDocument run(String json) {
        return ClusterClient.checked(send(command(json))).toBson();
    }

    RawDocument send(BsonDocument command) {
        return send(RawDocument.of(command));
    }

    RawDocument send(RawDocument command) {
        return send(Message.of(1, command));
    }

    RawDocument send(Message message) {
        post(message);
        return receive();
    }

    /** Sends a request without reading its reply. */
    void post(Message message) {
        try {
            link.send(FrameEncoder.encode(message));
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    RawDocument receive() {
        try {
            byte[] reply = link.arrives(TIMEOUT.toNanos()) ? link.receive() : null;
            if (reply == null) {
                throw new EOFException("no reply");
            }
            // The body follows the header, the flags and the section kind.
            return RawDocument.at(reply, FrameBounds.HEADER + 5);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    @Override
    public void close() {
        link.close();
    }
}
