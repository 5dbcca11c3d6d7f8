package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.SharedCluster;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions that involve a second router, the admin database or a concurrent create. */
@Timeout(120)
@ExtendWith(SharedCluster.class)
class TransactionRecoveryTest {
    private final BsonDocument session = new BsonDocument("id", new BsonBinary(UUID.randomUUID()));

    private BsonDocument inTransaction(String command) {
        return BsonDocument.parse(command)
                .append("lsid", session)
                .append("txnNumber", new BsonInt64(1))
                .append("autocommit", BsonBoolean.FALSE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void secondRouterOnlyReportsTheOutcome(boolean committed, SharedCluster shared) throws IOException {
        String database = "recovery_" + committed;
        try (Server first = new Server(shared.cluster().connectionString(0), database);
                Server second = new Server(shared.cluster().connectionString(1), database)) {
            BsonValue token = first.run(inTransaction("{insert: 'c', documents: [{}], startTransaction: true}"))
                    .get("recoveryToken");
            BsonDocument commit =
                    inTransaction("{commitTransaction: 1, $db: 'admin'}").append("recoveryToken", token);
            if (committed) {
                assertThat(first.run(commit)).doesNotContainKey("code");
                assertThat(second.run(commit)).doesNotContainKey("code");
            } else {
                assertThat(second.run(commit))
                        .containsAllEntriesOf(
                                BsonDocument.parse("{code: 251, errorLabels: ['TransientTransactionError']}"));
                assertThat(first.run(commit)).containsEntry("code", new BsonInt32(251));
            }
            assertThat(first.run("{count: 'c'}").getNumber("n").intValue()).isEqualTo(committed ? 1 : 0);
        }
    }

    @Test
    void bulkWriteResultsContinueInATransaction(SharedCluster shared) throws IOException {
        try (Server router = new Server(shared.cluster().connectionString(0), "recovery_bulk")) {
            BsonDocument reply = router.run(
                    inTransaction(
                            "{bulkWrite: 1, ops: [{insert: 0, document: {}}, {insert: 0, document: {}}, {insert: 0, document: {}}],"
                                    + " nsInfo: [{ns: '@db.c'}], cursor: {batchSize: 1}, startTransaction: true, $db: 'admin'}"));
            BsonDocument more = inTransaction("{getMore: 0, collection: '$cmd.bulkWrite', $db: 'admin'}")
                    .append("getMore", reply.getDocument("cursor").get("id"));
            assertThat(router.run(more).getDocument("cursor").getArray("nextBatch"))
                    .hasSize(2);
            assertThat(router.run(inTransaction("{commitTransaction: 1, $db: 'admin'}")))
                    .doesNotContainKey("code");
        }
    }

    @Test
    @Tag("long")
    void firstStatementDoesNotConflictWithAConcurrentCreate(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("recovery_create");
        database.createCollection("existing");
        for (int i = 0; i < 50; i++) {
            String name = "c" + i;
            try (ClientSession writer = shared.client().startSession()) {
                CompletableFuture<Void> create = CompletableFuture.runAsync(() -> database.createCollection(name));
                writer.startTransaction();
                database.getCollection(name).insertOne(writer, new Document());
                writer.commitTransaction();
                create.join();
            }
            assertThat(database.getCollection(name).countDocuments()).isEqualTo(1);
        }
    }
}
