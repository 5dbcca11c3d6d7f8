package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.mentions;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A retryable upsert inserts on shard 1, in an internal transaction, while the range of its filter migrates from shard 0 to
 * shard 2. The retry goes to shard 2, which must have the result.
 */
@NullMarked
class UpsertDuringMigrationTest {
    private static final String UPSERT = "{update: 'c', updates: [{q: {k: -1}, u: {$set: {k: 1}}, upsert: true}]}";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRetryInsertsNothing(boolean startsInCriticalSection) {
        CopyWorld.simulate(3, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
            cluster.admin("{moveRange: 'd.c', min: {k: 0}, max: {k: {$maxKey: 1}}, toShard: 'shard1'}");
            // This keeps the critical section open long enough for a statement to arrive.
            cluster.network().slowReplies(cluster.world().clientOfShard(0).address(), Duration.ofMillis(50));
            CompletableFuture<Boolean> migrate = new CompletableFuture<>();
            AtomicBoolean delayed = new AtomicBoolean();
            cluster.network().observe(frame -> {
                if (startsInCriticalSection && mentions(frame, "startTransaction") && migrate.complete(true)) {
                    awaitCriticalSection(cluster);
                } else if (mentions(frame, "prepareTransaction") && !delayed.getAndSet(true)) {
                    // A migration that ignored the transaction would commit meanwhile.
                    migrate.complete(true);
                    cluster.pause(Duration.ofSeconds(1));
                }
            });
            BsonDocument upsert = BsonDocument.parse(UPSERT);

            World.together(List.of(
                    () -> {
                        try {
                            assertThat(cluster.client().write("d", upsert)).containsKey("upserted");
                        } finally {
                            migrate.complete(false);
                        }
                    },
                    () -> {
                        assertThat(migrate.join()).as("a transaction ran").isTrue();
                        cluster.admin("{moveChunk: 'd.c', find: {k: -1}, to: 'shard2'}");
                    }));

            // The first attempt has added its session and txnNumber to the command.
            assertThat(cluster.client().untilKnown("d", upsert)).containsKey("upserted");
            assertThat(cluster.client().all("d", BsonDocument.parse("{find: 'c'}")))
                    .hasSize(1);
        });
    }

    private static void awaitCriticalSection(CopyWorld cluster) {
        for (int millis = 0; millis < 10_000; millis++) {
            var collection = cluster.world().shard(0).snapshots().catalog().get(new Namespace("d", "c"));
            if (!collection.ownership().orElseThrow().blocked().isEmpty()) {
                return;
            }
            cluster.pause(Duration.ofMillis(1));
        }
        throw new AssertionError("The migration did not enter its critical section");
    }
}
