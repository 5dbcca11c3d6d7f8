package io.ostraka.acceptance.script;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Endless scripts leave a member with a 512 MB heap working. {@code ShardedScriptsTest} has a single one in the default suite. */
@Tag("long")
class RunawayScriptsTest {
    private static final int SCRIPTS = 50;
    private static final List<String> RUNAWAYS = List.of(
            "while (true) {}",
            "/(a+)+$/.test('a'.repeat(60) + 'b')",
            "Array.prototype.indexOf.call({length: 2 ** 53 - 1}, 1)",
            "(function f() { return f() + 1; })()",
            "var a = []; while (true) a.push(new ArrayBuffer(1 << 20))",
            "var a = 'x'; while (true) a = [a, a].join('')",
            "var kept = new ArrayBuffer(40 << 20); while (true) {}");

    @TempDir
    Path folder;

    private final int port = ChildProcess.freePorts(1);

    private ChildProcess start() {
        return ChildProcess.startInHeap(
                512,
                line -> line.contains("Waiting for connections"),
                "mongod",
                "--replSet",
                "rs",
                "--dbpath",
                folder.toString(),
                "--port",
                Integer.toString(port));
    }

    private MongoClient connect() {
        MongoClient client = MongoClients.create(
                "mongodb://127.0.0.1:" + port + "/?directConnection=true&retryReads=false&socketTimeoutMS=45000");
        client.getDatabase("admin").runCommand(new Document("replSetInitiate", new Document()));
        awaitPrimary(client);
        client.getDatabase("d").getCollection("c").insertOne(new Document("_id", -1));
        return client;
    }

    private static void awaitPrimary(MongoClient client) {
        await(() ->
                client.getDatabase("admin").runCommand(new Document("hello", 1)).getBoolean("isWritablePrimary"));
    }

    private static CompletableFuture<String> failure(MongoDatabase database, Document command) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return database.runCommand(command).toJson();
                    } catch (MongoCommandException e) {
                        return e.getErrorCodeName();
                    } catch (MongoExecutionTimeoutException _) {
                        return "MaxTimeMSExpired";
                    }
                },
                Thread::startVirtualThread);
    }

    private static int running(MongoClient client, String command) {
        return client.getDatabase("admin")
                .runCommand(new Document("currentOp", 1).append("command." + command, "c"))
                .getList("inprog", Document.class)
                .size();
    }

    private static void time(Map<String, LongSummaryStatistics> millis, String name, Runnable request) {
        long start = System.nanoTime();
        request.run();
        millis.computeIfAbsent(name, _ -> new LongSummaryStatistics()).accept((System.nanoTime() - start) / 1_000_000);
    }

    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void readsAndWritesContinueBesideFiftyRunaways() {
        try (ChildProcess member = start();
                MongoClient client = connect()) {
            MongoDatabase database = client.getDatabase("d");
            MongoCollection<Document> ordinary = database.getCollection("ordinary");
            List<CompletableFuture<String>> scripts = IntStream.range(0, SCRIPTS)
                    .mapToObj(i -> failure(
                            database,
                            new Document("find", "c")
                                    .append("filter", new Document("$where", RUNAWAYS.get(i % RUNAWAYS.size())))
                                    .append("maxTimeMS", 15_000)))
                    .toList();

            Map<String, LongSummaryStatistics> millis = new LinkedHashMap<>();
            int rounds = 0;
            for (; !scripts.stream().allMatch(CompletableFuture::isDone); rounds++) {
                Document id = new Document("_id", rounds);
                Document written = new Document(id).append("text", "x".repeat(2_000));
                time(millis, "insert", () -> ordinary.insertOne(written));
                time(millis, "find", () -> assertThat(ordinary.find(id)).containsExactly(written));
                time(millis, "update", () -> ordinary.updateOne(id, Document.parse("{$inc: {n: 1}}")));
                List<Document> pipeline =
                        List.of(new Document("$match", id), Document.parse("{$group: {_id: null, n: {$sum: '$n'}}}"));
                time(
                        millis,
                        "aggregate",
                        () -> assertThat(ordinary.aggregate(pipeline))
                                .containsExactly(Document.parse("{_id: null, n: 1}")));
            }

            millis.forEach((name, times) -> System.out.printf(
                    Locale.ROOT,
                    "Beside the scripts: %d of %s, mean %.1f ms, slowest %d ms%n",
                    times.getCount(),
                    name,
                    times.getAverage(),
                    times.getMax()));
            assertThat(rounds).isGreaterThan(10);
            assertThat(scripts)
                    .map(CompletableFuture::join)
                    .contains("MaxTimeMSExpired", "JSInterpreterFailure")
                    .isSubsetOf("MaxTimeMSExpired", "JSInterpreterFailure", "ExceededMemoryLimit");
            assertThat(database.getCollection("c").find(new Document("$where", "this._id < 0")))
                    .hasSize(1);
            assertThat(member.output()).doesNotContain("OutOfMemoryError", "StackOverflowError");
        }
    }

    /** The limit of a call would end the script after 60 seconds, so each wait here is shorter. */
    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aScriptThatHoldsALockDelaysNeitherAnElectionNorAShutdown() {
        try (ChildProcess member = start();
                MongoClient client = connect()) {
            Document update = Document.parse("{update: 'c', updates: [{q: {_id: -1}, u: [{$set: {a: {$function:"
                    + " {body: 'while (true) {}', args: [], lang: 'js'}}}}]}]}");
            MongoDatabase database = client.getDatabase("d");
            var _ = failure(database, update);
            await(() -> running(client, "update") == 1);

            client.getDatabase("admin").runCommand(Document.parse("{replSetStepDown: 1, force: true}"));
            awaitPrimary(client);
            database.runCommand(
                    Document.parse("{update: 'c', updates: [{q: {_id: -1}, u: {a: 1}}], maxTimeMS: 20000}"));
            assertThat(database.getCollection("c").find().first()).containsEntry("a", 1);

            int before = running(client, "update");
            var _ = failure(database, update);
            await(() -> running(client, "update") > before);
            CompletableFuture<Integer> stopped = CompletableFuture.supplyAsync(member::stop);
            await(Duration.ofSeconds(30), stopped::isDone);
            assertThat(stopped.join()).isZero();
        }
    }
}
