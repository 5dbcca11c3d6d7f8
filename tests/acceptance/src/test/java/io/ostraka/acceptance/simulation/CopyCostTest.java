package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.operation.Deadline;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPageRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardRowsRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSessionsRequest;
import io.ostraka.sharding.protocol.VerificationRequests.VerifyRequest;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.storage.directory.DiskMonitor;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the requests, log entries, session records and oplog of migrations and reshardings. */
class CopyCostTest {
    private static final String RESHARD =
            "{reshardCollection: 'd.c', key: {j: 'hashed'}, numInitialChunks: %d, reversible: true}";
    private static final String REVERT = "{revertReshardCollection: 'd.c'}";
    private static final int REPEATS = 4;

    /** The pulls and log entries that one write causes in the whole cluster. */
    private record Cost(long pulls, long logEntries) {}

    private int nextId;

    @Test
    @Tag("long")
    void aWriteDuringAReshardingCostsTheSameOnAnyNumberOfShards() {
        Map<String, Cost> few = costs(2);
        Map<String, Cost> many = costs(16);
        System.out.println(few + "\n" + many);
        assertThat(many).isEqualTo(few);
        assertThat(many).containsEntry("retained update", new Cost(1, 2));
    }

    private Map<String, Cost> costs(int shards) {
        Map<String, Cost> costs = new LinkedHashMap<>();
        CopyWorld.simulate(shards, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}, uniqueIds: false}");
            insert(cluster, 10 * shards, "");
            cluster.holding(VerifyRequest.NAME, json(RESHARD, shards), () -> measure(cluster, "resharding", costs));
            // The first position that a stream stores also creates its collection.
            cluster.pause(Duration.ofSeconds(Math.max(10, shards) + 2));
            measure(cluster, "retained", costs);
            cluster.holding(VerifyRequest.NAME, REVERT, () -> measure(cluster, "revert", costs));
        });
        return costs;
    }

    private void measure(CopyWorld cluster, String phase, Map<String, Cost> costs) {
        int first = nextId;
        nextId += REPEATS;
        String filter = "{_id: %1$d, k: %1$d, j: %1$d}";
        Map<String, String> writes = new LinkedHashMap<>();
        writes.put("insert", "{insert: 'c', documents: [" + filter + "]}");
        writes.put("update", "{update: 'c', updates: [{q: " + filter + ", u: {$inc: {n: 1}}}]}");
        writes.put("replace", "{update: 'c', updates: [{q: " + filter + ", u: " + filter + "}]}");
        writes.put("delete", "{delete: 'c', deletes: [{q: " + filter + ", limit: 1}]}");
        writes.forEach((kind, write) -> costs.put(phase + " " + kind, cost(cluster, i -> json(write, first + i))));
    }

    /** Takes the minimum of several writes, because an idle pull or a stored position can coincide with one. */
    private static Cost cost(CopyWorld cluster, IntFunction<String> write) {
        AtomicLong pulls = new AtomicLong();
        cluster.network().observe(frame -> pulls.addAndGet(CopyWorld.mentions(frame, ReshardRowsRequest.NAME) ? 1 : 0));
        Cost least = new Cost(Long.MAX_VALUE, Long.MAX_VALUE);
        for (int i = 0; i < REPEATS; i++) {
            long entries = logEntries(cluster);
            pulls.set(0);
            cluster.write(write.apply(i));
            cluster.pause(Duration.ofMillis(25));
            long caused = pulls.get();
            // Long enough for every recipient's next idle pull.
            cluster.pause(Duration.ofMillis(1_630));
            least = new Cost(
                    Math.min(least.pulls(), caused), Math.min(least.logEntries(), logEntries(cluster) - entries));
        }
        return least;
    }

    private static long logEntries(CopyWorld cluster) {
        long sum = 0;
        for (int shard = 0; shard < cluster.shards(); shard++) {
            try (Snapshot snapshot = cluster.world().shard(shard).snapshot()) {
                sum += snapshot.position().index();
            }
        }
        return sum;
    }

    @Test
    void aReshardingReleasesTheOplogAndCopiesSessionsOnlyForItsSwitch() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}}");
            insert(cluster, 10, "");
            AtomicInteger copies = new AtomicInteger();
            cluster.network()
                    .observe(frame -> copies.addAndGet(CopyWorld.mentions(frame, ReshardSessionsRequest.NAME) ? 1 : 0));
            cluster.holding(VerifyRequest.NAME, json(RESHARD, 2), () -> {
                insert(cluster, 10, "");
                long written = cluster.world().shard(0).snapshots().time();
                cluster.pause(Duration.ofSeconds(12));
                assertThat(StateCollection.RESHARD_DONORS
                                .all(cluster.world().shard(0).snapshots())
                                .getFirst()
                                .startTime())
                        .isGreaterThanOrEqualTo(written);
                assertThat(copies).hasValue(0);
            });
            cluster.pause(Duration.ofSeconds(3));
            assertThat(copies).as("one for each pair of shards").hasValue(4);
        });
    }

    @Test
    void aDonorAbortsAReshardingBeforeItsOplogFillsTheDisk() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
            insert(cluster, 10, "");
            Member donor = cluster.world().shard(0);
            // The local database commits on a real thread, while simulated time runs on.
            donor.oplogBounds()
                    .set(
                            OplogTruncator.Limits.of(100_000, 0),
                            donor.internal("resize", Deadline.never(cluster.scheduler())));
            assertThatThrownBy(() -> cluster.holding(ReshardPageRequest.NAME, json(RESHARD, 2), () -> {
                        insert(cluster, 40, "x".repeat(10_000));
                        cluster.pause(Duration.ofSeconds(12));
                        assertThat(oplogBytes(donor)).isGreaterThan(400_000);
                        DiskMonitor disk = donor.diskMonitor();
                        long free = disk.status().freeBytes();
                        disk.setReserve(free - Math.min(free / 3, 600 << 20));
                        cluster.pause(Duration.ofSeconds(2));
                        insert(cluster, 2, "x".repeat(10_000));
                        cluster.pause(Duration.ofSeconds(1));
                        assertThat(oplogBytes(donor)).isLessThan(200_000);
                        cluster.world().stepDown(0, Duration.ofMillis(10));
                    }))
                    .hasMessageContaining("almost filled the disk of shard 'shard0'");
            cluster.world().settle();
        });
    }

    @Test
    void aLayoutThatOneDonorHasAbandonedPinsNoOtherOplog() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}}");
            insert(cluster, 10, "");
            cluster.admin(json(RESHARD, 2));
            Member full = cluster.world().shard(0);
            full.oplogBounds()
                    .set(
                            OplogTruncator.Limits.of(20_000, 0),
                            full.internal("resize", Deadline.never(cluster.scheduler())));
            cluster.network().drop(frame -> CopyWorld.mentions(frame, ReshardRowsRequest.NAME));
            insert(cluster, 20, "x".repeat(10_000));
            cluster.pause(Duration.ofSeconds(12));
            long free = full.diskMonitor().status().freeBytes();
            full.diskMonitor().setReserve(free - Math.min(free / 3, 600 << 20));
            cluster.pause(Duration.ofSeconds(2));
            cluster.network().drop(_ -> false);
            assertThatThrownBy(() -> cluster.admin(REVERT)).hasMessageContaining("Run finalizeReshardCollection");

            insert(cluster, 10, "");
            long written = cluster.world().shard(1).snapshots().time();
            AtomicInteger restarts = new AtomicInteger();
            cluster.network()
                    .observe(
                            frame -> restarts.addAndGet(CopyWorld.mentions(frame, ReshardReceiveRequest.NAME) ? 1 : 0));
            cluster.pause(Duration.ofSeconds(25));
            assertThat(StateCollection.RESHARD_DONORS
                            .all(cluster.world().shard(1).snapshots())
                            .getFirst()
                            .startTime())
                    .isGreaterThanOrEqualTo(written);
            assertThat(restarts).as("each scans the copy's _id index").hasValueLessThanOrEqualTo(4);
            cluster.admin("{finalizeReshardCollection: 'd.c'}");
            cluster.world().settle();
        });
    }

    private static long oplogBytes(Member member) {
        try (Snapshot snapshot = member.snapshot()) {
            return snapshot.oplogTotals().bytes();
        }
    }

    @Test
    void aDryRunCountsTheOplogOfASlowClone() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 1}}");
            insert(cluster, 60, "x".repeat(10_000));
            BsonDocument donor = cluster.client()
                    .untilKnown(
                            "admin",
                            BsonDocument.parse(
                                    "{reshardCollection: 'd.c', key: {j: 'hashed'}, dryRun: {bytesPerSecond: 1}}"))
                    .getArray("shards")
                    .getFirst()
                    .asDocument();
            // About 10 KB a second for 600,000 seconds, less the configured 512 MB.
            long extra = donor.getInt64("extraOplogBytes").getValue();
            assertThat(extra).isBetween(5_000_000_000L, 7_000_000_000L);
            assertThat(donor.getInt64("requiredDiskBytes").getValue()).isGreaterThan(extra);
        });
    }

    @Test
    @Tag("scaled")
    void aRepeatedMigrationCopiesOnlyTheSessionsThatChanged() {
        int sessions = TestSize.of(100, 1_100, 20_000);
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 1}, uniqueIds: false}");
            cluster.admin("{split: 'd.c', middle: {k: 0}}");
            for (int i = 0; i < sessions; i++) {
                var _ = cluster.world().client().write("d", BsonDocument.parse("{insert: 'c', documents: [{k: 1}]}"));
            }
            assertThat(recordsCopied(cluster, 1)).isEqualTo(sessions);
            assertThat(recordsCopied(cluster, 0)).isEqualTo(sessions);
            assertThat(recordsCopied(cluster, 1)).isZero();
            assertThat(recordsCopied(cluster, 0)).isZero();
            insert(cluster, 1, "");
            assertThat(recordsCopied(cluster, 1)).isOne();
            assertThat(recordsCopied(cluster, 0)).isOne();
            cluster.world().stepDown(0, Duration.ofMillis(10));
            assertThat(recordsCopied(cluster, 1)).as("from a new primary").isEqualTo(sessions + 1);
            assertThat(recordsCopied(cluster, 0)).as("to a new primary").isEqualTo(sessions + 1);
        });
    }

    /** Moves the empty chunk. */
    private static int recordsCopied(CopyWorld cluster, int to) {
        AtomicInteger records = new AtomicInteger();
        cluster.network().editReplies(frame -> {
            records.addAndGet(
                    Mutations.body(frame).getArray("sessions", new BsonArray()).size());
            return frame;
        });
        cluster.admin("{moveChunk: 'd.c', find: {k: -1}, to: 'shard" + to + "', _waitForDelete: true}");
        return records.get();
    }

    @Test
    @Tag("long")
    void aReshardingOfManyShardsUnderWritesEnds() {
        int shards = Integer.getInteger("simulation.shards", 64);
        CopyWorld.simulate(shards, Mutant.NONE, cluster -> {
            cluster.admin("{shardCollection: 'd.c', key: {k: 'hashed'}, uniqueIds: false}");
            insert(cluster, 10 * shards, "");
            AtomicBoolean done = new AtomicBoolean();
            AtomicLong writes = new AtomicLong();
            long frames = cluster.network().framesSent();
            World.together(List.of(
                    () -> {
                        try {
                            var _ = cluster.world()
                                    .client()
                                    .untilKnown(
                                            "admin",
                                            BsonDocument.parse(
                                                    "{reshardCollection: 'd.c', key: {j: 'hashed'}, numInitialChunks: "
                                                            + shards + "}"));
                        } finally {
                            done.set(true);
                        }
                    },
                    () -> {
                        while (!done.get()) {
                            cluster.write(json(
                                    "{update: 'c', updates: [{q: {_id: %1$d, k: %1$d, j: %1$d}, u: {$inc: {n: 1}}}]}",
                                    writes.getAndIncrement() % nextId));
                            cluster.pause(Duration.ofMillis(5));
                        }
                    }));
            System.out.println(writes + " writes, " + (cluster.network().framesSent() - frames) + " requests");
            assertThat(cluster.client()
                            .all(
                                    "d",
                                    BsonDocument.parse(
                                            "{aggregate: 'c', pipeline: [{$group: {_id: 0, n: {$sum: '$n'}}}], cursor: {}}"))
                            .getFirst()
                            .getNumber("n")
                            .longValue())
                    .isEqualTo(writes.get());
        });
    }

    private void insert(CopyWorld cluster, int count, String padding) {
        for (int i = 0; i < count; i++) {
            cluster.write(
                    json("{insert: 'c', documents: [{_id: %1$d, k: %1$d, j: %1$d, pad: '%2$s'}]}", nextId++, padding));
        }
    }
}
