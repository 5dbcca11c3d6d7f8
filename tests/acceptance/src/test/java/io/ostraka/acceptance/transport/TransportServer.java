package io.ostraka.acceptance.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.server.ServerLimits;
import io.ostraka.wire.server.WireServer;
import io.ostraka.wire.transport.Acceptor;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/** A wire server, configured by mongod flags, that echoes each request and the client's certificate subject. */
final class TransportServer implements AutoCloseable {
    private final SecuritySettings security;
    private final WireServer server;
    private final int port;

    TransportServer(String flags) throws IOException {
        this(flags, Clock.SYSTEM);
    }

    TransportServer(String flags, Clock clock) throws IOException {
        this(flags, clock, ServerLimits.DEFAULT);
    }

    TransportServer(String flags, Clock clock, ServerLimits limits) throws IOException {
        security = load(flags);
        server = new WireServer(new WireServer.Parts(
                (message, client, _) -> echo(message, client),
                new Operations(),
                new CursorRegistry(CursorRegistry.Limits.DEFAULT, clock, Ids.system()),
                Optional.of(security.key().orElse(ClusterKey.OPEN)),
                clock,
                Ids.system(),
                limits,
                SpillSpace.NONE));
        Acceptor acceptor = new Sockets(FrameBounds.DEFAULT, clock, security.tls()).listen("127.0.0.1", 0);
        port = acceptor.port();
        server.serve(acceptor);
    }

    private static Reply echo(Message message, Client client) {
        if ("login".equals(message.body().firstName())) {
            client.connection().setAuthenticated(true);
        }
        return new Reply(
                new RawBuilder()
                        .put("request", message.body())
                        .put("subject", client.connection().certificateSubject().orElse(""))
                        .put("ok", 1.0)
                        .build(),
                RawDocument.EMPTY);
    }

    /** Splits flags into arguments. A value may contain spaces. */
    static List<String> arguments(String flags) {
        return Stream.of(flags.strip().split(" +(?=--)"))
                .filter(flag -> !flag.isEmpty())
                .flatMap(flag -> Stream.of(flag.split(" ", 2)))
                .toList();
    }

    static SecuritySettings load(String flags) {
        return ServerSettings.parse("mongod", arguments(flags))
                .settings()
                .orElseThrow()
                .security()
                .load();
    }

    static String keyFlag(Path directory, String content) throws IOException {
        return " --keyFile " + Files.writeString(Files.createTempFile(directory, "cluster", ".key"), content);
    }

    SecuritySettings security() {
        return security;
    }

    int port() {
        return port;
    }

    int connections() {
        return server.clients().size();
    }

    Link connect(String flags) throws IOException {
        return new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM, load(flags).tls())
                .connect("127.0.0.1:" + port, Duration.ofMinutes(1));
    }

    /** Whether a process with these flags can connect as a member. */
    boolean acceptsMember(String flags) {
        SecuritySettings peer = load(flags);
        Clock clock = Clock.SYSTEM;
        try (ClusterClient client = new ClusterClient(new ClusterClient.Parts(
                new Sockets(FrameBounds.DEFAULT, clock, peer.tls()),
                peer.key().orElse(ClusterKey.OPEN),
                new HybridClock(clock),
                clock,
                Ids.system(),
                ClientLimits.DEFAULT))) {
            return client.run(
                                    "127.0.0.1:" + port,
                                    "admin",
                                    new RawBuilder().put("ping", 1).build(),
                                    Operation.ofProcess("ping", "admin", Deadline.in(clock, 60_000)))
                            .find("request")
                    != null;
        } catch (CommandException rejected) {
            assertThat(rejected.code()).isIn(ErrorCode.AUTHENTICATION_FAILED, ErrorCode.HOST_UNREACHABLE);
            return false;
        }
    }

    static byte[] frame(String command, int padding) {
        return FrameEncoder.encode(Message.of(
                1,
                new RawBuilder()
                        .put(command, "x".repeat(padding))
                        .put("$db", "admin")
                        .build()));
    }

    static BsonDocument exchange(Link link, byte[] request) throws IOException {
        link.send(request);
        byte[] reply = link.receive();
        if (reply == null) {
            throw new EOFException();
        }
        return ((Incoming.Msg) FrameDecoder.decode(reply)).message().body().toBson();
    }

    @Override
    public void close() {
        server.close();
    }
}
