package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes the database or the shards of a DDL operation that cannot deliver one of its steps. */
@Tag("long")
class RemovalDuringDdlTest {
    private static final String SHARD = "shardCollection: 'd.c', key: {_id: 'hashed'}";
    private static final String MOVE_PRIMARY = "movePrimary: 'd', to: 'shard1'";

    private final LossyNetwork network = new LossyNetwork(Clock.SYSTEM, 1, 0, 0);
    private LossyCluster cluster;
    private MongoClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new LossyCluster(directory, network);
        client = MongoClients.create(cluster.uri() + "/?uuidRepresentation=standard");
        run("balancerStop: 1");
        cluster.shards().forEach(shard -> run("addShard: '" + shard + "'"));
        run("enableSharding: 'd', primaryShard: 'shard0'");
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void dropDatabaseWaitsForMovePrimary() {
        stall(MOVE_PRIMARY, "_shardsvrLeaveDatabase");
        assertThat(codeOf("dropDatabase: 1, maxTimeMS: 500")).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED.number());
        finish();
        run("dropDatabase: 1");
        assertThat(new Admin(client).config("databases").countDocuments()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {MOVE_PRIMARY, SHARD})
    void removeShardWaitsForAnOperationThatPlacesDataOnIt(String command) {
        stall(command, command.equals(SHARD) ? "_shardsvrCreateCollection" : "_shardsvrLeaveDatabase");
        assertThat(removeShard()).isEqualTo("started");
        assertThat(removeShard()).isEqualTo("ongoing");
        finish();
        run("count: 'c'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop: 'c'", "dropDatabase: 1", "renameCollection: 'd.c', to: 'd.b'"})
    void dropsAndRenamesSkipARemovedShard(String command) {
        run("shardCollection: 'd.c', key: {_id: 1}");
        stall(
                command,
                command.startsWith("rename")
                        ? "_shardsvrRenameCollection"
                        : command.startsWith("drop:") ? "_shardsvrDropCollection" : "_shardsvrDropDatabase");
        Awaiting.await(() -> removeShard().equals("completed"));
        finish();
        assertThat(client.getDatabase("d").listCollectionNames()).doesNotContain("c");
    }

