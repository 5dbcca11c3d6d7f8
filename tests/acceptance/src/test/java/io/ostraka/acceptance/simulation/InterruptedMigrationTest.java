package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.mentions;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.Namespace;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.transport.FrameException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Migrations that meet a late request, a changed collection or a new config server primary. */
@NullMarked
class InterruptedMigrationTest {
    private static final String CATCH_UP = "_shardsvrMoveRows";
    private static final String COMMIT = "_configsvrCommitMove";
    private static final String REPORT_COMMIT = "_shardsvrReceived";
    private static final String MOVE = "{moveChunk: 'd.c', find: {k: 1}, to: 'shard1', _waitForDelete: true}";
    private static final String INSERT = "{insert: 'c', documents: [{_id: 1, k: 1}, {_id: 2, k: 2}]}";

    @Test
    void aLateRequestToReceiveDeletesNothingOfACommittedMigration() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            List<BsonDocument> requests = createAndRecordRequests(cluster);
            cluster.admin(MOVE);

            deliverLate(cluster, requests.getFirst());

            assertThat(ids(cluster.client())).containsExactly(1, 2);
            assertThat(storedDocuments(cluster, 1)).isEqualTo(2);
        });
    }

    @Test
    void aLateRequestToReceiveDoesNotBlockTheNextMigration() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            List<BsonDocument> requests = createAndRecordRequests(cluster);
            cluster.admin(MOVE);
            cluster.admin(MOVE.replace("shard1", "shard0"));

            deliverLate(cluster, requests.getFirst());

            assertThat(storedDocuments(cluster, 1)).isZero();
            cluster.admin(MOVE);
            assertThat(ids(cluster.client())).containsExactly(1, 2);
        });
    }

    @Test
    void anIndexCreatedOnTheDonorAbortsTheMigration() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            var _ = createAndRecordRequests(cluster);
            BsonDocument index = BsonDocument.parse("{createIndexes: 'c', indexes: [{key: {a: 1}, name: 'added'}]}");

            assertThatThrownBy(() -> cluster.holding(
                            CATCH_UP,
                            MOVE,
                            () -> cluster.world().clientOfShard(0).once("d", index)))
                    .hasMessageContaining("changed during the migration");

            cluster.admin(MOVE);
            assertThat(cluster.client().all("d", BsonDocument.parse("{find: 'c', hint: 'added'}")))
                    .hasSize(2);
        });
    }

    @Test
    void aNewConfigServerPrimaryFinishesMovePrimary() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.write(INSERT);
            cluster.holding(CATCH_UP, "{movePrimary: 'd', to: 'shard1'}", () -> {
                // Only the stored operation may finish the work, so the retries of the client are lost too.
                cluster.network().drop(frame -> mentions(frame, "ovePrimary"));
                cluster.world().stepDownConfigServer(Duration.ofMillis(10));
                cluster.pause(Duration.ofSeconds(1));
                cluster.world().settle();
                assertThat(cluster.client()
                                .all("config", BsonDocument.parse("{find: 'databases', filter: {primary: 'shard1'}}")))
                        .hasSize(1);
            });
            assertThat(ids(cluster.client())).containsExactly(1, 2);
        });
    }

    @Test
    void aRejectedCommitAbortsTheMigrationAndReleasesTheRange() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            var _ = createAndRecordRequests(cluster);
            cluster.network().observe(frame -> {
                if (mentions(frame, COMMIT)) {
                    invalidateCommit(frame);
                }
            });

            assertThatThrownBy(() -> cluster.admin(MOVE)).hasMessageContaining("detail");

            assertOnlyOwner(cluster, 0);
        });
    }

    @Test
    void aRejectedRepetitionOfTheCommitDoesNotUndoIt() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            var _ = createAndRecordRequests(cluster);
            AtomicBoolean committed = new AtomicBoolean();
            cluster.network().observe(frame -> {
                if (mentions(frame, COMMIT) && !committed.getAndSet(true)) {
                    // The config server precedes shard 0. The donor does not get this reply.
                    var _ = cluster.world().clientOfShard(-1).once("admin", command(frame));
                    invalidateCommit(frame);
                }
            });

            cluster.admin(MOVE);

            assertThat(committed).isTrue();
            assertOnlyOwner(cluster, 1);
        });
    }

    @Test
    void aRecipientThatIsNotToldOfTheCommitKeepsTheRange() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            var _ = createAndRecordRequests(cluster);

            cluster.holding(REPORT_COMMIT, MOVE, () -> {
                cluster.pause(Duration.ofSeconds(40));
                Client recipient = cluster.world().clientOfShard(1);
                assertThat(recipient.all("config", BsonDocument.parse("{find: 'receipts'}")))
                        .isEmpty();
                assertThat(ids(recipient)).containsExactly(1, 2);
            });

            assertOnlyOwner(cluster, 1);
        });
    }

    /** Renames a required field, so that the config servers reject the request. */
    private static void invalidateCommit(byte[] frame) {
        frame[new String(frame, StandardCharsets.ISO_8859_1).indexOf("details") + "detail".length()] = '_';
    }

    /** Checks that the migration has ended, and that one shard has all documents and accepts writes. */
    private static void assertOnlyOwner(CopyWorld cluster, int shard) {
        cluster.world().settle();
        assertThat(storedDocuments(cluster, 1 - shard)).isZero();
        cluster.write("{insert: 'c', documents: [{_id: 3, k: 3}]}");
        assertThat(storedDocuments(cluster, shard)).isEqualTo(3);
        assertThat(ids(cluster.client())).containsExactly(1, 2, 3);
    }

    /** Creates the collection, and returns a list that collects the donors' requests to receive a range. */
    private static List<BsonDocument> createAndRecordRequests(CopyWorld cluster) {
        cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
        cluster.write(INSERT);
        List<BsonDocument> requests = new ArrayList<>();
        cluster.network().observe(frame -> {
            if (mentions(frame, "_shardsvrReceive\0")) {
                requests.add(command(frame));
            }
        });
        return requests;
    }

    private static BsonDocument command(byte[] frame) {
        try {
            BsonDocument command = ((Incoming.Msg) FrameDecoder.decode(frame))
                    .message()
                    .body()
                    .toBson()
                    .clone();
            command.keySet().removeIf(field -> field.startsWith("$"));
            return command;
        } catch (FrameException e) {
            throw new AssertionError(e);
        }
    }

    private static void deliverLate(CopyWorld cluster, BsonDocument request) {
        cluster.world().settle();
        var _ = cluster.world().clientOfShard(1).once("admin", request);
        cluster.world().settle();
    }

    /** Includes orphaned documents. */
    private static long storedDocuments(CopyWorld cluster, int shard) {
        try (var snapshot = cluster.world().shard(shard).snapshot()) {
            return snapshot.totals(snapshot.catalog().get(new Namespace("d", "c")))
                    .documents();
        }
    }

    private static List<Integer> ids(Client client) {
        return client.all("d", BsonDocument.parse("{find: 'c', sort: {_id: 1}}")).stream()
                .map(document -> document.getInt32("_id").getValue())
                .toList();
    }
}
