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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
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

    @TempDir
    Path directory;

    private final int firstPort = ChildProcess.freePorts(HOSTS * (HostGroup.PORTS + 1));
    private final ChildProcess[] running = new ChildProcess[HOSTS];
    private final List<ChildProcess> started = new ArrayList<>();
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
                assertThat(running[host].stop()).isZero();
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

    /** Returns, for each replica set, the longest time from the step-down of its only primary to the next primary. */
    private Map<String, Duration> longestGaps(Instant begin) {
        List<Document> events = started.stream()
                .flatMap(process -> process.output().lines())
                .filter(line -> line.contains("\"id\": " + BECAME_PRIMARY) || line.contains("\"id\": " + STEPPED_DOWN))
                .map(Document::parse)
                .sorted(Comparator.comparing(event -> event.getDate("t")))
                .toList();
        Map<String, Set<String>> primaries = new HashMap<>();
        Map<String, Instant> lost = new HashMap<>();
        Map<String, Duration> gaps = new HashMap<>();
        for (Document event : events) {
            String member = event.getString("member");
            String set = member.substring(0, member.indexOf('/'));
            Set<String> current = primaries.computeIfAbsent(set, _ -> new HashSet<>());
            Instant time = event.getDate("t").toInstant();
            if (event.getInteger("id") == STEPPED_DOWN) {
                current.remove(member);
                lost.put(set, time);
                continue;
            }
            if (current.isEmpty() && time.isAfter(begin)) {
                gaps.merge(
                        set,
                        Duration.between(lost.get(set), time),
                        (one, other) -> one.compareTo(other) > 0 ? one : other);
            }
            current.add(member);
        }
        assertThat(primaries).allSatisfy((_, current) -> assertThat(current).hasSizeLessThan(2));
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