    @Test
    void aMigrationToANewShardWaitsForARename() {
        Awaiting.await(() -> removeShard().equals("completed"));
        run("shardCollection: 'd.c', key: {_id: 1}");
        insertInto("d");
        stall("renameCollection: 'd.c', to: 'd.b'", "_shardsvrReserveName");
        run("addShard: '" + cluster.shards().getLast() + "'");
        assertThat(codeOf("moveChunk: 'd.c', find: {_id: 1}, to: 'shard1', maxTimeMS: 500"))
                .isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED.number());
        finish();
        assertThat(count("d", "b")).isOne();
    }

    @Test
    void aRenameKeepsItsDocumentsIfTheTargetDatabaseMoves() {
        CompletableFuture<Integer> rename = stallRenameIntoD();
        run(MOVE_PRIMARY);
        finish();
        assertThat(rename.join()).isZero();
        assertThat(count("d", "c")).isOne();
    }

    @Test
    void aRenameKeepsItsSourceIfTheTargetDatabaseIsDropped() {
        CompletableFuture<Integer> rename = stallRenameIntoD();
        run("dropDatabase: 1");
        finish();
        assertThat(rename.join()).isEqualTo(ErrorCode.NAMESPACE_NOT_FOUND.number());
        assertThat(count("source", "c")).isOne();
    }

    @Test
    void aRenameKeepsATargetThatWasCreatedOnANewPrimaryShard() {
        run("shardCollection: 'd.b', key: {_id: 1}");
        stall("renameCollection: 'd.b', to: 'd.c'", "_shardsvrReserveName");
        run(MOVE_PRIMARY);
        insertInto("d");
        finish();
        assertThat(count("d", "c")).isOne();
    }

    @Test
    void movePrimaryWaitsForACommittedRename() {
        insertInto("d");
        run("moveCollection: 'd.c', toShard: 'shard1'");
        stall("renameCollection: 'd.c', to: 'd.b'", "_shardsvrRenameCollection");
        assertThat(codeOf(MOVE_PRIMARY + ", maxTimeMS: 1000")).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED.number());
        finish();
        assertThat(count("d", "b")).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {MOVE_PRIMARY, "dropDatabase: 1", "moveCollection: 'd.c', toShard: 'shard1'"})
    void anUnshardedRenameKeepsItsSourceIfItsTargetLeavesTheShard(String command) {
        run("enableSharding: 'source', primaryShard: 'shard0'");
        insertInto("source");
        client.getDatabase("d").createCollection("c");
        Delayed rename = delay("renameCollection: 'source.c', to: 'd.c', dropTarget: true", "renameCollection");
        run(command);
        int code = rename.finish();
        assertThat(count(code == 0 ? "d" : "source", "c")).isOne();
    }

    @Test
    void removeShardWaitsForAReshardingThatHasNotReachedIt() {
        insertInto("d");
        stall("moveCollection: 'd.c', toShard: 'shard1'", "_shardsvrReshardDonate");
        assertThat(removeShard()).isEqualTo("started");
        Delayed removal = delay("removeShard: 'shard1'", "_shardsvrDropLeft");
        finish();
        assertThat(removal.finish()).isZero();
        assertThat(new Admin(client).config("shards").countDocuments()).isEqualTo(2);
        assertThat(count("d", "c")).isOne();
    }

    @Test
    void aRenameWaitsForTheEndOfAMigration() {
        run("shardCollection: 'd.c', key: {_id: 1}");
        insertInto("d");
        Delayed migration = delay("moveChunk: 'd.c', find: {_id: 1}, to: 'shard1'", "_shardsvrReceived");
        CompletableFuture<Integer> rename = CompletableFuture.supplyAsync(
                () -> codeOf("renameCollection: 'd.c', to: 'd.b'"), Thread::startVirtualThread);
        Awaiting.await(() -> !new Admin(client)
                .run("{currentOp: 1, waitingForLock: true}")
                .getList("inprog", Document.class)
                .isEmpty());
        var _ = migration.finish();
        assertThat(rename.join()).isZero();
        assertThat(count("d", "b")).isOne();
        assertThat(client.getDatabase("d").getCollection("b").estimatedDocumentCount())
                .isOne();
    }

    @Test
    void movePrimaryWaitsForAnUncommittedRename() {
        insertInto("d");
        run("moveCollection: 'd.c', toShard: 'shard1'");
        stall("renameCollection: 'd.c', to: 'd.b'", "_shardsvrReserveName");
        var _ = codeOf(MOVE_PRIMARY + ", maxTimeMS: 1000");
        finish();
        run("count: 'c', maxTimeMS: 10000");
        assertThat(count("d", "b")).isOne();
    }

    @Test
    void movePrimaryDoesNotUndoTheDropOfAView() {
        client.getDatabase("d").createView("v", "c", List.of());
        // After closing the database, the move lists its views and then its collections.
        Delayed move = delay(MOVE_PRIMARY, "_shardsvrLeaveDatabase", "_shardsvrUntracked", "_shardsvrUntracked");
        boolean dropped = codeOf("drop: 'v', maxTimeMS: 1000") == 0;
        assertThat(move.finish()).isZero();
        assertThat(client.getDatabase("d").listCollectionNames())
                .filteredOn("v"::equals)
                .hasSize(dropped ? 0 : 1);
    }

    @Test
    void aLateDropWithAUuidKeepsARecreatedCollection() {
        insertInto("d");
        UUID uuid = client.getDatabase("d")
                .listCollections(BsonDocument.class)
                .first()
                .getDocument("info")
                .getBinary("uuid")
                .asUuid();
        String drop = "drop: 'c', collectionUUID: {$uuid: '" + uuid + "'}";
        Delayed late = delay(drop, "drop");
        run(drop);
        insertInto("d");
        assertThat(late.finish()).isEqualTo(ErrorCode.COLLECTION_UUID_MISMATCH.number());
        assertThat(count("d", "c")).isOne();
    }

    /** A command whose internal request is held until {@code resume} completes. */
    private record Delayed(CompletableFuture<Boolean> resume, CompletableFuture<Integer> code) {
        int finish() {
            resume.complete(true);
            Awaiting.await(code::isDone);
            return code.join();
        }
    }

    /** Starts a command, and returns once it has reached the last of the steps or ended. */
    private Delayed delay(String command, String... steps) {
        Queue<String> ahead = new ConcurrentLinkedQueue<>(List.of(steps));
        CompletableFuture<Boolean> resume =
                new CompletableFuture<Boolean>().completeOnTimeout(true, 1, TimeUnit.MINUTES);
        network.observe(frame -> {
            String name = DelayedDdlRequestTest.body(frame).getFirstKey();
            if (name.equals(ahead.peek()) && ahead.remove(name) && ahead.isEmpty()) {
                var _ = resume.join();
            }
        });
        CompletableFuture<Integer> code =
                CompletableFuture.supplyAsync(() -> codeOf(command), Thread::startVirtualThread);
        Awaiting.await(() -> ahead.isEmpty() || code.isDone());
        return new Delayed(resume, code);
    }

    private CompletableFuture<Integer> stallRenameIntoD() {
        run("shardCollection: 'd.c', key: {_id: 1}");
        run("enableSharding: 'source', primaryShard: 'shard0'");
        insertInto("source");
        AtomicBoolean reached = dropRequests("_shardsvrPrepareCollection");
        CompletableFuture<Integer> rename = CompletableFuture.supplyAsync(
                () -> codeOf("renameCollection: 'source.c', to: 'd.c', dropTarget: true"), Thread::startVirtualThread);
        Awaiting.await(reached::get);
        return rename;
    }

    private void insertInto(String database) {
        client.getDatabase(database).getCollection("c").insertOne(new Document("_id", 1));
    }

    private long count(String database, String collection) {
        return client.getDatabase(database).getCollection(collection).countDocuments();
    }

    private void stall(String command, String step) {
        AtomicBoolean reached = dropRequests(step);
        Awaiting.await(() -> codeOf(command + ", maxTimeMS: 300") != 0 && reached.get());
    }

    private AtomicBoolean dropRequests(String step) {
        AtomicBoolean reached = new AtomicBoolean();
        network.drop(frame -> {
            boolean matches = new String(frame, StandardCharsets.ISO_8859_1).contains(step);
            reached.compareAndSet(false, matches);
            return matches;
        });
        return reached;
    }

    private void finish() {
        network.drop(_ -> false);
        Awaiting.await(() -> new Admin(client).config("coordinators").countDocuments() == 0);
    }

    private String removeShard() {
        return client.getDatabase("admin")
                .runCommand(new Document("removeShard", "shard1"))
                .getString("state");
    }

    private void run(String command) {
        assertThat(codeOf(command)).as(command).isZero();
    }

    private int codeOf(String command) {
        return code(client, command.matches("(drop|count).*") ? "d" : "admin", "{" + command + "}");
    }
}
