package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Hedged reads on a shard with one secondary that does not reply to finds. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HedgedReadsTest {
    @Test
    void theResponsiveSecondaryServesEveryReadAndNoCursorLeaks(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 3);
            try (Server router = new Server("mongodb://" + cluster.router(), "d");
                    Server slow = new Server("mongodb://" + secondary(cluster), "admin")) {
                router.run("{insert: 'c', documents: [{_id: 1}, {_id: 2}, {_id: 3}], writeConcern: {w: 3}}");
                router.run("{setParameter: 1, localPingThresholdMs: 60000, $db: 'admin'}");
                router.run("{setParameter: 1, maxTimeMSForHedgedReads: 0, $db: 'admin'}");
                assertThat(
                                slow.run(
                                        "{configureFailPoint: 'failCommand', mode: {times: 10}, data: {failCommands: ['find'], failInternalCommands: true, blockConnection: true, blockTimeMS: 600000}}"))
                        .doesNotContainKey("errmsg");
                BsonDocument find = BsonDocument.parse(
                        "{find: 'c', batchSize: 1, $readPreference: {mode: 'secondary', hedge: {enabled: true}}}");
                for (int i = 0; i < 30; i++) {
                    assertThat(router.drain(find).getArray("documents")).hasSize(3);
                }
                BsonDocument metrics = router.run("{serverStatus: 1}").getDocument("hedgingMetrics");
                assertThat(metrics.getInt64("numTotalOperations").getValue()).isEqualTo(30);
                assertThat(metrics.getInt64("numTotalHedgedOperations").getValue())
                        .isGreaterThanOrEqualTo(10);
                assertThat(metrics.getInt64("numAdvantageouslyHedgedOperations").getValue())
                        .isPositive();
                Awaiting.await(() -> slow.run("{serverStatus: 1}")
                                .getDocument("metrics")
                                .getDocument("cursor")
                                .getDocument("open")
                                .getNumber("total")
                                .intValue()
                        == 0);
                router.run("{setParameter: 1, readHedgingMode: 'off', $db: 'admin'}");
                assertThat(router.drain(find).getArray("documents")).hasSize(3);
                assertThat(router.run("{serverStatus: 1}")).containsEntry("hedgingMetrics", metrics);
            }
        }
    }

    private static String secondary(ClusterByHand cluster) {
        List<String> members = cluster.members("shard0");
        try (MongoClient client = MongoClients.create("mongodb://" + String.join(",", members))) {
            String primary = new Admin(client).run("{hello: 1}").getString("primary");
            return members.get(members.getLast().equals(primary) ? 0 : 2);
        }
    }
}
