package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.command.transaction.CommitRequests.DecisionRequest;
import io.ostraka.command.transaction.CommitRequests.OutcomeRequest;
import io.ostraka.command.transaction.CommitRequests.PrepareRequest;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Removes a shard whose address other processes have cached. It keeps running, and another replica set can take its name. */
@Tag("long")
class ReplacedShardTest {
    private static final List<Document> INSERTS = List.of(Document.parse("{$match: {operationType: 'insert'}}"));

    private final LossyNetwork network = new LossyNetwork(Clock.SYSTEM, 1, 0, 0);
    private LossyCluster cluster;
    private MongoClient client;
    private MongoClient stale;
    private Admin admin;
    private String spare;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new LossyCluster(directory, network);
        client = MongoClients.create(cluster.uri());
        admin = new Admin(client);
        cluster.shards().forEach(shard -> admin.run(new Document("addShard", shard)));
        spare = cluster.startShard();
        stale = MongoClients.create(cluster.startRouter());
        create("a", "shard0");
        create("b", "shard1");
        assertThat(collection(stale, "b").countDocuments()).isZero();
    }

    @AfterEach
    void stop() {
        stale.close();
        client.close();
        cluster.close();
    }

    @Test
    void anotherRouterWritesToTheNewShard() {
        replaceShard();
        collection(stale, "n").insertOne(new Document());
        assertThat(collection(client, "n").countDocuments()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChangeStreamReadsTheNewShard(boolean openedBefore) {
        if (!openedBefore) {
            replaceShard();
        }
        try (var stream = stale.watch(INSERTS).cursor()) {
            if (openedBefore) {
                replaceShard();
            }
            collection(client, "n").insertOne(new Document());
            collection(client, "a").insertOne(new Document());
            assertThat(stream.next().getDatabaseName()).isEqualTo("n");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aParticipantRequestsTheDecisionFromTheNewShard(boolean configShard) {
        commit("a", "b").join();
        if (configShard) {
            admin.run("{transitionFromDedicatedConfigServer: 1}");
            create("n", "config");
        } else {
            replaceShard();
        }
        network.drop(frame -> command(frame).equals(DecisionRequest.NAME));
        CompletableFuture<Void> commit = commit("n", "a");
        Awaiting.await(() -> collection(client, "n").estimatedDocumentCount() == 1 && prepared(0) == 0);
        network.drop(_ -> false);
        assertThat(collection(client, "a").countDocuments()).isEqualTo(2);
        commit.join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aResumedChangeStreamReportsTheLostHistory(boolean replaced) throws IOException {
        removeShard();
        BsonDocument token;
        try (var stream = client.watch(INSERTS).cursor()) {
            collection(client, "a").insertOne(new Document());
            token = stream.next().getResumeToken();
        }
        admin.run(new Document("addShard", cluster.startShard()).append("name", "shard1"));
        create("lost", "shard1");
        collection(client, "lost").insertOne(new Document());
        if (replaced) {
            replaceShard();
        } else {
            removeShard();
        }
        assertHistoryLost(() -> client.watch(INSERTS).resumeAfter(token).cursor());
    }

    @Test
    void aLaggingChangeStreamDoesNotReopenOnTheNewShard() {
        var stream = client.watch(INSERTS).batchSize(1).cursor();
        collection(client, "b")
                .insertMany(Stream.generate(Document::new).limit(500).toList());
        replaceShard();
        var _ = cluster.restart(2);
        assertHistoryLost(() -> stream);
    }

    /** Expects the error before the event of a new write. */
    private void assertHistoryLost(Supplier<MongoCursor<ChangeStreamDocument<Document>>> open) {
        collection(client, "a").insertOne(new Document());
        assertThatThrownBy(() -> {
                    try (var stream = open.get()) {
                        var _ = Stream.generate(stream::next).anyMatch(event -> "a".equals(event.getDatabaseName()));
                    }
                })
                .hasMessageContaining("ChangeStreamHistoryLost");
    }

    @Test
    void aParticipantAbortsIfItsCoordinatorWasRemoved() {
        admin.run(new Document("addShard", spare));
        create("n", "shard2");
        AtomicInteger prepares = new AtomicInteger();
        network.drop(frame -> switch (command(frame)) {
            case PrepareRequest.NAME -> prepares.incrementAndGet() > 1;
            case DecisionRequest.NAME, OutcomeRequest.NAME, "abortTransaction" -> true;
            default -> false;
        });
        CompletableFuture<Void> commit = commit("b", "a", "n");
        Awaiting.await(() -> prepared(0) + prepared(2) == 1);
        var _ = cluster.restart(2);
        Awaiting.await(commit::isCompletedExceptionally);
        client.getDatabase("b").drop();
        removeShard();
        var _ = cluster.restart(prepared(0) == 1 ? 1 : 3);
        network.drop(_ -> false);
        Awaiting.await(() -> prepared(0) + prepared(2) == 0);
        assertThat(collection(client, "a").countDocuments()
                        + collection(client, "n").countDocuments())
                .isZero();
    }

    private void removeShard() {
        Awaiting.await(
                () -> admin.run("{removeShard: 'shard1'}").getString("state").equals("completed"));
    }

    private void replaceShard() {
        removeShard();
        admin.run(new Document("addShard", spare).append("name", "shard1"));
        create("n", "shard1");
    }

    private void create(String database, String shard) {
        admin.run(new Document("enableSharding", database).append("primaryShard", shard));
        client.getDatabase(database).createCollection("c");
    }

    /** Inserts into each database in one transaction, which the first one's shard coordinates. */
    private CompletableFuture<Void> commit(String... databases) {
        return CompletableFuture.runAsync(
                () -> {
                    try (ClientSession session = client.startSession()) {
                        session.startTransaction();
                        for (String database : databases) {
                            collection(client, database).insertOne(session, new Document());
                        }
                        session.commitTransaction();
                    }
                },
                Thread::startVirtualThread);
    }

    private int prepared(int shard) {
        try (MongoClient direct = MongoClients.create(cluster.uri(shard))) {
            return new Admin(direct)
                    .run("{serverStatus: 1}")
                    .getEmbedded(List.of("transactions", "currentPrepared"), Number.class)
                    .intValue();
        }
    }

    private static String command(byte[] frame) {
        return DelayedDdlRequestTest.body(frame).getFirstKey();
    }

    private static MongoCollection<Document> collection(MongoClient router, String database) {
        return router.getDatabase(database).getCollection("c");
    }
}
