package io.ostraka.acceptance.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three drivers work through HAProxy, configured as in the manual, and see no error while two routers restart in turn. */
@Tag("long")
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HaproxyTest {
    private static final String COMPONENTS = "../../target/components/";
    private static final int ROWS = 100;

    private final int port = ChildProcess.freePorts(5);
    private final String uri = "mongodb://127.0.0.1:" + port + "/?loadBalanced=true";
    private final List<ChildProcess> routers = new ArrayList<>();
    private final AtomicLong javaRounds = new AtomicLong();

    @BeforeAll
    static void install() throws Exception {
        Clients.assumePresent();
        for (String name : List.of("haproxy", "python")) {
            Process installer = new ProcessBuilder("bash", "../deployment/components.sh", name)
                    .redirectErrorStream(true)
                    .start();
            String output = new String(installer.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(installer.waitFor()).as(output).isZero();
        }
    }

    @AfterEach
    void stopRouters() {
        routers.forEach(ChildProcess::close);
    }

    @Test
    void cursorsTransactionsAndChangeStreamsSurviveRestarts(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient direct = cluster.client()) {
            load(cluster, direct);
            routers.add(startRouter(cluster, 0));
            routers.add(startRouter(cluster, 1));
            try (ChildProcess haproxy = startHaproxy(directory);
                    ChildProcess node = startClient("node", "load-balancer/client.cjs", uri);
                    ChildProcess python = startClient(
                            "env", "PYTHONPATH=" + COMPONENTS + "python", "python3", "load-balancer/client.py", uri);
                    MongoClient client = MongoClients.create(uri)) {
                CompletableFuture<Void> java =
                        CompletableFuture.runAsync(() -> runJava(client), Thread.ofVirtual()::start);
                List<LongSupplier> rounds = List.of(() -> rounds(node), () -> rounds(python), () -> {
                    assertThat(java).isNotDone();
                    return javaRounds.get();
                });
                for (int router : List.of(0, 1, 0, 1)) {
                    awaitProgress(rounds);
                    int logged = haproxy.output().length();
                    assertThat(routers.get(router).stop()).isZero();
                    awaitProgress(rounds);
                    Awaiting.await(() -> haproxy.output().indexOf("is DOWN", logged) >= 0);
                    routers.set(router, startRouter(cluster, router));
                    Awaiting.await(() -> haproxy.output().indexOf("is UP", logged) >= 0);
                }
                direct.getDatabase("d").getCollection("stop").insertOne(new Document());
                java.join();
                assertThat(node.await()).as(node::output).isZero();
                assertThat(python.await()).as(python::output).isZero();
            }
        }
    }

    private static void load(ClusterByHand cluster, MongoClient client) {
        cluster.shard("shard0", 1);
        cluster.shard("shard1", 1);
        for (String name : List.of("rows", "java", "node", "python")) {
            new Admin(client).run("{shardCollection: 'd." + name + "', key: {_id: 'hashed'}}");
        }
        client.getDatabase("d")
                .getCollection("rows")
                .insertMany(Stream.generate(Document::new).limit(ROWS).toList());
    }

    private ChildProcess startRouter(ClusterByHand cluster, int number) {
        return ChildProcess.start(
                line -> line.contains("Waiting for connections"),
                "mongos",
                "--configdb=config/" + cluster.configServer(),
                "--port=" + (port + 3 + number),
                "--setParameter",
                "loadBalancerPort=" + (port + 1 + number));
    }

    private ChildProcess startHaproxy(Path directory) throws IOException {
        String settings = Files.readString(Path.of("../../docs/operations/load-balancer.md"))
                .replaceAll("(?s).*```haproxy(.*?) *```.*", "$1")
                .replace("balancer:27017", "127.0.0.1:" + port)
                .replace("router1:27016", "127.0.0.1:" + (port + 1))
                .replace("router2:27016", "127.0.0.1:" + (port + 2) + " no-send-proxy-v2 send-proxy");
        Path file = Files.writeString(directory.resolve("haproxy.cfg"), settings + "option log-health-checks\n");
        return ChildProcess.startCommand(
                List.of(COMPONENTS + "haproxy/usr/sbin/haproxy", "-db", "-n", "200", "-f", file.toString()),
                line -> line.contains("succeeded"));
    }

    private static ChildProcess startClient(String... command) {
        return ChildProcess.startCommand(List.of(command), "round"::equals);
    }

    private static long rounds(ChildProcess client) {
        assertThat(ProcessHandle.of(client.pid()))
                .as(() -> client.output().replace("round\n", ""))
                .isPresent();
        return client.output().lines().filter("round"::equals).count();
    }

    private static void awaitProgress(List<LongSupplier> clients) {
        for (LongSupplier rounds : clients) {
            long before = rounds.getAsLong();
            Awaiting.await(() -> rounds.getAsLong() > before + 2);
        }
    }

    private void runJava(MongoClient client) {
        MongoDatabase database = client.getDatabase("d");
        MongoCollection<Document> own = database.getCollection("java");
        try (var events =
                own.watch().map(event -> event.getFullDocument().getLong("_id")).cursor()) {
            while (database.getCollection("stop").find().first() == null) {
                long id = 2 * javaRounds.get();
                try (ClientSession session = client.startSession()) {
                    session.withTransaction(() -> {
                        own.insertOne(session, new Document("_id", id));
                        return own.insertOne(session, new Document("_id", id + 1));
                    });
                }
                assertThat(List.of(events.next(), events.next())).containsExactlyInAnyOrder(id, id + 1);
                assertThat(database.getCollection("rows").find().batchSize(5).into(new ArrayList<Document>()))
                        .hasSize(ROWS);
                javaRounds.incrementAndGet();
            }
        }
    }
}
