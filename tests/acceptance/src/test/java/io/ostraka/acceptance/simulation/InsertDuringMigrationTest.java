package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Retryable inserts without an {@code _id} arrive throughout a migration. The document of one can lie in the chunk that stays,
 * while its retry follows the chunk that leaves.
 */
@NullMarked
class InsertDuringMigrationTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {_id: "hashed"} | {$numberLong: "0"}
            {_id: 1}        | {$oid: "fff000000000000000000000"}
            """)
    void aRetryInsertsNothing(String key, String middle) {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.write("{insert: 'c', documents: [{}]}");
            cluster.client()
                    .untilKnown(
                            "d",
                            BsonDocument.parse("{createIndexes: 'c', indexes: [{key: {_id: 'hashed'}, name: 'h'}]}"));
            cluster.admin("{shardCollection: 'd.c', key: " + key + "}");
            cluster.admin("{split: 'd.c', middle: {_id: " + middle + "}}");
            // This keeps the critical section open for many inserts.
            for (int shard = 0; shard < 2; shard++) {
                cluster.network()
                        .slowReplies(cluster.world().clientOfShard(shard).address(), Duration.ofMillis(200));
            }
            AtomicBoolean migrated = new AtomicBoolean();
            List<BsonDocument> inserts = new ArrayList<>();
            List<CompletableFuture<Void>> running = new ArrayList<>();
            World.together(List.of(
                    () -> {
                        cluster.admin("{moveRange: 'd.c', min: {_id: " + middle
                                + "}, max: {_id: {$maxKey: 1}}, toShard: 'shard1'}");
                        migrated.set(true);
                    },
                    () -> {
                        while (!migrated.get()) {
                            BsonDocument insert = BsonDocument.parse("{insert: 'c', documents: [{}]}");
                            inserts.add(insert);
                            Client client = cluster.world().client();
                            running.add(CompletableFuture.runAsync(
                                    () -> client.write("d", insert), Thread::startVirtualThread));
                            cluster.pause(Duration.ofMillis(20));
                        }
                    }));
            running.forEach(CompletableFuture::join);

            // The first attempt has added its session and txnNumber to each command.
            for (BsonDocument insert : inserts) {
                assertThat(cluster.client().untilKnown("d", insert)).doesNotContainKey("writeErrors");
            }
            assertThat(cluster.client()
                            .untilKnown("d", BsonDocument.parse("{count: 'c', query: {_id: {$exists: true}}}"))
                            .getNumber("n")
                            .intValue())
                    .isEqualTo(1 + inserts.size());
        });
    }
}
