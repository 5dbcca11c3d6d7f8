package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A request that waits for an open transaction delays no other write. Simulated time orders the requests. */
@NullMarked
class BystanderTest {
    private static final String INDEX = "{createIndexes: 'c', indexes: [{key: {n: 1}, name: 'n'}]}";

    private static void simulate(Consumer<CopyWorld> scenario) {
        CopyWorld.simulate(1, Mutant.NONE, cluster -> {
            cluster.write(IntStream.range(0, 20)
                    .mapToObj(i -> json("{_id: %d, u: %d, v: %d, n: 0}", i, i, i))
                    .collect(Collectors.joining(", ", "{insert: 'c', documents: [", "]}")));
            cluster.write("{insert: 'z', documents: [{_id: 0}]}");
            run(cluster, "d", "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', unique: true}]}");
            scenario.accept(cluster);
        });
    }

    private static BsonDocument run(CopyWorld cluster, String database, String command) {
        return cluster.world().client().once(database, BsonDocument.parse(command), 600_000);
    }

    private static CompletableFuture<BsonDocument> start(CopyWorld cluster, String database, String command) {
        CompletableFuture<BsonDocument> reply =
                CompletableFuture.supplyAsync(() -> run(cluster, database, command), Thread::startVirtualThread);
        cluster.pause(Duration.ofSeconds(1));
        return reply;
    }

    /** Runs a statement in a transaction that commits after {@code meanwhile}, and returns whether it did. */
    private static boolean inTransaction(CopyWorld cluster, String statement, Runnable meanwhile) {
        Client client = cluster.world().client();
        return client.begin(client).run(transaction -> {
            var _ = transaction.statement(statement);
            meanwhile.run();
        });
    }

    private static String increment(int id) {
        return json("{update: 'c', updates: [{q: {_id: %d}, u: {$inc: {n: 1}}}]}", id);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            # The transaction's statement | the batch | its count | a bystander
            {update: 'c', updates: [{q: {_id: 19}, u: {$set: {t: 1}}}]} | {update: 'c', updates: [{q: {}, u: {$inc: {n: 1}}, multi: true}]} | 20 | {update: 'c', updates: [{q: {_id: 3}, u: {$set: {b: 1}}}]}
            {update: 'c', updates: [{q: {_id: 0}, u: {$set: {t: 1}}}]}  | {delete: 'c', deletes: [{q: {}, limit: 0}]} | 20 | {update: 'c', updates: [{q: {_id: 3}, u: {$set: {b: 1}}}]}
            {update: 'c', updates: [{q: {_id: 5}, u: {$set: {t: 1}}}]}  | {update: 'c', updates: [{q: {_id: 3}, u: {$inc: {n: 1}}}, {q: {_id: 5}, u: {$inc: {n: 1}}}, {q: {_id: 4}, u: {$inc: {n: 1}}}]} | 3 | {update: 'c', updates: [{q: {_id: {$in: [3, 4]}}, u: {$set: {b: 1}}, multi: true}]}
            {insert: 'c', documents: [{_id: 50, u: 110}]} | {update: 'c', updates: [{q: {_id: {$lt: 20}}, u: {$inc: {u: 100}}, multi: true}]} | 0 | {update: 'c', updates: [{q: {_id: {$in: [3, 15]}}, u: {$set: {b: 1}}, multi: true}]}
            {insert: 'c', documents: [{_id: 50, u: 50}]}  | {insert: 'c', ordered: false, documents: [{_id: 49, u: 49}, {_id: 50, u: 60}, {_id: 51, u: 51}]} | 2 | {update: 'c', updates: [{q: {_id: 49}, u: {$set: {b: 1}}}]}
            """)
    void aWaitingBatchHoldsNoOtherDocument(String statement, String batch, int count, String bystander) {
        simulate(cluster -> {
            List<CompletableFuture<BsonDocument>> waiting = new ArrayList<>();
            assertThat(inTransaction(cluster, statement, () -> {
                        waiting.add(start(cluster, "d", batch));
                        assertThat(run(cluster, "d", bystander)
                                        .getNumber("nModified")
                                        .intValue())
                                .isPositive();
                        assertThat(waiting.getFirst()).isNotDone();
                    }))
                    .isTrue();
            assertThat(waiting.getFirst().join().getNumber("n").intValue()).isEqualTo(count);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            d     | c | {createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v', unique: true}]}
            d     | c | {collMod: 'c', validator: {n: {$gte: 0}}}
            d     | c | {dropIndexes: 'c', index: 'u'}
            d     | c | {drop: 'c'}
            admin | z | {renameCollection: 'd.z', to: 'd.c', dropTarget: true}
            """)
    void aWaitingDdlLetsWritesAndLaterTransactionsPass(String database, String held, String ddl) {
        simulate(cluster -> {
            List<CompletableFuture<BsonDocument>> waiting = new ArrayList<>();
            assertThat(inTransaction(
                            cluster, json("{update: '%s', updates: [{q: {_id: 0}, u: {$set: {t: 1}}}]}", held), () -> {
                                waiting.add(start(cluster, database, ddl));
                                assertThat(run(cluster, "d", increment(3))
                                                .getNumber("nModified")
                                                .intValue())
                                        .isOne();
                                assertThat(inTransaction(cluster, increment(4), () -> {}))
                                        .isTrue();
                                assertThat(waiting.getFirst()).isNotDone();
                            }))
                    .isTrue();
            assertThat(waiting.getFirst().join()).containsKey("ok");
        });
    }

    @Test
    void aRenameThatWaitsForALaterTransactionLetsWritesToItsOtherCollectionPass() {
        simulate(cluster -> {
            String insert = "{insert: 'z', documents: [{}]}";
            CompletableFuture<Boolean> first = CompletableFuture.supplyAsync(
                    () -> inTransaction(cluster, insert, () -> cluster.pause(Duration.ofSeconds(3))),
                    Thread::startVirtualThread);
            cluster.pause(Duration.ofSeconds(1));
            var rename = start(cluster, "admin", "{renameCollection: 'd.c', to: 'd.z', dropTarget: true}");
            assertThat(inTransaction(cluster, insert, () -> {
                        assertThat(first.join()).isTrue();
                        cluster.pause(Duration.ofSeconds(1));
                        assertThat(run(cluster, "d", increment(3))
                                        .getNumber("nModified")
                                        .intValue())
                                .isOne();
                        assertThat(rename).isNotDone();
                    }))
                    .isTrue();
            assertThat(rename.join()).containsKey("ok");
        });
    }

    /** The second time limit is shorter than two transactions. */
    @ParameterizedTest
    @ValueSource(ints = {600_000, 25_000})
    void aDdlFinishesAmongOverlappingTransactions(int maxTimeMillis) {
        simulate(cluster -> {
            AtomicBoolean finished = new AtomicBoolean();
            List<Runnable> work = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                int id = i;
                work.add(() -> {
                    cluster.pause(Duration.ofSeconds(5L * id));
                    while (!finished.get()) {
                        var _ = inTransaction(cluster, increment(id), () -> cluster.pause(Duration.ofSeconds(20)));
                        cluster.pause(Duration.ofMillis(50));
                    }
                });
            }
            work.add(() -> {
                cluster.pause(Duration.ofSeconds(21));
                try {
                    assertThat(cluster.client().once("d", BsonDocument.parse(INDEX), maxTimeMillis))
                            .containsKey("ok");
                } finally {
                    finished.set(true);
                }
            });
            World.together(work);
        });
    }
}
