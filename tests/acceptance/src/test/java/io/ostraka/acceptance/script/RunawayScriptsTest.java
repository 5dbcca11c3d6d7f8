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
import java.util.List;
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

            int rounds = 0;
            for (; !scripts.stream().allMatch(CompletableFuture::isDone); rounds++) {
                Document written = new Document("_id", rounds).append("text", "x".repeat(2_000));
                ordinary.insertOne(written);
                assertThat(ordinary.find(new Document("_id", rounds))).containsExactly(written);
            }

            System.out.println(rounds + " inserts and finds ran beside the scripts");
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
