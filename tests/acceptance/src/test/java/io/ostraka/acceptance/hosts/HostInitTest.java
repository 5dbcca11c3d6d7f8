package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.server.cli.Main;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.hosts.HostRow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ostraka init} while hosts are down, slow or interrupted. */
@Timeout(600)
class HostInitTest {
    private static final Duration ONE_ATTEMPT = Duration.ofMillis(1);

    @TempDir
    Path directory;

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("d").getCollection("things");
    }

    private static List<String> otherHints(HostGroup hosts) {
        return List.of(hosts.address(1), hosts.address(2));
    }

    /** The empty password ends init after it has started the config server. */
    private static void interruptInit(HostGroup hosts) {
        InitClient client =
                new InitClient(hosts.address(0), HostGroup.SECURITY, Optional.of(""), otherHints(hosts), ONE_ATTEMPT);
        assertThatThrownBy(client::run).hasMessageContaining("empty");
        assertThat(hosts.get(0).memberOf("config")).isPresent();
    }

    private static void awaitJoined(HostGroup hosts, int host) {
        Awaiting.await(() ->
                hosts.get(host).monitored().getFirst().health().whyNotReady().isEmpty());
    }

    @Test
    void initRefusesWhileAHostOfJoinIsSilent() {
        try (HostGroup hosts = new HostGroup(directory, 3)) {
            hosts.start(0, 0);
            assertThatThrownBy(hosts.initClient(0, List.of(), ONE_ATTEMPT)::run)
                    .hasMessageContaining("--absentHosts " + hosts.address(1) + "," + hosts.address(2));
            assertThatThrownBy(hosts.initClient(0, List.of(hosts.address(1)), ONE_ATTEMPT)::run)
                    .hasMessageContaining(hosts.address(2) + " (")
                    .hasMessageNotContaining(hosts.address(1) + " (");
            assertThat(hosts.directory(0).resolve("members")).doesNotExist();
        }
    }

    @Test
    void anInterruptedInitAdmitsNoLocalUserAndItsHostJoinsTheNextCluster() throws IOException {
        try (HostGroup hosts = new HostGroup(directory, 3)) {
            hosts.start(0, 0);
            interruptInit(hosts);
            String member = hosts.get(0).memberOf("config").orElseThrow().address();
            try (MongoClient local = MongoClients.create("mongodb://" + member + "/?directConnection=true")) {
                assertThat(new Admin(local).refusal("{createUser: 'local', pwd: 'secret', roles: ['root']}"))
                        .isEqualTo(ErrorCode.UNAUTHORIZED.number());
            }
            hosts.stop(0);
            assertThatThrownBy(() -> hosts.start(0, 0, "enableLocalhostAuthBypass=true"))
                    .hasMessageContaining("cannot be enabled on a host");

            hosts.start(1, 1);
            hosts.init(1);
            hosts.start(0, 0, "enableLocalhostAuthBypass=false");
            awaitJoined(hosts, 0);
            try (MongoClient first = MongoClients.create(hosts.uri(0));
                    MongoClient second = MongoClients.create(hosts.uri(1))) {
                things(second).insertOne(new Document("_id", 1));
                assertThat(things(first).countDocuments()).isOne();
            }
            assertThat(Directories.list(hosts.directory(0).resolve("kept/config"), "\\w+"))
                    .singleElement()
                    .satisfies(kept -> assertThat(kept.resolve("db")).isNotEmptyDirectory());
        }
    }

    @Test
    @Tag("long")
    void aHostWhoseInitFailedJoinsAnotherClusterWithoutARestart() {
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            hosts.start(0, 0);
            interruptInit(hosts);
            HostSettings usual = hosts.settings(1, hosts.directory(1), 1);
            try (Host _ = Host.start(new HostSettings(
                    usual.directory(),
                    usual.address(),
                    List.of(),
                    usual.profile(),
                    usual.process(),
                    usual.storage(),
                    usual.oplog(),
                    usual.orphanDelayMillis()))) {
                hosts.init(1);
                awaitJoined(hosts, 0);
                hosts.start(2, 0);
                Admin admin = new Admin(client);
                HostGroup.awaitSettled(admin, 3, 3);
                things(client).insertOne(new Document("_id", 1));
                Awaiting.await(() -> admin.run("{listHosts: 1}").toJson().contains("kept/config"));
            }
        }
    }

    @Test
    @Tag("long")
    void anInterruptedInitCanBeRepeatedAfterARestart() {
        try (HostGroup hosts = new HostGroup(directory, 1);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            hosts.start(0, 1);
            interruptInit(hosts);
            hosts.stop(0);
            hosts.start(0, 1);
            hosts.init(0);
            things(client).insertOne(new Document("_id", 1));
        }
    }

    @Test
    @Tag("long")
    void initWaitsForLateHostsAndDoesNotReplaceTheirCluster() throws IOException {
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            InitClient init = hosts.initClient(0, List.of(), Duration.ofMinutes(2));
            CompletableFuture<String> waiting = new CompletableFuture<>();
            CompletableFuture<BsonDocument> created;
            try (ServerSocket overloaded =
                    new ServerSocket(HostRow.port(hosts.address(0)), 1, InetAddress.getLoopbackAddress())) {
                created = CompletableFuture.supplyAsync(
                        () -> init.run(reason -> {
                            if (reason.contains("--join")) {
                                waiting.complete(reason);
                            }
                        }),
                        Thread.ofPlatform().daemon()::start);
                overloaded.accept().close(); // As a host ends a handshake that takes too long.
            }
            hosts.start(0, 1);
            CompletableFuture.anyOf(waiting, created).join();
            IntStream.of(1, 2).forEach(host -> hosts.start(host, 0));
            assertThat(created.join().getArray("hosts")).hasSize(3);
            things(client).insertOne(new Document("_id", 1));

            hosts.stop(0, 1, 2);
            Directories.delete(hosts.directory(0));
            hosts.start(0, 1);
            assertThatThrownBy(hosts.initClient(0, List.of(), ONE_ATTEMPT)::run).hasMessageContaining("do not reply");
            assertThat(HostDirectory.member(hosts.directory(0), "config")).doesNotExist();
            IntStream.of(1, 2).forEach(host -> hosts.start(host, 0));
            HostGroup.awaitSettled(new Admin(client), 3, 3);
            assertThat(things(client).countDocuments()).isOne();
        }
    }

    @Test
    @Tag("long")
    void aNameWithSeveralAddressesStandsForAllOfItsHosts() throws IOException {
        int port = ChildProcess.freePorts(HostGroup.PORTS);
        Files.writeString(directory.resolve("names"), "127.0.0.1 localhost\n127.0.0.2 db.test\n127.0.0.3 db.test\n");
        try (ChildProcess undecided = start(port, "--wiredTigerCacheSizeGB=0.125", "--advertise")) {
            assertThat(undecided.await()).isNotZero();
            assertThat(undecided.output()).contains("db.test in --join has several addresses");
        }
        InitClient init = new InitClient("127.0.0.2:" + port, SecuritySettings.NONE, Optional.empty());
        try (ChildProcess _ = start(port, "--advertise=127.0.0.2", "23016")) {
            InitClient impatient =
                    new InitClient(init.host(), init.security(), init.rootPassword(), List.of(), ONE_ATTEMPT);
            assertThatThrownBy(impatient::run).hasMessageContaining("db.test/127.0.0.3:" + port);
            try (ChildProcess _ = start(port, "--advertise=127.0.0.3", "23016")) {
                assertThat(init.run().getArray("hosts"))
                        .extracting(host -> host.asDocument().getString("host").getValue())
                        .containsExactlyInAnyOrder("127.0.0.2:" + port, "127.0.0.3:" + port);
            }
        }
    }

    private ChildProcess start(int port, String option, String ready) {
        List<String> command = ChildProcess.command(
                ChildProcess.classPath(),
                Main.class.getName(),
                "start",
                "--data=" + directory.resolve("host" + option),
                "--port=" + port,
                "--join=db.test:" + port,
                "--shards=0",
                "--noauth",
                option);
        command.add(1, "-Djdk.net.hosts.file=" + directory.resolve("names"));
        return ChildProcess.startCommand(command, line -> line.contains(ready));
    }
}
