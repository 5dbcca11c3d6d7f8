package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static io.ostraka.acceptance.simulation.CopyWorld.mentions;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Writes while no recipient can fetch changes, so that the donors later read all of them at once. */
@NullMarked
class CatchUpBacklogTest {
    private static final String RESHARD =
            "{reshardCollection: 'd.c', key: {j: 'hashed'}, numInitialChunks: 2, shardDistribution: [{shard: 'shard1'}, {shard: 'shard2'}]}";
    private static final String LARGE = "x".repeat(100_000);

    private final List<BsonDocument> retries = new ArrayList<>();
    private List<BsonDocument> expected = List.of();

    @Test
    void aReshardingCopiesATransactionThatExceedsABatch() {
        CopyWorld.simulate(3, Mutant.NONE, cluster -> {
            create(cluster);
            reshardWithBacklog(cluster, () -> {
                assertThat(cluster.client().begin(cluster.client()).run(transaction -> {
                            var _ = transaction.statement(insertLarge(100, 150));
                            var _ = transaction.statement("{delete: 'c', deletes: [{q: {k: 100}, limit: 1}]}");
                        }))
                        .isTrue();
                for (int id = 200; id < 230; id++) {
                    cluster.write(insertLarge(id, id + 1));
                }
            });
            assertThat(documents(cluster)).hasSize(80).isEqualTo(expected);
        });
    }

    @Test
    void aReshardingCopiesTheSessionOfASupersededUpdate() {
        CopyWorld.simulate(3, Mutant.NONE, cluster -> {
            create(cluster);
            reshardWithBacklog(cluster, () -> incrementInThreeSessions(cluster));
            assertRetriesChangeNothing(cluster);
        });
    }

    @Test
    void aMigrationCopiesTheSessionOfASupersededUpdate() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            create(cluster);
            cluster.holding("_shardsvrMoveRows", "{moveChunk: 'd.c', find: {k: 1}, to: 'shard1'}", () -> {
                incrementInThreeSessions(cluster);
                expected = documents(cluster);
            });
            assertRetriesChangeNothing(cluster);
        });
    }

    @Test
    void aReshardingCopiesTheSessionOfAnUpsertThatInsertedOnAnotherShard() {
        CopyWorld.simulate(3, Mutant.NONE, cluster -> {
            create(cluster);
            cluster.admin("{moveRange: 'd.c', min: {k: 50}, max: {k: {$maxKey: 1}}, toShard: 'shard1'}");
            reshardWithBacklog(
                    cluster, () -> retryable(cluster, "{q: {k: 2, j: 2}, u: {$set: {k: 60}}, upsert: true}"));
            assertThat(expected).hasSize(2);
            assertRetriesChangeNothing(cluster);
        });
    }

    private static void create(CopyWorld cluster) {
        cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
        cluster.write(insertLarge(1, 2));
    }

    private static String insertLarge(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(id -> json("{_id: %1$d, k: %1$d, j: %1$d, n: 0, text: '%2$s'}", id, LARGE))
                .collect(Collectors.joining(", ", "{insert: 'c', documents: [", "]}"));
    }

    /** Writes just before the critical section, when the recipients have already copied the session records. */
    private void reshardWithBacklog(CopyWorld cluster, Runnable writes) {
        String block = "_shardsvrReshardBlock";
        cluster.holding(block, RESHARD, () -> {
            cluster.network().drop(frame -> mentions(frame, block) || mentions(frame, "_shardsvrReshardRows"));
            cluster.pause(Duration.ofMillis(500)); // Ends the requests that were already waiting for changes.
            writes.run();
            expected = documents(cluster);
        });
    }

    private void incrementInThreeSessions(CopyWorld cluster) {
        for (int i = 0; i < 3; i++) {
            retryable(cluster, "{q: {_id: 1, k: 1, j: 1}, u: {$inc: {n: 1}}}");
        }
    }

    private void retryable(CopyWorld cluster, String update) {
        BsonDocument command = BsonDocument.parse("{update: 'c', updates: [" + update + "]}");
        assertThat(cluster.world().client().write("d", command)).doesNotContainKey("writeErrors");
        retries.add(command); // It now has its lsid and txnNumber.
    }

    private void assertRetriesChangeNothing(CopyWorld cluster) {
        Client client = cluster.world().addRouter();
        retries.forEach(command -> assertThat(client.untilKnown("d", command)).doesNotContainKey("writeErrors"));
        assertThat(documents(cluster)).isEqualTo(expected);
    }

    private static List<BsonDocument> documents(CopyWorld cluster) {
        return cluster.client().all("d", BsonDocument.parse("{find: 'c', projection: {text: 0}, sort: {k: 1}}"));
    }
}
