package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static io.ostraka.acceptance.console.ConsoleCluster.list;
import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One user causes a problem while another works. Each test runs the offered command in mongosh, and sees that it ends the problem and
 * spares the other user. With access control they share an application name; without it, only that name tells them apart.
 */
@ParameterizedClass(name = "access control: {0}")
@ValueSource(booleans = {false, true})
@Tag("long")
class RemedyTest {
    private static final Document INCREMENT = Document.parse("{$inc: {n: 1}}");
    private static final int CROWD = 4 * Runtime.getRuntime().availableProcessors() + 4;
    private static final AtomicInteger COLLECTIONS = new AtomicInteger();
    private static ConsoleCluster console;

    @Parameter
    boolean accessControl;

    private final String name = "c" + COLLECTIONS.incrementAndGet();
    private Incidents threads;
    private MongoClient guiltyClient;
    private MongoClient innocentClient;
    private MongoCollection<Document> guilty;
    private MongoCollection<Document> innocent;

    @BeforeParameterizedClassInvocation
    static void start(boolean accessControl) throws IOException {
        console = ConsoleCluster.withUsers(ClusterSettings.DEFAULT.withShards(2), accessControl);
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        console.close();
    }

    @BeforeEach
    void connect() {
        threads = new Incidents(console.cluster.connectionString(0));
        guiltyClient = console.connectAs("guilty");
        innocentClient = console.connectAs("innocent");
        guilty = guiltyClient.getDatabase("d").getCollection(name);
        innocent = innocentClient.getDatabase("d").getCollection(name);
        Clients.assumePresent();
        innocent.insertMany(IntStream.range(0, 2_000)
                .mapToObj(i -> id(i).append("n", i).append("k", i))
                .toList());
    }

    @AfterEach
    void disconnect() {
        guiltyClient.close();
        innocentClient.close();
        threads.close();
    }

    private static Document id(int id) {
        return new Document("_id", id);
    }

    private static void run(String command) {
        run(console.cluster.connectionString(0), command);
    }

    private static void run(String uri, String command) {
        Clients.Ran ran = Clients.mongoshFile(uri, command);
        assertThat(ran.exitCode()).as(ran.output()).isZero();
    }

    private static List<Document> problems(String code) {
        return console.overview("problems").stream()
                .filter(problem -> code.equals(problem.get("code")))
                .toList();
    }

    private static Document awaitOne(Supplier<List<Document>> rows) {
        List<Document> found = new ArrayList<>();
        await(() -> found.addAll(rows.get()));
        assertThat(found).hasSize(1);
        return found.getFirst();
    }

    private static Document awaitOperation(String user, Predicate<Document> wanted) {
        return awaitOne(() -> list(console.admin.run("{clusterOperations: 1}"), "operations").stream()
                .filter(row -> (row.get("users") + row.getString("appName")).contains(user) && wanted.test(row))
                .toList());
    }

    private static void awaitEnd(String code) {
        await(() -> problems(code).isEmpty());
    }

    private static ClientSession begin(MongoClient client, MongoCollection<Document> collection, int id) {
        ClientSession session = client.startSession();
        session.startTransaction();
        collection.updateOne(session, id(id), INCREMENT);
        return session;
    }

    /** Returns a filter that computes for long on each document, and has a constant in an expression. */
    private static Document costly(int constant) {
        return Document.parse("{$expr: {$lt: [{$sum: {$range: ['$n', {$add: ['$n', 1000]}]}}, " + -constant + "]}}");
    }

