package io.ostraka.acceptance.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The handshake, cleanup and draining of load-balanced connections. */
@Timeout(120)
class LoadBalancerPortTest {
    private static final String HEADER = "PROXY TCP4 127.0.0.9 127.0.0.1 1111 2222\r\n";
    private static final String HELLO = "hello: 1, loadBalanced: true";
    private static final String TRANSACTION =
            ", lsid: {id: UUID('00000000-0000-4000-8000-000000000001')}, txnNumber: NumberLong(1), autocommit: false";

    private final int port = ChildProcess.freePorts(1);
    private final List<Link> links = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void disconnect() {
        links.forEach(Link::close);
    }

    private static ProcessSettings settings(Object balancerPort) {
        return InProcess.settings(0, Optional.empty(), StartParameters.of(List.of("loadBalancerPort=" + balancerPort)));
    }

    private Link connect(int to, String header) throws IOException {
        Link link = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM).connect("127.0.0.1:" + to, Duration.ofMinutes(1));
        links.add(link);
        link.send(header.getBytes(StandardCharsets.UTF_8));
        return link;
    }

    private Link loadBalanced() throws IOException {
        Link link = connect(port, HEADER);
        assertThat(run(link, "admin", HELLO)).containsKey("serviceId");
        return link;
    }

    /** Returns an empty document if the router closes the connection. */
    private static BsonDocument run(Link link, String database, String fields) {
        try {
            link.send(FrameEncoder.encode(
                    Message.of(1, RawDocument.of(BsonDocument.parse("{" + fields + ", $db: '" + database + "'}")))));
            byte[] reply = link.receive();
            return reply == null
                    ? new BsonDocument()
                    : RawDocument.at(reply, FrameBounds.HEADER + 5).toBson();
        } catch (IOException closed) {
            return new BsonDocument();
        }
    }

    private static BsonDocument succeeds(Link link, String database, String fields) {
        BsonDocument reply = run(link, database, fields);
        assertThat(reply).containsKey("ok").doesNotContainKeys("errmsg", "writeErrors");
        return reply;
    }

    private static String openCursor(Link link) {
        return "getMore: NumberLong('"
                + succeeds(link, "d", "find: 'c', batchSize: 1")
                        .getDocument("cursor")
                        .getInt64("id")
                        .getValue() + "'), collection: 'c'";
    }

    @Test
    void resourcesEndWithTheirConnectionAndDelayAShutdown() throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                RouterProcess router = RouterProcess.start(settings(port), "config/" + cluster.configServer())) {
            cluster.shard("shard0", 1);
            Link ordinary = connect(router.port(), "");
            assertThat(succeeds(ordinary, "admin", HELLO)).doesNotContainKey("serviceId");
            assertThat(succeeds(connect(port, HEADER), "admin", "hello: 1")).doesNotContainKey("serviceId");
            assertThat(run(connect(port, ""), "admin", HELLO)).isEmpty();
            assertThat(run(connect(router.port(), HEADER), "admin", HELLO)).isEmpty();
            succeeds(ordinary, "d", "insert: 'c', documents: [{}, {}, {}]");

            Link reader = loadBalanced();
            String kept = openCursor(reader);
            Link lost = loadBalanced();
            String killed = openCursor(lost);
            String insert = "insert: 'c', documents: [{_id: 1}]";
            succeeds(lost, "d", insert + ", startTransaction: true" + TRANSACTION);
            assertThat(succeeds(ordinary, "admin", "serverStatus: 1").getDocument("connections"))
                    .containsEntry("loadBalanced", new BsonInt64(2));
            lost.close();
            succeeds(ordinary, "d", insert + ", maxTimeMS: 30000");
            assertThat(run(ordinary, "d", killed).toJson()).contains("CursorNotFound");

            Link writer = loadBalanced();
            String next = TRANSACTION.replace("(1)", "(2)");
            succeeds(writer, "d", "insert: 'c', documents: [{}], startTransaction: true" + next);
            Link idle = loadBalanced();
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(router::close, Thread.ofVirtual()::start);
            Awaiting.await(() -> run(idle, "admin", "ping: 1").isEmpty());
            succeeds(writer, "admin", "commitTransaction: 1" + next);
            succeeds(reader, "d", kept);
            stopped.join();
        }
    }

    @Test
    void aBalancerOnTheSameHostGetsNoLocalhostException() throws IOException {
        SecuritySettings security = SecuritySettings.withKey("secretkey");
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                MemberProcess config = MemberProcess.start(
                        settings(0).withSecurity(security),
                        new MemberProcess.Settings(
                                MemberProcess.Kind.CONFIG,
                                directory,
                                "config",
                                true,
                                resources,
                                OplogTruncator.Limits.DEFAULT,
                                0,
                                Balancer.Limits.DEFAULT))) {
            succeeds(connect(config.port(), ""), "admin", "replSetInitiate: {}");
            try (RouterProcess router =
                    RouterProcess.start(settings(port).withSecurity(security), "config/" + config.address())) {
                String createUser = "createUser: 'root', pwd: 'secret', roles: ['root']";
                assertThat(run(loadBalanced(), "admin", createUser).toJson()).contains("Unauthorized");
                succeeds(connect(router.port(), ""), "admin", createUser);
            }
        }
    }

    @Test
    void anInvalidPortStopsTheStart() {
        for (String text : List.of("http", "-1", "65536")) {
            assertThatThrownBy(() -> RouterProcess.start(settings(text), "config/127.0.0.1:" + port))
                    .hasMessageContainingAll("loadBalancerPort", text);
        }
    }
}
