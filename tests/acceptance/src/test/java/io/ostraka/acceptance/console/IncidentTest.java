package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.command.diagnosis.ShellText;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stages incidents, and runs the printed commands in mongosh. */
class IncidentTest {
    private static final Document ONE = new Document("_id", 1);
    private static final Document INCREMENT = Document.parse("{$inc: {n: 1}}");
    private static ConsoleCluster console;
    private static String uri;

    @BeforeAll
    static void start() throws IOException {
        console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2).withAuthentication("secret"));
        uri = console.cluster.connectionString(0);
        console.admin.run("{createUser: 'clerk', pwd: 'secret', roles: ['readWriteAnyDatabase', 'backup']}");
    }

    @BeforeEach
    void requireMongosh() {
        Clients.assumePresent();
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static MongoCollection<Document> fill(String name, int count) {
        MongoCollection<Document> collection = console.client.getDatabase("d").getCollection(name);
        collection.insertMany(IntStream.range(0, count)
                .mapToObj(i -> new Document("_id", i).append("n", i).append("k", i % 10))
                .toList());
        return collection;
    }

    private static List<Document> problems(String code) {
        return console.overview("problems").stream()
                .filter(problem -> code.equals(problem.get("code")))
                .toList();
    }

    private static List<Document> awaitProblems(String code, int count) {
        List<List<Document>> seen = new ArrayList<>();
        await(() -> seen.add(problems(code)) && seen.getLast().size() == count);
        return seen.getLast();
    }

    private static void follow(String command) {
        Clients.Ran ran = Clients.mongoshFile(uri, command);
        assertThat(ran.exitCode()).as(ran.output()).isZero();
    }

    private static List<Document> currentOp(MongoClient client, boolean local, String filter) {
        return client.getDatabase("admin")
                .aggregate(List.of(
                        new Document("$currentOp", new Document("localOps", local)),
                        Document.parse("{$match: " + filter + "}")))
                .into(new ArrayList<>());
    }

    @Test
    @Tag("long")
    void forgottenTransactionsAreNamedAndEnded() throws Exception {
        MongoCollection<Document> accounts = fill("accounts", 10);
        MongoCollection<Document> orders = fill("orders", 10);
        MongoCollection<Document> stock = fill("stock", 10);
        fill("other", 10);
        try (Incidents incidents = new Incidents(uri)) {
            List<ClientSession> sessions = Stream.of("accounts", "orders", "stock")
                    .map(incidents::forgetTransaction)
                    .toList();
            Future<?> write = incidents.start(() -> accounts.updateOne(ONE, INCREMENT));
            Future<?> index = incidents.start(() -> orders.createIndex(new Document("n", 1)));
            Future<?> retried = incidents.start(() -> {
                try (ClientSession session = console.client.startSession()) {
                    return session.withTransaction(() -> stock.updateOne(session, ONE, INCREMENT));
                }
            });
            ClientSession harmless = incidents.forgetTransaction("other");

            List<Document> problems = awaitProblems("blockedWrites", 3);

            assertThat(problems)
                    .extracting(problem -> problem.getString("detail"))
                    .allSatisfy(detail -> assertThat(detail)
                            .contains(ShellText.quote(Incidents.APPLICATION), "root@admin", "127.0.0.1:"))
                    .satisfiesExactly(
                            detail -> assertThat(detail).contains("1 update on \"d.accounts\""),
                            detail -> assertThat(detail).contains("1 createIndexes on \"d.orders\""),
                            detail -> assertThat(detail).contains("have conflicted"));
            Document waiter = currentOp(console.client, false, "{op: 'update', ns: 'd.accounts'}")
                    .getFirst();
            assertThat(waiter.get("command", Document.class))
                    .containsEntry("q", ONE)
                    .containsEntry("u", INCREMENT);
            Document holder = waiter.get("blockedBy", Document.class);
            assertThat(holder).containsEntry("appName", Incidents.APPLICATION);
            assertThat(currentOp(
                            console.client,
                            false,
                            "{type: 'idleSession', 'transaction.timeOpenMicros': {$gte: 5000000}}"))
                    .extracting(row -> row.get("lsid"))
                    .contains(holder.get("lsid"));
            assertThat(currentOp(console.client, true, "{op: 'update', ns: 'd.accounts'}")
                            .getFirst())
                    .containsEntry("waitingFor", Document.parse("{type: 'shard', resource: 'shard0'}"));

            follow(problems.stream()
                    .map(problem -> problem.getString("command") + ";\n")
                    .collect(Collectors.joining()));

            for (Future<?> blocked : List.of(write, index, retried)) {
                assertThat(blocked.get(20, TimeUnit.SECONDS)).isNotNull();
            }
            harmless.commitTransaction();
            ClientSession reused = sessions.getFirst();
            reused.abortTransaction();
            reused.startTransaction();
            incidents.database(0).getCollection("other").updateOne(reused, ONE, INCREMENT);
            follow(problems.getFirst().getString("command"));
            reused.commitTransaction();
            assertThat(accounts.find(ONE).first())
                    .doesNotContainKey("forgotten")
                    .containsEntry("n", 2);
            assertThat(problems("blockedWrites")).isEmpty();
        }
    }

    @Test
    void aLockedShardIsNamedOnlyToUsersWhoMayListOperations() throws Exception {
        fill("locked", 2);
        String shard = console.cluster.shardConnectionString(0);
        try (MongoClient root = MongoClients.create(shard)) {
            new Admin(root).run("{createUser: 'clerk', pwd: 'secret', roles: ['readWriteAnyDatabase', 'backup']}");
        }
        try (Incidents incidents = new Incidents(uri);
                MongoClient clerk = MongoClients.create(shard.replace("root:", "clerk:"))) {
            console.admin.run("{fsync: 1, lock: true}");
            Future<?> write = incidents.start(
                    () -> clerk.getDatabase("d").getCollection("locked").updateOne(ONE, INCREMENT));
            List<Document> problems = new ArrayList<>();
            await(() -> problems.addAll(problems("blockedWrites").stream()
                            .filter(problem -> problem.getString("title").startsWith("fsyncLock"))
                            .toList())
                    && new Admin(clerk)
                            .run("{serverStatus: 1}")
                            .get("health", Document.class)
                            .get("problems", Document.class)
                            .containsKey("blockedWrites"));

            assertThat(new Admin(clerk).run("{serverStatus: 1}").get("health", Document.class))
                    .doesNotContainKey("causes");
            assertThat(currentOp(clerk, false, "{op: 'update'}").getFirst())
                    .containsEntry("waitingForLock", true)
                    .doesNotContainKey("blockedBy");
            follow(problems.getFirst().getString("command"));
            assertThat(write.get(20, TimeUnit.SECONDS)).isNotNull();
        }
    }

    @Test
    @Tag("long")
    void scansAreRejectedOnlyForTheApplicationThatOverloads() throws Exception {
        MongoCollection<Document> events = fill("events", 500);
        try (Incidents incidents = new Incidents(uri)) {
            MongoCollection<Document> tenant =
                    incidents.connect(Incidents.APPLICATION).getCollection("events");
            Function<MongoCollection<Document>, Document> scan = collection ->
                    collection.find(Incidents.costlyFilter()).skip(1).first();
            List<Future<Boolean>> scanners = incidents.repeat(
                    4 * Runtime.getRuntime().availableProcessors() + 4,
                    () -> assertThat(scan.apply(tenant)).isNull());

            Document problem = awaitProblems("overload", 1).getFirst();

            assertThat(problem.getString("title")).contains(ShellText.quote(Incidents.APPLICATION));
            assertThat(problem.getString("detail")).contains("d.events", "COLLSCAN");
            assertThat(problem.getString("command"))
                    .contains(problem.getList("queryShapeHashes", String.class).getFirst());
            follow(problem.getString("command"));
            for (Future<Boolean> scanner : scanners) {
                assertThat(scanner.get(20, TimeUnit.SECONDS)).isTrue();
            }
            assertThat(scan.apply(events)).isNull();
            assertThat(tenant.find(ONE).first()).isNotNull();
            follow(problem.getString("revert"));
            assertThat(scan.apply(tenant)).isNull();
            awaitProblems("overload", 0);
        }
    }

    @Test
    @Tag("long")
    void aMissingIndexAndThenAHiddenOneAreNamed() {
        MongoCollection<Document> items = fill("items\"", 5_000);
        Runnable query = () -> items.find(Document.parse("{n: {$gt: 10}, k: 3}"))
                .sort(new Document("2", -1))
                .limit(5)
                .first();
        try (Incidents incidents = new Incidents(uri)) {
            incidents.repeat(1, query);

            Document missing = awaitProblems("missingIndex", 1).getFirst();

            assertThat(items.listIndexes()).hasSize(1);
            follow(missing.getString("command"));
            assertThat(items.listIndexes()
                            .into(new ArrayList<>())
                            .getLast()
                            .get("key", Document.class)
                            .keySet())
                    .containsExactly("k", "2", "n");
            assertThat(problems("missingIndex")).isEmpty();

            console.client
                    .getDatabase("d")
                    .runCommand(new Document("collMod", "items\"")
                            .append("index", Document.parse("{name: 'k_1_2_-1_n_1', hidden: true}")));
            await(() -> problems("missingIndex").stream()
                    .anyMatch(problem -> problem.getString("command").contains("unhideIndex(\"k_1_2_-1_n_1\")")));
        }
    }
}
