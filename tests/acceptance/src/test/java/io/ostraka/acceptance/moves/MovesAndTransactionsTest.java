package io.ostraka.acceptance.moves;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.AsCluster;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A move meets transactions that have written to its range. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MovesAndTransactionsTest {
    @TempDir
    Path folder;

    private EmbeddedCluster cluster;
    private MongoClient client;
    private MongoDatabase admin;
    private MongoCollection<Document> things;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2).withFolder(folder));
        client = MongoClients.create(cluster.connectionString(0));
        admin = client.getDatabase("admin");
        things = client.getDatabase("test").getCollection("things");
        admin.runCommand(new Document("enableSharding", "test").append("primaryShard", "shard0"));
        admin.runCommand(new Document("shardCollection", "test.things").append("key", new Document("_id", 1)));
        things.insertOne(new Document("_id", 1).append("n", 0));
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    private String host(String shard) {
        return admin.runCommand(new Document("listShards", 1)).getList("shards", Document.class).stream()
                .filter(each -> each.getString("_id").equals(shard))
                .map(each -> each.getString("host"))
                .map(host -> host.substring(host.indexOf('/') + 1))
                .findFirst()
                .orElseThrow();
    }

    private CompletableFuture<Document> move() {
        Document command = new Document("moveChunk", "test.things")
                .append("find", new Document("_id", 1))
                .append("to", "shard1");
        return CompletableFuture.supplyAsync(() -> admin.runCommand(command));
    }

    private static Document end(String command, ClientSession session) {
        return new Document(command, 1)
                .append("lsid", session.getServerSession().getIdentifier())
                .append("txnNumber", session.getServerSession().getTransactionNumber())
                .append("autocommit", false);
    }

    /** Nobody on the donor can end it, so the range is handed over when its coordinator has decided. */
    @Test
    void aMoveWaitsForWhatIsPreparedAndBlocksNobody() throws Exception {
        try (ClientSession session = client.startSession();
                AsCluster coordinator = new AsCluster(InProcess.keyOf(folder))) {
            session.startTransaction();
            things.updateOne(session, eq("_id", 1), inc("n", 1));
            String donor = host("shard0");
            BsonTimestamp time =
                    coordinator.run(donor, end("prepareTransaction", session)).getTimestamp("prepareTimestamp");
            CompletableFuture<Document> moving = move();
            for (int i = 2; i < 200; i++) {
                things.insertOne(new Document("_id", i).append("n", 0));
            }
            assertThat(moving).isNotDone();
            coordinator.run(donor, end("commitTransaction", session).append("commitTimestamp", time));
            assertThat(moving.get(60, TimeUnit.SECONDS)).containsEntry("ok", 1.0);
            assertThat(things.find(eq("_id", 1)).first()).containsEntry("n", 1);
            assertThat(things.countDocuments()).isEqualTo(199);
        }
    }

    /** An idle client cannot keep a range where it is. */
    @Test
    void aMoveEndsTransactionsThatDoNotEnd() throws Exception {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            things.updateOne(session, eq("_id", 1), inc("n", 1));
            assertThat(move().get(60, TimeUnit.SECONDS)).containsEntry("ok", 1.0);
            assertThatThrownBy(session::commitTransaction)
                    .isInstanceOfSatisfying(
                            MongoException.class,
                            e -> assertThat(e.hasErrorLabel("TransientTransactionError"))
                                    .isTrue());
            session.startTransaction();
            things.updateOne(session, eq("_id", 1), inc("n", 10));
            session.commitTransaction();
            assertThat(things.find(eq("_id", 1)).first()).containsEntry("n", 10);
        }
    }
}