    private static void assertRejected(List<Future<Boolean>> clients) throws Exception {
        for (Future<Boolean> client : clients) {
            assertThat(client.get(20, TimeUnit.SECONDS)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"clusterOperations", "clusterOverview"})
    void aForgottenTransactionIsAborted(String source) throws Exception {
        try (ClientSession harmless = begin(innocentClient, innocent, 2);
                ClientSession forgotten = begin(guiltyClient, guilty, 1)) {
            Future<?> blocked = threads.start(() -> innocent.updateOne(id(1), INCREMENT));

            run(
                    source.equals("clusterOverview")
                            ? awaitOne(() -> problems("blockedWrites")).getString("command")
                            : awaitOperation(
                                            "guilty",
                                            row -> row.get("name").equals("transaction") && row.get("shard") != null)
                                    .getString("killCommand"));

            assertThat(blocked.get(20, TimeUnit.SECONDS)).isNotNull();
            assertThatThrownBy(forgotten::commitTransaction).hasMessageContaining("NoSuchTransaction");
            harmless.commitTransaction();
            awaitEnd("blockedWrites");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRunningOperationIsKilledOnTheRouterOrTheShard(boolean onShard) throws Exception {
        try (ClientSession holder = begin(innocentClient, innocent, 1)) {
            Future<?> waiting = threads.start(() -> innocent.updateOne(id(1), INCREMENT));
            Future<?> endless = threads.start(
                    () -> guilty.find(new Document("$where", "sleep(1000)")).first());

            run(awaitOperation("guilty", row -> row.get("name").equals("find") && (row.get("shard") != null) == onShard)
                    .getString("killCommand"));

            assertThatThrownBy(() -> endless.get(20, TimeUnit.SECONDS)).hasMessageContaining("Interrupted");
            holder.commitTransaction();
            assertThat(waiting.get(20, TimeUnit.SECONDS)).isNotNull();
        }
    }

    @Test
    void aWriteThatHoldsADocumentIsKilled() throws Exception {
        Document endlessChange =
                Document.parse("{$set: {n: {$function: {body: 'function() { sleep(50000) }', args: [], lang: 'js'}}}}");
        Future<?> endless = threads.start(() -> guilty.updateOne(id(1), List.of(endlessChange)));
        awaitOperation("guilty", row -> row.containsKey("planSummary"));
        try (Bystander writer = new Bystander(() -> innocent.updateOne(id(1), INCREMENT))) {
            run(awaitOne(() -> problems("blockedWrites")).getString("command"));

            assertThatThrownBy(() -> endless.get(20, TimeUnit.SECONDS)).hasMessageContaining("nterrupted");
            writer.awaitProgress();
            awaitEnd("blockedWrites");
        }
    }

    @Test
    void aLockedClusterIsUnlocked() {
        console.admin.run("{fsync: 1, lock: true}");
        try (Bystander writer = new Bystander(() -> innocent.updateOne(id(1), INCREMENT))) {
            run(awaitOne(() -> problems("blockedWrites")).getString("command"));

            writer.awaitProgress();
            awaitEnd("blockedWrites");
        }
    }

    @Test
    void anOverloadIsRejectedForAllItsConstantsAndOnlyItsUser() throws Exception {
        AtomicInteger constants = new AtomicInteger();
        try (Bystander reader = new Bystander(() -> innocent.find(costly(1)).first())) {
            List<Future<Boolean>> crowd = threads.repeat(
                    CROWD,
                    () -> guilty.find(costly(constants.incrementAndGet())).first());
            Document problem = awaitOne(() -> problems("overload"));
            assertThat(problem.getString("title")).contains("guilty");

            run(problem.getString("command"));

            assertRejected(crowd);
            reader.awaitProgress();
            awaitEnd("overload");
            run(problem.getString("revert"));
            assertThat(guilty.find(costly(1)).first()).isNull();
        }
    }

    @Test
    void anOverloadOfOneTenantIsRejectedOnlyForThatTenant() throws Exception {
        console.admin.run("{configureTenants: 'd', field: 'tenant'}");
        innocent.updateMany(
                new Document(),
                List.of(Document.parse("{$set: {tenant: {$cond: [{$lt: ['$n', 50]}, 'small', 'large']}}}")));
        try (Bystander reader = new Bystander(
                () -> guilty.find(costly(1).append("tenant", "small")).first())) {
            List<Future<Boolean>> crowd = threads.repeat(
                    CROWD,
                    () -> guilty.find(costly(1).append("tenant", "large")).first());
            Document problem = awaitOne(() -> problems("overload"));
            assertThat(problem.getString("title")).contains("tenant \"large\"");

            run(problem.getString("command"));

            assertRejected(crowd);
            reader.awaitProgress();
            awaitEnd("overload");
            run(problem.getString("revert"));
            assertThat(guilty.find(costly(1).append("tenant", "large")).first()).isNull();
        } finally {
            console.admin.run("{configureTenants: 'd', enabled: false}");
        }
    }

    @Test
    void anotherGroupingOfTheSameUserIsSpared() throws Exception {
        Document match = new Document("$match", costly(1));
        try (Bystander report =
                new Bystander(() -> guilty.aggregate(List.of(match, Document.parse("{$group: {_id: '$k'}}")))
                        .first())) {
            List<Future<Boolean>> crowd = threads.repeat(
                    CROWD,
                    () -> guilty.aggregate(List.of(match, Document.parse("{$group: {_id: '$n'}}")))
                            .first());

            run(awaitOne(() -> problems("overload")).getString("command"));

            assertRejected(crowd);
            report.awaitProgress();
            awaitEnd("overload");
        }
    }

    @Test
    void scanningUpdatesAreKilledAndOtherUpdatesAreSpared() {
        Document endless = Document.parse("{$expr: {$lt: [{$sum: {$range: ['$n', 20000]}}, 0]}}");
        Document other = Document.parse("{_id: {$gte: 0}}").append("$and", List.of(costly(1)));
        try (Bystander sameUser = new Bystander(() -> guilty.updateMany(other, INCREMENT));
                Bystander otherUser = new Bystander(() -> innocent.updateMany(costly(1), INCREMENT))) {
            List<Future<?>> crowd = Stream.<Future<?>>generate(
                            () -> threads.start(() -> guilty.updateMany(endless, INCREMENT)))
                    .limit(CROWD)
                    .toList();
            Document problem = awaitOne(() -> problems("overload"));
            assertThat(problem.getString("detail")).contains("Their shape is {$expr: ");

            run(problem.getString("command"));

            await(() -> crowd.stream().allMatch(Future::isDone));
            assertThat(crowd)
                    .filteredOn(update -> update.state() == Future.State.FAILED)
                    .isNotEmpty()
                    .allSatisfy(update -> assertThat(update.exceptionNow()).hasMessageContaining("nterrupted"));
            sameUser.awaitProgress();
            otherUser.awaitProgress();
            awaitEnd("overload");
        }
    }

    @Test
    void aMissingIndexIsBuiltAndDropped() {
        try (Bystander writer = new Bystander(() -> innocent.updateOne(id(1), INCREMENT));
                Bystander scanner =
                        new Bystander(() -> guilty.find(new Document("k", -1)).first())) {
            Document problem = awaitOne(() -> problems("missingIndex").stream()
                    .filter(found -> found.getString("title").contains("d." + name + "\""))
                    .toList());

            run(problem.getString("command"));

            assertThat(problems("missingIndex"))
                    .noneMatch(found -> found.get("title").equals(problem.get("title")));
            run(problem.getString("revert"));
            assertThat(guilty.listIndexes()).hasSize(1);
            writer.awaitProgress();
            scanner.awaitProgress();
        }
    }

    @Test
    void aBroadcastEndsWithTheKeyThatTheReportRecommends() {
        String namespace = "d." + name;
        innocent.createIndex(new Document("n", 1));
        console.shard(name, "n");
        console.admin.run(new Document("configureQueryAnalyzer", namespace)
                .append("mode", "full")
                .append("samplesPerSecond", 50));
        Supplier<List<Document>> broadcasts = () -> list(console.admin.run("{broadcastQueries: 1}"), "shapes").stream()
                .filter(shape -> namespace.equals(shape.get("ns"))
                        && shape.get("command").equals("find"))
                .toList();
        AtomicInteger keys = new AtomicInteger();
        try (Bystander reader = new Bystander(() ->
                guilty.find(new Document("k", keys.incrementAndGet() % 2_000)).first())) {
            run(awaitOne(broadcasts).getString("remedyCommand"));
            Document report = awaitOne(() -> Stream.of(console.admin.run(new Document("shardKeyReport", namespace)))
                    .filter(found -> list(found, "candidates")
                            .getFirst()
                            .get("key", Document.class)
                            .containsKey("k"))
                    .toList());

            try (Bystander writer = new Bystander(() -> innocent.insertMany(documents(1, _ -> 5)))) {
                run(String.join("\n", report.getList("commands", String.class)));
                writer.awaitProgress();
            }

            reader.awaitProgress();
            assertThat(broadcasts.get()).isEmpty();
        }
    }
}
