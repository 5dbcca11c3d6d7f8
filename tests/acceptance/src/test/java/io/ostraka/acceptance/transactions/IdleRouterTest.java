package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.undo.UndoRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A router that has served no request yet chooses times that agree with the rest of the cluster. */
@Timeout(120)
class IdleRouterTest {
    private SkewedCluster cluster;
    private ThreeShards data;
    private MongoDatabase idle;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new SkewedCluster(directory);
        data = ThreeShards.create(cluster.client("router0"));
        idle = cluster.client("router1").getDatabase(data.database().getName());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{snapshotCatalog: 1, collection: 'things'}",
                "{listWrites: 'things', after: Timestamp(1, 0), through: Timestamp(2000000000, 0)}"
            })
    void itsFirstTimeHasAPositiveIncrement(String command) {
        // The unsigned encoding gives a negative increment from millisecond 512 on.
        Duration ahead = Duration.ofMillis(1_600 - System.currentTimeMillis() % 1_000);
        List.of("config", "shard0", "shard1", "shard2", "router0", "router1")
                .forEach(process -> cluster.skew(process, ahead));

        BsonDocument reply = idle.runCommand(BsonDocument.parse(command), BsonDocument.class);

        assertThat(reply.getDocument("$clusterTime").getTimestamp("clusterTime").getInc())
                .isPositive();
    }

    @Test
    void undoAcceptsTheTimeOfAWriteOnAShardWithAFastClock(@TempDir Path directory) {
        try (ClientSession session = cluster.client("router0").startSession()) {
            data.things().insertOne(session, document(100, 11));
            BsonTimestamp before = session.getOperationTime();
            cluster.skew("shard1", Duration.ofMinutes(10));
            data.things().deleteOne(session, document(100, 11));

            new UndoRun(
                            cluster.routerUri(1),
                            "--ns",
                            data.things().getNamespace(),
                            "--time",
                            before,
                            "--until",
                            session.getOperationTime(),
                            "--dir",
                            directory.resolve("undo"),
                            "--apply")
                    .succeeds();
        }

        assertThat(data.things().find(eq("_id", 100))).containsExactly(document(100, 11));
    }

    @Test
    void snapshotCatalogListsAfterAWriteOnAShardWithAFastClock() {
        cluster.skew("shard1", Duration.ofMinutes(10));
        try (ClientSession writer = cluster.client("router0").startSession()) {
            data.things().insertOne(writer, document(100, 11));

            BsonDocument reply = idle.runCommand(BsonDocument.parse("{snapshotCatalog: 1}"), BsonDocument.class);

            assertThat(reply.getTimestamp("atClusterTime")).isGreaterThan(writer.getOperationTime());
        }
    }

    @Test
    void listWritesReachesTheClientsWriteOnAShardWithAFastClock() {
        try (ClientSession writer = cluster.client("router0").startSession();
                ClientSession reader = cluster.client("router1").startSession()) {
            data.things().insertOne(writer, document(100, 11));
            BsonTimestamp before = writer.getOperationTime();
            cluster.skew("shard1", Duration.ofMinutes(10));
            data.things().insertOne(writer, document(101, 11));
            reader.advanceClusterTime(writer.getClusterTime());

            BsonDocument reply = idle.runCommand(
                    reader,
                    BsonDocument.parse("{listWrites: 'things'}")
                            .append("after", before)
                            .append("through", writer.getOperationTime()),
                    BsonDocument.class);

            assertThat(reply.getArray("writes"))
                    .extracting(write -> write.asDocument().getTimestamp("last"))
                    .containsExactly(writer.getOperationTime());
        }
    }
}
