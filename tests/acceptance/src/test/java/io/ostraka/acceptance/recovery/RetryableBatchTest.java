package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retryable batches whose results overflow the session record. */
class RetryableBatchTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    private Node start() {
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        data(node.client()).insertOne(new Document());
        return node;
    }

    private static UpdateOneModel<Document> update(Object id, boolean upsert) {
        return new UpdateOneModel<>(Filters.eq(id), Updates.inc("n", 1), new UpdateOptions().upsert(upsert));
    }

    @Test
    void statementsThatAFullDiskRejectsAreNotAcknowledged() {
        Node node = start();
        var upserts = IntStream.range(0, 40)
                .mapToObj(i -> update("x".repeat(5_000) + i, true))
                .toList();
        node.admin().run("{fsync: 1, lock: true}");
        var batch = CompletableFuture.runAsync(
                () -> data(node.client()).bulkWrite(upserts, new BulkWriteOptions().ordered(false)),
                Thread::startVirtualThread);
        // The disk fills after the statements were evaluated.
        Awaiting.await(() -> !node.admin()
                .run("{currentOp: 1, ns: 'd.c', waitingForLock: true}")
                .getList("inprog", Document.class)
                .isEmpty());
        node.admin().run("{setParameter: 1, diskReserveMegabytes: 1000000000}");
        node.admin().run("{fsyncUnlock: 1}");
        assertThatThrownBy(batch::join)
                .cause()
                .isInstanceOfSatisfying(
                        MongoBulkWriteException.class,
                        error -> assertThat(error.getWriteErrors()).hasSize(40));
        assertThat(data(node.client()).countDocuments()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anInsertThatAFullDiskStopsReportsItsStoredDocuments(boolean ordered) {
        Node node = start();
        var documents =
                IntStream.range(0, 3_000).mapToObj(i -> new Document("_id", i)).toList();
        Document insert = new Document("insert", "c")
                .append("documents", documents)
                .append("ordered", ordered)
                .append("txnNumber", 100L);
        try (var blocker = node.client().startSession();
                var session = node.client().startSession()) {
            Supplier<Document> attempt = () -> node.client().getDatabase("d").runCommand(session, insert);
            // The second proposal waits for this key.
            blocker.startTransaction();
            data(node.client()).insertOne(blocker, documents.get(1_500));
            var first = CompletableFuture.supplyAsync(attempt, Thread::startVirtualThread);
            Awaiting.await(() -> data(node.client()).countDocuments() > 1);
            node.admin().run("{setParameter: 1, diskReserveMegabytes: 1000000000}");
            blocker.abortTransaction();

            for (Document reply : List.of(first.join(), attempt.get())) {
                int stored = (int) data(node.client()).countDocuments() - 1;
                assertThat(reply.getInteger("n")).isEqualTo(stored);
                assertThat(reply.getList("writeErrors", Document.class))
                        .extracting(error -> error.getInteger("index"))
                        .startsWith(stored)
                        .hasSize(ordered ? 1 : documents.size() - stored);
            }
        }
    }

    @Test
    void aStatementThatChangesNothingIsRecordedOnce() {
        Node node = start();
        data(node.client())
                .bulkWrite(IntStream.range(0, 4_000)
                        .mapToObj(i -> update(i, i % 2 == 1))
                        .toList());
        int recorded = 0;
        for (String name : List.of("transactions", "transactionParts")) {
            for (Document record :
                    node.client().getDatabase("config").getCollection(name).find()) {
                recorded += record.getList("stmts", Document.class).stream()
                        .mapToInt(run -> run.getInteger("c"))
                        .sum();
            }
        }
        assertThat(recorded).isEqualTo(4_000);
    }
}
