package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Inserts;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Http;
import io.ostraka.acceptance.transport.TestAuthority;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.restore.RestorePoint;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes processes of {@code ostraka start}, with authentication and TLS, through the life of a cluster under load. */
@Tag("long")
@Timeout(1_500)
class HostLifecycleTest {
    private static final int HOSTS = 5;
    private static final Duration PATIENCE = Duration.ofMinutes(4);

    @TempDir
    Path directory;

    private final int firstPort = ChildProcess.freePorts(HOSTS * (HostGroup.PORTS + 1));
    private final Map<Integer, ChildProcess> processes = new TreeMap<>();
    private final Set<Object> streamed = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean streaming = new AtomicBoolean(true);
    private TestAuthority authority;
    private SSLContext tls;
    private String security;

    private String address(int host) {
        return "127.0.0.1:" + (firstPort + host * HostGroup.PORTS);
    }

    private int httpPort(int host) {
        return firstPort + HOSTS * HostGroup.PORTS + host;
    }

    private void start(int host) {
        String command =
                "start --data " + directory.resolve("host" + host) + " --port " + (firstPort + host * HostGroup.PORTS)
                        + " --join " + address(0) + "," + address(1) + " --wiredTigerCacheSizeGB 0.125 --http-port "
                        + httpPort(host)
                        + " --tlsAllowConnectionsWithoutCertificates" + security;
        processes.put(host, ChildProcess.start(line -> line.contains("Serving HTTP"), command.split(" ", -1)));
    }

    private String uri() {
        return "mongodb://root:secret@" + address(0) + "," + address(1) + "/?socketTimeoutMS=60000";
    }

