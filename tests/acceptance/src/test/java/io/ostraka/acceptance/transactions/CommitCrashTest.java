package io.ostraka.acceptance.transactions;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Chunks;
import io.ostraka.acceptance.histories.ListAppend;
import io.ostraka.acceptance.histories.StreamPrefix;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.error.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills real processes at each step of two-phase commit, under bank and list-append histories and migrations. */
@Timeout(value = 20, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CommitCrashTest {
    private static final int ROUTER = 4;

    /** The command that a fail point delays, and on which shards. Shard 0 coordinates the marked transaction. */
    private enum Step {
        BEFORE_PREPARE("coordinateCommitTransaction", 0, 0),
        NONE_PREPARED("prepareTransaction", 1, 2),
        ONE_PREPARED("prepareTransaction", 2, 2),
        DECIDED("_shardsvrApplyTransactionDecision", 1, 2),
        ONE_COMMITTED("_shardsvrApplyTransactionDecision", 2, 2);

        final String command;
        final int firstShard;
        final int lastShard;

        Step(String command, int firstShard, int lastShard) {
            this.command = command;
            this.firstShard = firstShard;
            this.lastShard = lastShard;
        }
    }

    @TempDir
    Path directory;

    /** Three shards, the config server and two routers. */
    private final ChildProcess[] processes = new ChildProcess[6];

    private final int firstPort = ChildProcess.freePorts(processes.length);
    private final List<Admin> direct = new ArrayList<>();
    private int round;

    @BeforeEach
    void start() {
        for (int i = 0; i < processes.length; i++) {
            start(i);
            direct.add(new Admin(MongoClients.create("mongodb://" + address(i)
                    + "/?directConnection=true&appName=directShardOperations&heartbeatFrequencyMS=500")));
            if (i < ROUTER) {
                Admin member = direct.get(i);
                member.run(
                        format("{replSetInitiate: {_id: 'shard%d', members: [{_id: 0, host: '%s'}]}}", i, address(i)));
                Awaiting.await(() -> member.run("{hello: 1}").getBoolean("isWritablePrimary"));
            }
        }
        for (int i = 0; i < 3; i++) {
            direct.getLast().run(format("{addShard: 'shard%d/%s'}", i, address(i)));
        }
    }

    private String address(int process) {
        return "127.0.0.1:" + (firstPort + process);
    }

    private void start(int process) {
        Path data = directory.resolve("member" + process);
        data.toFile().mkdirs();
        List<String> arguments = new ArrayList<>(
                process >= ROUTER
                        ? List.of("mongos", "--configdb", "shard3/" + address(3))
                        : List.of(
                                "mongod",
                                process == 3 ? "--configsvr" : "--shardsvr",
                                "--replSet",
                                "shard" + process,
                                "--dbpath",
                                data.toString(),
                                "--setParameter",
                                "orphanCleanupDelaySecs=0",
                                "--setParameter",
                                "minSnapshotHistoryWindowInSeconds=1200",
                                "--setParameter",
                                "transactionLifetimeLimitSeconds=15"));
        arguments.addAll(
                List.of("--port", Integer.toString(firstPort + process), "--setParameter", "enableTestCommands=1"));
        processes[process] =
                ChildProcess.start(line -> line.contains("\"id\": 23016"), arguments.toArray(String[]::new));
    }

    @AfterEach
    void stop() {
        direct.forEach(admin -> admin.client().close());
        Stream.of(processes).filter(Objects::nonNull).forEach(ChildProcess::kill);
    }

    @Test
    @Tag("scaled")
    void aRestartedCoordinatorAbortsOrFinishesItsCommits() {
        ThreeShards data = ThreeShards.create(direct.getLast().client());
        BsonTimestamp start = data.admin("{ping: 1}").get("operationTime", BsonTimestamp.class);
        crash(data, Step.ONE_PREPARED, 0);
        crash(data, Step.DECIDED, 0);
        writeByPredicateDuringCommits(data.database().getName());
        new StreamPrefix(command -> data.database().runCommand(command, BsonDocument.class), "things").check(start, 1);
    }

    @Test
    @Tag("long")
    void aParticipantsErrorAfterTheDecisionNeitherFailsNorRepeatsTheTransaction() {
        ThreeShards data = ThreeShards.create(direct.getLast().client());
        int key = 0;
        for (ErrorCode code :
                List.of(ErrorCode.LOCK_TIMEOUT, ErrorCode.TEMPORARILY_UNAVAILABLE, ErrorCode.EXCEEDED_MEMORY_LIMIT)) {
            direct.get(1)
                    .run(format(
                            "{configureFailPoint: 'failCommand', mode: {times: 8}, data: {failCommands: ['%s'], failInternalCommands: true, errorCode: %d}}",
                            Step.DECIDED.command, code.number()));
            int first = key++;
            try (ClientSession session = data.client().startSession()) {
                session.withTransaction(() -> {
                    data.increment(session, first, first + 10);
                    return true;
                });
            }
            assertThat(data.incremented()).contains(first, first + 10);
        }
    }

    /** Once one part of a transaction is visible, an update, upsert or delete must find its other part. */
    private void writeByPredicateDuringCommits(String database) {
        try (MongoClient client = MongoClients.create(
                        "mongodb://" + address(ROUTER) + "," + address(ROUTER + 1) + "/?localThresholdMS=10000");
                ClientSession session = client.startSession()) {
            MongoCollection<Document> things = client.getDatabase(database).getCollection("things");
            for (int order = 0; order < TestSize.of(6, 90); order++) {
                Document first = new Document("k", 1).append("order", order);
                Document second = new Document("k", 21).append("order", order);
                CompletableFuture<?> commit = CompletableFuture.supplyAsync(
                        () -> session.withTransaction(
                                () -> things.insertMany(session, List.of(new Document(first), new Document(second)))),
                        Thread::startVirtualThread);
                while (things.find(first).first() == null && !commit.isDone()) {
                    Thread.onSpinWait();
                }
                long matched = order % 3 == 0
                        ? things.deleteOne(second).getDeletedCount()
                        : things.updateOne(
                                        second, Updates.set("paid", true), new UpdateOptions().upsert(order % 3 == 1))
                                .getMatchedCount();
                commit.join();
                assertThat(matched).as("order %d", order).isOne();
            }
        }
    }

    @Test
    @Tag("long")
    void historiesSurviveACrashOfEachProcessAtEachStep() {
        Admin admin = direct.getLast();
        ThreeShards data = ThreeShards.create(admin.client());
        BsonTimestamp start = data.admin("{ping: 1}").get("operationTime", BsonTimestamp.class);
        List<String> namespaces = List.of("d.accounts", "d.lists");
        namespaces.forEach(namespace ->
                admin.run(format("{shardCollection: '%s', key: {_id: 'hashed'}, numInitialChunks: 9}", namespace)));
        List<Workload> workloads = List.of(new Bank(1), new ListAppend(2));
        Chunks chunks = new Chunks(namespaces, 3);
        UnderFaults.run(
                () -> MongoClients.create("mongodb://" + address(ROUTER) + "," + address(ROUTER + 1)),
                workloads,
                () -> {
                    AtomicBoolean running = new AtomicBoolean(true);
                    CompletableFuture<Void> migrations = CompletableFuture.runAsync(
                            () -> chunks.work(admin.client(), running::get), Thread::startVirtualThread);
                    try {
                        for (Step step : Step.values()) {
                            for (int victim : List.of(ROUTER, 0, 1, 2)) {
                                crash(data, step, victim);
                            }
                        }
                        Awaiting.await(
                                () -> chunks.isEnough() && workloads.stream().allMatch(Workload::isEnough));
                    } finally {
                        running.set(false);
                        migrations.join();
                    }
                },
                "crashes during two-phase commit");
        chunks.check(admin.client());
        new StreamPrefix(command -> data.database().runCommand(command, BsonDocument.class), "things").check(start, 1);
    }

    /** Stops a transaction on three shards at a step, restarts a process, and recovers the outcome through the other router. */
    private void crash(ThreeShards data, Step step, int victim) {
        int id = 100 + round++;
        BsonDocument session = new BsonDocument("lsid", new BsonDocument("id", new BsonBinary(new UUID(1, id))))
                .append("txnNumber", new BsonInt64(id))
                .append("autocommit", BsonBoolean.FALSE);
        BsonDocument insert = BsonDocument.parse(format(
                "{insert: 'things', documents: [{round: %d, k: 5}, {round: %<d, k: 15}, {round: %<d, k: 25}], startTransaction: true}",
                id));
        insert.putAll(session);
        BsonDocument commit = BsonDocument.parse("{commitTransaction: 1, $db: 'admin'}");
        commit.putAll(session);
        try (Server router = new Server(
                        "mongodb://" + address(ROUTER), data.database().getName());
                Server other = new Server("mongodb://" + address(ROUTER + 1), "admin")) {
            router.run("{count: 'things'}");
            commit.append("recoveryToken", router.run(insert).getDocument("recoveryToken"));
            delay(step, "alwaysOn");
            CompletableFuture<BsonDocument> first = CompletableFuture.supplyAsync(
                            () -> router.run(commit), Thread::startVirtualThread)
                    .exceptionally(_ -> new BsonDocument());
            Awaiting.await(() -> first.isDone() || hasReached(step, session, id));
            delay(step, "off");
            processes[victim].kill();
            if (victim == 0 && step == Step.ONE_PREPARED) {
                readWithoutTheCoordinator(data, id);
            }
            start(victim);
            AtomicInteger code = new AtomicInteger();
            Awaiting.await(() -> {
                code.set(other.run(commit).getInt32("code", new BsonInt32(0)).getValue());
                return code.get() == 0 || code.get() == 251;
            });
            if (step.compareTo(Step.DECIDED) >= 0
                    || new BsonDouble(1).equals(first.join().get("ok"))) {
                assertThat(code).as("%s, process %s", step, victim).hasValue(0);
            }
            Awaiting.await(
                    Duration.ofSeconds(10),
                    () -> !has(1, "preparedTransactions", session)
                            && !has(2, "preparedTransactions", session)
                            && !has(0, "transaction_coordinators", session));
            assertThat(data.things().countDocuments(Filters.eq("round", id)))
                    .as("%s, process %s", step, victim)
                    .isEqualTo(code.get() == 0 ? 3 : 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A read of the other shards that accepts less waits briefly for the undecided transaction, and then answers without it. */
    private void readWithoutTheCoordinator(ThreeShards data, int id) {
        long before = fallbacks();
        assertThat(data.things()
                        .withReadConcern(ReadConcern.AVAILABLE)
                        .countDocuments(Filters.and(Filters.gte("k", 10), Filters.eq("round", id))))
                .isZero();
        assertThat(fallbacks()).isEqualTo(before + 1);
    }

    private long fallbacks() {
        return direct.getLast()
                .run("{serverStatus: 1}")
                .getEmbedded(
                        List.of("shardingStatistics", "readSnapshots", "fallbacks", "preparedTransaction"), Long.class);
    }

    private boolean hasReached(Step step, BsonDocument session, long number) {
        return switch (step) {
            case BEFORE_PREPARE ->
                !direct.get(ROUTER)
                        .run(format(
                                "{aggregate: 1, cursor: {}, pipeline: [{$currentOp: {localOps: true}}, {$match: {'command.txnNumber': %d}}]}",
                                number))
                        .get("cursor", Document.class)
                        .getList("firstBatch", Document.class)
                        .isEmpty();
            case NONE_PREPARED -> isCoordinatorIn("waitingForVotes", number);
            case ONE_PREPARED -> has(1, "preparedTransactions", session);
            case DECIDED -> isCoordinatorIn("waitingForDecisionAcks", number);
            case ONE_COMMITTED -> has(1, "decidedTransactions", session);
        };
    }

    private boolean isCoordinatorIn(String state, long number) {
        return direct.getLast()
                        .client()
                        .getDatabase("admin")
                        .aggregate(List.of(
                                Document.parse("{$currentOp: {}}"),
                                Aggregates.match(new Document("twoPhaseCommitCoordinator.state", state)
                                        .append(
                                                "twoPhaseCommitCoordinator.lsid.id",
                                                new BsonBinary(new UUID(1, number))))))
                        .first()
                != null;
    }

    private boolean has(int shard, String collection, BsonDocument session) {
        return direct.get(shard).config(collection).countDocuments(Filters.eq("_id.lsid", session.get("lsid"))) > 0;
    }

    private void delay(Step step, String mode) {
        for (int shard = step.firstShard; shard <= step.lastShard; shard++) {
            direct.get(shard)
                    .run(format(
                            "{configureFailPoint: 'failCommand', mode: '%s', data: {failCommands: ['%s'], failInternalCommands: true, blockConnection: true, blockTimeMS: 3000}}",
                            mode, step.command));
        }
    }
}
