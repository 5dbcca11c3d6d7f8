package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Http;
import io.ostraka.acceptance.transport.TestAuthority;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.server.options.InitOptions;
import io.ostraka.server.process.SecuritySettings;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BinaryOperator;
import javax.net.ssl.SSLContext;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts hosts with RSA certificates one at a time, beside clients and threads that keep every core busy. */
@Tag("long")
@Timeout(1_500)
class BusyRestartTest {
    private static final int HOSTS = 3;
    private static final int RESTARTS = 10;
    private static final int CLIENTS = 4;
    private static final int BECAME_PRIMARY = 20_000_030;
    private static final int STEPPED_DOWN = 20_000_029;
    private static final Duration PATIENCE = Duration.ofMinutes(4);

    private record Change(Instant time, String set, long term, boolean elected) {}

    @TempDir
    Path directory;

    private final int firstPort = ChildProcess.freePorts(HOSTS * (HostGroup.PORTS + 1));
    private final ChildProcess[] running = new ChildProcess[HOSTS];
    private final List<ChildProcess> started = new ArrayList<>();
    private final List<Change> changes = new ArrayList<>();
    private final AtomicBoolean busy = new AtomicBoolean(true);
    private final List<Thread> load = new ArrayList<>();
    private SSLContext tls;
    private String security;

    @AfterEach
    void stop() throws InterruptedException {
        busy.set(false);
        started.forEach(ChildProcess::kill);
        for (Thread thread : load) {
            thread.join();
        }
    }

    @Test
    void everyReplicaSetSoonHasAPrimaryAgain() throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        tls = authority.context(null);
        PrivateFiles.write(directory.resolve("key"), SecuritySettings.randomSecret());
        security = " --keyFile " + directory.resolve("key")
                + authority.flags(
                        "requireTLS",
                        authority
                                .issue(TestAuthority.MEMBER, "127.0.0.1", "RSA")
                                .file());
        for (int host = 0; host < HOSTS; host++) {
            start(host);
        }
        Path password = Files.writeString(directory.resolve("password"), "secret");
        var _ = InitOptions.parse(List.of((address(0) + " --rootPasswordFile " + password + security).split(" ", -1)))
                .run();

        try (MongoClient client = connect()) {
            Admin admin = new Admin(client);
            HostGroup.awaitSettled(admin, HOSTS, HOSTS);
            admin.run("{shardCollection: 'd.things', key: {_id: 'hashed'}}");
            startLoad(client);
            Instant begin = Instant.now();
            for (int restart = 0; restart < RESTARTS; restart++) {
                int host = restart % HOSTS;
                awaitRestartable(host);
                stopHost(host);
                start(host);
            }
            HostGroup.awaitSettled(admin, HOSTS, HOSTS);
            busy.set(false);

            Map<String, Duration> gaps = longestGaps(begin);
            System.out.println("The longest times without a primary: " + gaps);
            assertThat(gaps)
                    .hasSize(HOSTS + 1)
                    .allSatisfy((_, gap) -> assertThat(gap).isLessThan(Duration.ofSeconds(10)));
        }
    }

    private void startLoad(MongoClient client) {
        for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
            load.add(Thread.ofPlatform().start(() -> {
                while (busy.get()) {
                    Thread.onSpinWait();
                }
            }));
        }
        for (int i = 0; i < CLIENTS; i++) {
            load.add(Thread.ofPlatform().start(() -> {
                while (busy.get()) {
                    try {
                        client.getDatabase("d").getCollection("things").insertOne(new Document());
                    } catch (MongoException | IllegalStateException e) {
                        System.out.println("An insert failed: " + e.getMessage());
                    }
                }
            }));
        }
    }

    /** Returns the starts and ends of a process's terms as primary. */
    private static List<Change> changesOf(ChildProcess process) {
        List<Change> found = new ArrayList<>();
        for (String line : process.output().lines().toList()) {
            boolean elected = line.contains("\"id\": " + BECAME_PRIMARY);
            if (elected || line.contains("\"id\": " + STEPPED_DOWN)) {
                Document event = Document.parse(line);
                Document attributes = event.get("attr", Document.class);
                found.add(new Change(
                        event.getDate("t").toInstant(),
                        attributes.getString("replicaSet"),
                        attributes.get("term", Number.class).longValue(),
                        elected));
            }
        }
        return found;
    }

    /** The signal closes the process's output, so its terms count as ended from that moment. */
    private void stopHost(int host) {
        Instant signaled = Instant.now();
        assertThat(running[host].stop()).isZero();
        for (Change change : changesOf(running[host])) {
            changes.add(change);
            changes.add(new Change(signaled, change.set(), change.term(), false));
        }
    }

    /** Returns, for each replica set, the longest time from the loss of its only primary to the next primary. */
    private Map<String, Duration> longestGaps(Instant begin) {
        for (ChildProcess process : running) {
            changes.addAll(changesOf(process));
        }
        changes.sort(Comparator.comparing(Change::time));
        Map<String, Change> latest = new HashMap<>();
        Map<String, Duration> gaps = new HashMap<>();
        for (Change change : changes) {
            System.out.println(change);
            Change previous = latest.get(change.set());
            if (change.elected()) {
                if (previous != null && !previous.elected() && change.time().isAfter(begin)) {
                    gaps.merge(
                            change.set(),
                            Duration.between(previous.time(), change.time()),
                            BinaryOperator.maxBy(Comparator.naturalOrder()));
                }
                latest.put(change.set(), change);
            } else if (previous != null && previous.elected() && previous.term() == change.term()) {
                latest.put(change.set(), change);
            }
        }
        return gaps;
    }

    private String address(int host) {
        return "127.0.0.1:" + (firstPort + host * HostGroup.PORTS);
    }

    private int httpPort(int host) {
        return firstPort + HOSTS * HostGroup.PORTS + host;
    }

    private String addresses() {
        return String.join(",", address(0), address(1), address(2));
    }

    private void start(int host) {
        String command =
                "start --data " + directory.resolve("host" + host) + " --port " + (firstPort + host * HostGroup.PORTS)
                        + " --join " + addresses() + " --wiredTigerCacheSizeGB 0.125 --http-port " + httpPort(host)
                        + " --tlsAllowConnectionsWithoutCertificates" + security;
        running[host] = ChildProcess.start(line -> line.contains("Serving HTTP"), command.split(" ", -1));
        started.add(running[host]);
    }

    private MongoClient connect() {
        return MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(
                        new ConnectionString("mongodb://root:secret@" + addresses() + "/?socketTimeoutMS=60000"))
                .applyToSslSettings(ssl -> ssl.enabled(true).context(tls))
                .build());
    }

    private void awaitRestartable(int host) {
        try (Http http =
                new Http(HttpClient.newBuilder().sslContext(tls).build(), "https://127.0.0.1:" + httpPort(host))) {
            Awaiting.await(PATIENCE, () -> http.get("/health/restartable").statusCode() == 200);
        }
    }
}
