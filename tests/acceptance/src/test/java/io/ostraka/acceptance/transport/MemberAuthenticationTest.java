package io.ostraka.acceptance.transport;

import static io.ostraka.acceptance.support.Awaiting.await;
import static io.ostraka.acceptance.transport.TransportServer.exchange;
import static io.ostraka.acceptance.transport.TransportServer.frame;
import static io.ostraka.acceptance.transport.TransportServer.keyFlag;
import static io.ostraka.acceptance.transport.TransportServer.load;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.ManualClock;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.SecurityOptions;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.wire.auth.ClusterAuthMode;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.auth.ClusterTimeSigner;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.message.Compressor;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.server.ServerLimits;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBinary;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemberAuthenticationTest {
    @TempDir
    Path directory;

    @Test
    void membersNeedOneKeyInCommon() throws Exception {
        String oldKey = keyFlag(directory, "old\nKey\n");
        String newKey = keyFlag(directory, "newKey");
        String both = keyFlag(directory, "- oldKey\n- newKey\n");
        try (var rotating = new TransportServer(both);
                var rotated = new TransportServer(newKey)) {
            assertThat(List.of(oldKey, newKey)).allMatch(rotating::acceptsMember);
            assertThat(rotated.acceptsMember(both)).isTrue();
            assertThat(List.of(oldKey, "")).noneMatch(rotated::acceptsMember);
        }
    }

    @Test
    void aMemberInTransitionWorksWithBothKinds() throws Exception {
        String key = keyFlag(directory, "sharedKey");
        String transition = key + " --transitionToAuth";
        try (var open = new TransportServer("");
                var between = new TransportServer(transition);
                var secured = new TransportServer(key)) {
            assertThat(List.of("", key)).allMatch(between::acceptsMember);
            assertThat(List.of(open, between, secured)).allMatch(server -> server.acceptsMember(transition));
            assertThat(open.acceptsMember(key)).isFalse();
        }
    }

    @Test
    void aStandaloneServerAcceptsNoMemberAndRevealsNoProof() throws Exception {
        try (var server = new TransportServer("--auth")) {
            assertThat(List.of("", "--auth")).noneMatch(server::acceptsMember);
            for (boolean secured : List.of(true, false)) {
                RawDocument hello = new RawBuilder()
                        .put(ClusterProtocol.HELLO, 1)
                        .put(ClusterProtocol.MAX_FORMAT, DataFormat.LATEST)
                        .put("v", 1)
                        .put("nonce", new BsonBinary(new byte[ClusterProtocol.NONCE]))
                        .put(ClusterProtocol.SECURED, secured)
                        .build();
                try (Link link = server.connect("")) {
                    assertThat(exchange(link, FrameEncoder.encode(Message.of(1, hello))))
                            .containsKey(secured ? "nonce" : "errmsg")
                            .doesNotContainKey("proof");
                }
            }
        }
    }

    @Test
    void processesWithTheSameKeyUseDifferentSaltsAndSignatures() {
        ClusterKey one = ClusterKey.secured(ClusterAuthMode.KEY_FILE, List.of("sharedKey"), Optional.empty());
        ClusterKey other = ClusterKey.secured(ClusterAuthMode.KEY_FILE, List.of("sharedKey"), Optional.empty());
        byte[] nonce = new byte[ClusterProtocol.NONCE];
        assertThat(one.keys(one.salt()).getFirst().clientProof(nonce, nonce))
                .isEqualTo(other.keys(one.salt()).getFirst().clientProof(nonce, nonce))
                .isNotEqualTo(other.keys(other.salt()).getFirst().clientProof(nonce, nonce));
        BsonTimestamp time = new BsonTimestamp(1, 1);
        RawDocument signature = one.timeSigner().orElseThrow().sign(time);
        ClusterTimeSigner elsewhere = other.timeSigner().orElseThrow();
        assertThat(elsewhere.sign(time)).isNotEqualTo(signature);
        assertThat(elsewhere.verify(time, signature)).isTrue();
        assertThat(elsewhere.verify(time, RawDocument.EMPTY)).isFalse();
        assertThat(one.hasShortKey()).isTrue();
    }

    @Test
    void largeMessagesNeedAuthentication() throws Exception {
        byte[] large = frame("ping", 70_000);
        try (var server = new TransportServer("--auth")) {
            for (byte[] request : List.of(large, FrameEncoder.compress(large, Compressor.ZLIB))) {
                try (Link anonymous = server.connect("");
                        Link user = server.connect("")) {
                    assertThatThrownBy(() -> exchange(anonymous, request)).isInstanceOf(IOException.class);
                    assertThat(exchange(user, frame("login", 0))).containsKey("ok");
                    assertThat(exchange(user, request)).containsKey("ok");
                }
            }
        }
    }

    @Test
    void stalledConnectionsAreClosedButMonitorsStay() throws Exception {
        Clock clock = new ManualClock() {
            @Override
            public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
                return SYSTEM.await(future, nanosAtMost / 100);
            }
        };
        clock.pause(1);
        try (var server = new TransportServer("--auth", clock);
                Link silent = server.connect("");
                Link partial = server.connect("");
                Link monitor = server.connect("")) {
            assertThat(exchange(monitor, frame("hello", 0))).containsKey("ok");
            assertThat(exchange(partial, frame("hello", 0))).containsKey("ok");
            partial.send(Arrays.copyOf(frame("hello", 0), 20));
            await(() -> {
                clock.pause(TimeUnit.SECONDS.toNanos(1));
                return server.connections() == 1;
            });
            assertThat(clock.nanos()).isLessThan(ServerLimits.DEFAULT.receives().toNanos());
            assertThat(silent.receive()).isNull();
            assertThat(exchange(monitor, frame("hello", 0))).containsKey("ok");
        }
    }

    @Test
    void unauthenticatedConnectionsCannotFillTheServer() throws Exception {
        String key = keyFlag(directory, "sharedKey");
        List<Link> links = new ArrayList<>();
        try (var server = new TransportServer(key, Clock.SYSTEM, ServerLimits.DEFAULT.withMaxConnections(6))) {
            Link user = open(server, "login", links);
            Link monitor = open(server, "hello", links);
            Link silent = open(server, "hello", links);
            for (int i = 0; i < 20; i++) {
                open(server, "hello", links);
                assertThat(exchange(monitor, frame("hello", 0))).containsKey("ok");
            }
            assertThat(silent.receive()).isNull();
            await(() -> server.connections() == 6);
            assertThat(server.acceptsMember(key)).isTrue();
            await(() -> server.connections() == 5);

            open(server, "login", links);
            open(server, "login", links);
            // Three users and three unauthenticated connections: neither side is evicted.
            assertThatThrownBy(() -> open(server, "login", links)).isInstanceOf(IOException.class);
            assertThat(exchange(user, frame("ping", 0))).containsKey("ok");
            assertThat(exchange(monitor, frame("hello", 0))).containsKey("ok");
        } finally {
            links.forEach(Link::close);
        }
    }

    @Test
    void aServerWithoutAccessControlEvictsNoConnection() throws Exception {
        List<Link> links = new ArrayList<>();
        try (var server = new TransportServer("", Clock.SYSTEM, ServerLimits.DEFAULT.withMaxConnections(1))) {
            Link first = open(server, "hello", links);
            assertThatThrownBy(() -> open(server, "hello", links)).isInstanceOf(IOException.class);
            assertThat(exchange(first, frame("hello", 0))).containsKey("ok");
        } finally {
            links.forEach(Link::close);
        }
    }

    @Test
    void aFullServerAcceptsOnlyMembers() throws Exception {
        String key = keyFlag(directory, "sharedKey");
        List<Link> links = new ArrayList<>();
        try (var server = new TransportServer(key, Clock.SYSTEM, ServerLimits.DEFAULT.withMaxConnections(1))) {
            Link user = open(server, "login", links);
            for (int i = 0; i < 40; i++) {
                links.add(server.connect(""));
            }

            assertThat(server.acceptsMember(key)).isTrue();
            assertThat(server.acceptsMember(keyFlag(directory, "anotherKey"))).isFalse();
            assertThatThrownBy(() -> open(server, "login", links)).isInstanceOf(IOException.class);
            assertThat(links.get(1).receive()).isNull();
            assertThat(exchange(user, frame("ping", 0))).containsKey("ok");
        } finally {
            links.forEach(Link::close);
        }
    }

    private static Link open(TransportServer server, String command, List<Link> links) throws IOException {
        Link link = server.connect("");
        links.add(link);
        assertThat(exchange(link, frame(command, 0))).containsKey("ok");
        return link;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "short", "not-base64!", "[]", "[firstKey, secondKey, thirdKey]", "key: value", "[unclosed"})
    void malformedKeyFilesAreRejected(String content) {
        assertThatThrownBy(() -> load(keyFlag(directory, content))).hasMessageStartingWith("The key file");
    }

    @Test
    void aKeyFileThatOthersCanReadIsRejected() throws Exception {
        Path file = Files.writeString(directory.resolve("key"), "sharedKey");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThatThrownBy(() -> load("--keyFile " + file)).hasMessageContaining("too open");
    }

    @ParameterizedTest
    @CsvSource({
        "--auth --replSet rs,keyFile is required",
        "--auth --noauth,mutually exclusive",
        "--transitionToAuth,requires --keyFile",
        "--clusterAuthMode keyFile,requires --keyFile",
        "--clusterAuthMode x509,requires --tlsMode",
        "--tlsCAFile ca,requires TLS",
        "--tlsMode requireTLS --tlsCertificateKeyFile own,--tlsCAFile",
        "--auditDestination syslog,--auditDestination file",
        "--tlsFIPSMode,not supported"
    })
    void incompleteOptionsAreRejected(String flags, String message) {
        assertThatThrownBy(() -> load(flags)).isInstanceOf(OptionError.class).hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"security.authorization: Enabled", "auth=1", "noauth=false"})
    void filesEnableAuthorizationUnlessAFlagOverridesThem(String text) throws Exception {
        String config = "--config " + Files.writeString(directory.resolve("conf"), text);
        assertThat(load(config).authorization()).isTrue();
        assertThat(load(config + " --noauth").authorization()).isFalse();
    }

    @Test
    void passwordsAreRedacted() throws Exception {
        List<String> arguments = TransportServer.arguments(
                "--tlsMode allowTLS --tlsCAFile ca --sslPEMKeyFile own --sslPEMKeyPassword hunter2 --tlsClusterPassword=hunter2");
        assertThat(List.of(
                        SecurityOptions.redact(arguments),
                        ServerSettings.parse("mongod", arguments)
                                .settings()
                                .orElseThrow()
                                .shown()))
                .allSatisfy(shown ->
                        assertThat(shown.toString()).contains("<password>").doesNotContain("hunter2"));
        Path broken = Files.writeString(directory.resolve("conf"), "net.tls.clusterPassword: 'hunter2");
        assertThatThrownBy(() -> load("--config " + broken))
                .hasMessageContaining("line 1")
                .hasMessageNotContaining("hunter2");
    }
}