    private MongoClient connect(String uri) {
        return MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(uri))
                .applyToSslSettings(ssl -> ssl.enabled(true).context(tls))
                .build());
    }

    @AfterEach
    void killHosts() {
        processes.values().forEach(ChildProcess::kill);
        processes
                .values()
                .forEach(process -> process.output()
                        .lines()
                        .filter(line -> !line.matches(".*(Connection|Slow query|uthenticat).*"))
                        .forEach(System.err::println));
        processes.clear();
    }

    @Test
    void nothingIsLostWhileHostsAreAddedKilledWipedRemovedAndRestarted() throws Exception {
        authority = new TestAuthority(directory);
        tls = authority.context(null);
        PrivateFiles.write(directory.resolve("key"), SecuritySettings.randomSecret());
        security = " --keyFile " + directory.resolve("key")
                + authority.flags(
                        "requireTLS", authority.issue(TestAuthority.MEMBER).file());
        start(0);
        Path password = Files.writeString(directory.resolve("password"), "secret");
        ChildProcess init = ChildProcess.launch(
                _ -> true,
                ("init " + address(0) + " --absentHosts " + address(1) + " --rootPasswordFile " + password + security)
                        .split(" ", -1));
        Awaiting.await(
                PATIENCE,
                () -> init.output().contains("Connect to") || init.output().contains("ostraka:"));
        assertThat(init.await()).as(init.output()).isZero();

        long seed = Seeds.fresh();
        Bank bank = new Bank(seed);
        Map<BsonTimestamp, Integer> marks = new LinkedHashMap<>();
        Path archive = directory.resolve("archive");
        try (MongoClient client = connect(uri());
                ToolRun backup = ToolRun.follow(uri(), archive, "--tlsCAFile", authority.file())) {
            Admin admin = new Admin(client);
            admin.run("{setClusterParameter: {hostReplacement: {afterSeconds: 30}}}");
            BsonTimestamp begin = admin.run("{ping: 1}").get("operationTime", BsonTimestamp.class);
            CompletableFuture<Void> stream = CompletableFuture.runAsync(
                    () -> follow(client, begin), Thread.ofPlatform().daemon()::start);
            List<Workload> work = List.of(new Inserts(), bank);
            UnderFaults.run(
                    () -> connect(uri()),
                    work,
                    () -> {
                        admin.run("{shardCollection: 'd.things', key: {_id: 1}}");
                        for (int host = 1; host < HOSTS; host++) {
                            grow(admin, host, backup);
                            client.getDatabase("d").getCollection("marks").insertOne(new Document("_id", host));
                            BsonTimestamp time = admin.run("{ping: 1}").get("operationTime", BsonTimestamp.class);
                            marks.put(time, host);
                            awaitArchived(time);
                        }
                        admin.run("{reshardCollection: 'd.things', key: {_id: 'hashed'},  numInitialChunks: 5}");
                        replaceAndRestart(admin);
                    },
                    "seed " + seed);

            Set<Object> stored = Inserts.collection(client)
                    .find()
                    .map(found -> found.get("_id"))
                    .into(new HashSet<>());
            Awaiting.await(PATIENCE, () -> stream.isDone() || streamed.containsAll(stored));
            streaming.set(false);
            stream.join();
            assertThat(streamed).isEqualTo(stored);
        }
        killHosts();
        marks.forEach((time, count) -> restore(archive, time, count, bank));
    }

    private void grow(Admin admin, int host, ToolRun backup) {
        start(host);
        HostGroup.awaitSettled(admin, host + 1, host < 2 ? 1 : 3);
        Awaiting.await(() -> admin.config("shards").countDocuments() == host + 1);
        backup.awaitOutput(String.format(Locale.ROOT, "%08d covers", host + 1));
    }

    private void awaitArchived(BsonTimestamp time) {
        Awaiting.await(PATIENCE, () -> {
            try {
                return RestorePoint.select(new Archive(directory.resolve("archive")), Optional.empty())
                                .time()
                                .compareTo(time)
                        >= 0;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private void replaceAndRestart(Admin admin) {
        processes.remove(4).kill();
        Awaiting.await(
                PATIENCE,
                () -> HostGroup.awaitSettled(admin, 4, 3).getList("hosts", Document.class).stream()
                        .anyMatch(host -> host.get("host").equals(address(4))
                                && host.getList("members", Document.class).isEmpty()));

        processes.get(3).kill();
        try {
            Directories.delete(directory.resolve("host3"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(3);
        awaitRestartable(0);
        HostGroup.awaitSettled(admin, 4, 3);

        Awaiting.await(
                PATIENCE,
                () -> admin.run(new Document("removeHost", address(2)))
                        .get("state")
                        .equals("completed"));
        assertThat(processes.remove(2).stop()).isZero();
        for (int host : List.of(3, 0, 1)) {
            awaitRestartable(host);
            assertThat(processes.get(host).stop()).isZero();
            start(host);
        }
        HostGroup.awaitSettled(admin, 3, 3);
        assertThat(admin.config("shards").countDocuments()).isEqualTo(HOSTS);
    }

    private void awaitRestartable(int host) {
        try (Http http = new Http(
                java.net.http.HttpClient.newBuilder().sslContext(tls).build(), "https://127.0.0.1:" + httpPort(host))) {
            Awaiting.await(PATIENCE, () -> http.get("/health/restartable").statusCode() == 200);
        }
    }

    /** Resumes after any error that the driver gives up on, as an application would. Each event must come once. */
    private void follow(MongoClient client, BsonTimestamp begin) {
        BsonDocument token = null;
        while (streaming.get()) {
            var changes = Inserts.collection(client).watch();
            try (MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor =
                    (token == null ? changes.startAtOperationTime(begin) : changes.resumeAfter(token)).cursor()) {
                while (streaming.get()) {
                    ChangeStreamDocument<Document> event = cursor.tryNext();
                    if (event != null) {
                        assertThat(streamed.add(event.getFullDocument().get("_id")))
                                .as("%s is new", event)
                                .isTrue();
                        token = event.getResumeToken();
                    }
                }
            } catch (MongoException e) {
                assertThat(e.hasErrorLabel("NonResumableChangeStreamError"))
                        .as("%s", e)
                        .isFalse();
            }
        }
    }

    private void restore(Path archive, BsonTimestamp time, int marks, Bank bank) {
        Path target = directory.resolve("restored" + marks);
        try (HostGroup restored = new HostGroup(target, 1);
                MongoClient client = MongoClients.create(restored.uri(0))) {
            String output = ToolRun.succeeds(
                    "restore",
                    "--from",
                    archive,
                    "--to",
                    target,
                    "--time",
                    ToolRun.time(time),
                    "--start-on",
                    restored.address(0));
            assertThat(output).contains("--tlsMode requireTLS");
            var host = restored.start(0, 1);
            Awaiting.await(
                    () -> host.monitored().getFirst().health().whyNotReady().isEmpty());
            Awaiting.await(() -> HostGroup.awaitSettled(new Admin(client), 1, 1)
                            .getList("replicaSets", Document.class)
                            .size()
                    == marks + 2);
            assertThat(client.getDatabase("d").getCollection("marks").countDocuments())
                    .isEqualTo(marks);
            bank.checkBalances(client, "restored to " + time);
        }
    }
}
