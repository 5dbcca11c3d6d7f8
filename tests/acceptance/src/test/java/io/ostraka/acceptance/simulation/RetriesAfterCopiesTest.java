package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardBlockRequest;
import io.ostraka.sharding.protocol.VerificationRequests.VerifyRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Retries writes after their documents have migrated, been resharded or been reverted. No retry may change anything. */
class RetriesAfterCopiesTest {
    private static final String RESHARD =
            "{reshardCollection: 'd.c', key: {j: 'hashed'}, numInitialChunks: 3, reversible: true}";
    private static final String REVERT = "{revertReshardCollection: 'd.c'}";
    private static final String APPLIED_TWICE = "the documents after the retries";
    /** Enough documents that some change their shard with each kind of write. */
    private static final int ROUNDS = 3;

    private final List<BsonDocument> sent = new ArrayList<>();
    private int nextId;

    @Test
    void writesApplyOnceAcrossAReshardingAndItsRevert() {
        CopyWorld.simulate(3, Mutant.NONE, this::reshardAndRevert);
    }

    @Test
    void writesApplyOnceIfRecipientsFailOverJustBeforeTheSwitch() {
        CopyWorld.simulate(3, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}}");
            cluster.holding(ReshardBlockRequest.NAME, RESHARD, () -> {
                cluster.world().stepDown(1, Duration.ofMillis(10));
                cluster.world().stepDown(2, Duration.ofMillis(10));
                writeEachKind(cluster, "j");
            });
            retryAll(cluster);
        });
    }

    @Test
    void writesApplyOnceAcrossRepeatedMigrations() {
        CopyWorld.simulate(3, Mutant.NONE, this::migrate);
    }

    @ParameterizedTest
    @CsvSource({
        "RESHARDING_FORGETS_FORMER_OWNER, failed verification",
        "RESHARDING_OMITS_DEFERRED_SESSIONS, " + APPLIED_TWICE,
        "RESHARDING_OMITS_LATE_SESSIONS, " + APPLIED_TWICE
    })
    @Tag("long")
    void aReshardingMutantIsFound(Mutant mutant, String symptom) {
        assertThatThrownBy(() -> CopyWorld.simulate(3, mutant, this::reshardAndRevert))
                .hasStackTraceContaining(symptom);
    }

    @Test
    @Tag("long")
    void aMigrationThatSkipsChangedSessionsIsFound() {
        assertThatThrownBy(() -> CopyWorld.simulate(3, Mutant.MIGRATION_SKIPS_CHANGED_SESSIONS, this::migrate))
                .hasStackTraceContaining(APPLIED_TWICE);
    }

    private void reshardAndRevert(CopyWorld cluster) {
        cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}}");
        writeEachKind(cluster, "j");
        cluster.holding(ReshardBlockRequest.NAME, RESHARD, () -> writeEachKind(cluster, "j"));
        retryAll(cluster);
        writeEachKind(cluster, "k");
        cluster.holding(ReshardBlockRequest.NAME, REVERT, () -> writeEachKind(cluster, "k"));
        retryAll(cluster);
    }

    /** Writes so that a retry, routed by {@code field}, often reaches another shard than the document's. */
    private void writeEachKind(CopyWorld cluster, String field) {
        String rekey = "$set: {" + field + ": -7}";
        for (int round = 0; round < ROUNDS; round++) {
            retryable(cluster, update(insert(cluster), "{$inc: {n: 1}}"));
            retryable(cluster, update("{_id: " + id(insert(cluster)) + "}", "{$inc: {n: 1}}"));

            String rekeyed = insert(cluster);
            retryable(cluster, "{update: 'c', updates: [{q: " + rekeyed + ", u: {" + rekey + "}, upsert: true}]}");

            String moved = insert(cluster);
            retryable(cluster, "{update: 'c', updates: [{q: " + moved + ", u: {$inc: {n: 1}}, upsert: true}]}");
            cluster.write(update(moved, "{" + rekey + "}"));

            String replaced = insert(cluster);
            retryable(cluster, update(replaced, replaced.replace(field + ": ", field + ": -")));

            String deleted = insert(cluster);
            retryable(cluster, "{delete: 'c', deletes: [{q: " + deleted + ", limit: 1}]}");
            cluster.write("{insert: 'c', documents: [" + deleted + "]}");

            retryable(
                    cluster,
                    "{update: 'c', updates: [{q: " + newDocument() + ", u: {$inc: {n: 1}, " + rekey
                            + "}, upsert: true}]}");

            String inserted = newDocument();
            retryable(cluster, "{insert: 'c', documents: [" + inserted + "]}");
            cluster.write("{delete: 'c', deletes: [{q: " + inserted + ", limit: 1}]}");

            // The first statement matches nothing, on the shard of the second.
            String present = insert(cluster);
            String absent = present.replaceFirst("_id: ", "_id: -");
            retryable(
                    cluster,
                    "{update: 'c', updates: [{q: " + absent + ", u: {$inc: {n: 1}}}, {q: " + present
                            + ", u: {$inc: {n: 1}}}]}");
            cluster.write("{insert: 'c', documents: [" + absent + "]}");

            String transacted = insert(cluster);
            assertThat(cluster.client().begin(cluster.client()).run(transaction -> {
                        var _ = transaction.statement(update(transacted, "{" + rekey + "}"));
                        var _ = transaction.statement(update(deleted, "{$inc: {n: 1}}"));
                    }))
                    .isTrue();
        }
    }

    @Test
    void aDelayedAttemptIsRejectedAfterItsSessionHasMovedOn() {
        CopyWorld.simulate(3, Mutant.NONE, this::moveOn);
    }

    @Test
    @Tag("scaled")
    void aReshardingThatOmitsLaterTxnNumbersIsFound() {
        assertThatThrownBy(() -> CopyWorld.simulate(3, Mutant.RESHARDING_OMITS_LATER_TXN_NUMBERS, this::moveOn))
                .hasStackTraceContaining(APPLIED_TWICE);
    }

    @Test
    void aDelayedAttemptIsRejectedAfterAMigration() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
            String document = insert(cluster);
            Client client = retryable(cluster, update(document, "{$inc: {n: 1}}"));
            var _ = client.write("d", BsonDocument.parse("{insert: 'other', documents: [{}]}"));
            move(cluster, document, 1);
            retryAll(cluster);
        });
    }

    private void moveOn(CopyWorld cluster) {
        cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
        cluster.holding(VerifyRequest.NAME, RESHARD, () -> {
            for (int i = 0; i < 2 * ROUNDS; i++) {
                Client client = retryable(cluster, update(insert(cluster), "{$inc: {n: 1}}"));
                var _ = client.write("d", BsonDocument.parse("{insert: 'other', documents: [{}]}"));
            }
        });
        retryAll(cluster);
    }

    private void migrate(CopyWorld cluster) {
        cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
        List<String> documents =
                IntStream.range(0, 8).mapToObj(_ -> insert(cluster)).toList();
        documents.forEach(document -> cluster.admin("{split: 'd.c', middle: {k: " + id(document) + "}}"));
        Consumer<String> increment = document -> retryable(cluster, update(document, "{$inc: {n: 1}}"));
        // This record is older than the first migration from shard 0 to shard 1, but reaches shard 0 after it.
        move(cluster, documents.get(0), 2);
        increment.accept(documents.get(0));
        move(cluster, documents.get(1), 1);
        move(cluster, documents.get(0), 0);
        move(cluster, documents.get(0), 1);
        retryAll(cluster);

        // A write during a migration of another range is not sent with that migration's oplog.
        cluster.holding(
                "_shardsvrMovePage", moveCommand(documents.get(2), 1), () -> increment.accept(documents.get(3)));
        move(cluster, documents.get(3), 1);
        retryAll(cluster);

        List<Runnable> faults = List.of(
                () -> cluster.world().stepDown(0, Duration.ofMillis(10)),
                () -> cluster.world().stepDown(1, Duration.ofMillis(10)),
                () -> cluster.world().restartMember(1),
                () -> cluster.admin("{renameCollection: 'd.c', to: 'd.b'}"));
        for (int i = 0; i < faults.size(); i++) {
            increment.accept(documents.get(4 + i));
            faults.get(i).run();
            if (i == faults.size() - 1) {
                cluster.admin("{renameCollection: 'd.b', to: 'd.c'}");
            }
            move(cluster, documents.get(4 + i), 1);
            retryAll(cluster);
        }
    }

    private static void move(CopyWorld cluster, String document, int to) {
        cluster.admin(moveCommand(document, to));
    }

    private static String moveCommand(String document, int to) {
        return "{moveChunk: 'd.c', find: {k: " + id(document) + "}, to: 'shard" + to + "', _waitForDelete: true}";
    }

    /** Uses a new router, which does not know the sessions' latest txnNumbers. */
    private void retryAll(CopyWorld cluster) {
        List<BsonDocument> before = documents(cluster);
        Client client = cluster.world().addRouter();
        List<BsonDocument> failed = new ArrayList<>();
        for (BsonDocument command : sent) {
            try {
                BsonDocument reply = client.untilKnown("d", command);
                if (reply.containsKey("writeErrors")) {
                    failed.add(reply);
                }
            } catch (CommandException e) {
                failed.add(e.toReply());
            }
        }
        assertThat(documents(cluster)).as(APPLIED_TWICE).containsExactlyInAnyOrderElementsOf(before);
        assertThat(failed)
                .allMatch(reply -> reply.toJson().contains("\"code\": " + ErrorCode.TRANSACTION_TOO_OLD.number()));
    }

    private static List<BsonDocument> documents(CopyWorld cluster) {
        return cluster.client().all("d", BsonDocument.parse("{find: 'c', batchSize: 10000}"));
    }

    /** Runs a write in a session of its own, and returns that session's client. */
    private Client retryable(CopyWorld cluster, String json) {
        BsonDocument command = BsonDocument.parse(json);
        Client client = cluster.world().client();
        assertThat(client.write("d", command)).doesNotContainKey("writeErrors");
        sent.add(command);
        return client;
    }

    private static String update(String filter, String change) {
        return "{update: 'c', updates: [{q: " + filter + ", u: " + change + "}]}";
    }

    private String insert(CopyWorld cluster) {
        String document = newDocument();
        cluster.write("{insert: 'c', documents: [" + document + "]}");
        return document;
    }

    private String newDocument() {
        return json("{_id: %1$d, k: %1$d, j: 1%1$d}", ++nextId);
    }

    private static int id(String document) {
        return BsonDocument.parse(document).getInt32("_id").getValue();
    }
}
