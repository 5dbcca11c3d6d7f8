package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.protocol.ChunkRequests.ChunkSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.ChunkSizesReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the simulated time and the storage reads that sharding, balancing and counting existing documents take. */
class ExistingDataTest {
    private static final String SHARD = "{shardCollection: 'd.c', key: {k: 1}, uniqueIds: false}";
    /** The command of a driver's {@code countDocuments}. */
    private static final String COUNT =
            "{aggregate: 'c', pipeline: [{$match: %s}, {$group: {_id: 1, n: {$sum: 1}}}], hint: 'k_1', cursor: {}}";

    private static final String BLOCK_READS = "blocks read";

    @Test
    void migrationsFollowTheSplitAndEachOtherWithoutAPause() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            load(cluster, 80, 100_000);
            cluster.admin("{balancerStart: 1}");
            cluster.pause(Duration.ofSeconds(1));
            cluster.admin(SHARD);
            assertThat(cluster.client().untilKnown("admin", BsonDocument.parse("{balancerCollectionStatus: 'd.c'}")))
                    .containsEntry("firstComplianceViolation", new BsonString("chunksImbalance"));
            // An idle balancer starts its next round after 10 s.
            cluster.pause(Duration.ofSeconds(5));
            assertThat(changes(cluster, "moveChunk.commit")).hasSizeGreaterThanOrEqualTo(7);
            assertThat(cluster.client()
                            .untilKnown("admin", BsonDocument.parse("{balancerCollectionStatus: 'd.c'}"))
                            .getBoolean("balancerCompliant")
                            .getValue())
                    .isTrue();
        });
    }

    @Test
    void aLargeChunkIsSplitInBatches() {
        CopyWorld.simulate(1, Mutant.NONE, cluster -> {
            load(cluster, 220, 270_000);
            cluster.admin(SHARD);
            cluster.pause(Duration.ofSeconds(5));
            assertThat(changes(cluster, "multi-split").stream()
                            .map(change ->
                                    change.getDocument("details").getInt32("of").getValue())
                            .distinct())
                    .containsExactlyInAnyOrder(101, 20);
            assertThat(chunks(cluster)).hasSize(220);
        });
    }

    @Test
    @Tag("long")
    void theAutoMergerCountsOnlyTheChunksThatItMerges() {
        // One round of the auto-merger, as soon as the chunks have settled.
        Balancer.Limits usual = Balancer.Limits.DEFAULT;
        Duration interval = usual.settled().plusMinutes(1);
        var limits =
                new Balancer.Limits(usual.afterWork(), usual.idle(), interval, usual.settled(), usual.indexLooks());
        CopyWorld.simulate(1, Mutant.NONE, limits, cluster -> {
            load(cluster, 60_000, 10);
            cluster.admin(SHARD);
            cluster.pause(Duration.ofSeconds(5));
            int chunks = chunks(cluster).size();
            assertThat(chunks).isGreaterThan(3);
            cluster.admin("{split: 'd.c', middle: {k: 500}}");
            cluster.admin("{split: 'd.c', middle: {k: 1000}}");
            compact(cluster);
            long scan = blocksRead(cluster, () -> count(cluster, "{}", 60_000));

            BsonDocument all = BsonDocument.parse("{min: {k: {$minKey: 1}}, max: {k: {$maxKey: 1}}}");
            BsonDocument estimate = new ChunkSizesRequest(Namespace.parse("d.c"), List.of(all), true).toBson();
            assertThat(blocksRead(
                            cluster,
                            () -> assertThat(ChunkSizesReply.parse(cluster.world()
                                                    .clientOfShard(0)
                                                    .untilKnown("admin", estimate))
                                            .bytes())
                                    .containsExactly(60_000L * 44)))
                    .as(BLOCK_READS)
                    .isLessThan(scan / 4);

            List<BsonDocument> counted = new ArrayList<>();
            cluster.network().observe(frame -> {
                if (CopyWorld.mentions(frame, ChunkSizesRequest.NAME) && !CopyWorld.mentions(frame, "estimate")) {
                    CostMeter.bodyOf(frame).getArray("ranges").forEach(range -> counted.add(range.asDocument()));
                }
            });
            cluster.admin("{balancerStart: 1}");
            cluster.pause(interval.plusMinutes(1));
            assertThat(chunks(cluster).size()).isBetween(chunks, chunks + 1);
            assertThat(counted).hasSizeBetween(2, 3);
        });
    }

    @Test
    void aHintedCountOfAllDocumentsInKeyOrderReadsNone() {
        CopyWorld.simulate(2, Mutant.NONE, cluster -> {
            cluster.admin(SHARD);
            load(cluster, 400, 2_000);
            compact(cluster);
            long scan = blocksRead(cluster, () -> count(cluster, "{k: {$gte: 1}}", 399));
            assertThat(blocksRead(cluster, () -> count(cluster, "{}", 400)))
                    .as(BLOCK_READS)
                    .isLessThan(scan / 4);

            cluster.write("{delete: 'c', deletes: [{q: {k: 7}, limit: 1}]}");
            count(cluster, "{}", 399);
            boolean committed = cluster.world().client().begin(cluster.client()).run(transaction -> {
                var _ = transaction.statement("{insert: 'c', documents: [{k: -1}, {k: -2}]}");
                cluster.write("{delete: 'c', deletes: [{q: {k: 8}, limit: 1}]}");
                assertThat(transaction
                                .statement(json(COUNT, "{}"))
                                .getDocument("cursor")
                                .getArray("firstBatch"))
                        .containsExactly(BsonDocument.parse("{_id: 1, n: 401}"));
                count(cluster, "{}", 398);
            });
            assertThat(committed).isTrue();
            cluster.admin("{moveRange: 'd.c', min: {k: 300}, max: {k: {$maxKey: 1}}, toShard: 'shard1'}");
            count(cluster, "{}", 400);
        });
    }

    /** Inserts the keys from 0 in an order that is unrelated to them, and sets a chunk size of 1 MB. */
    private static void load(CopyWorld cluster, int documents, int bytes) {
        var _ = cluster.client()
                .untilKnown(
                        "config",
                        BsonDocument.parse(
                                "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: 1}}, upsert: true}]}"));
        List<Integer> keys =
                new ArrayList<>(IntStream.range(0, documents).boxed().toList());
        Collections.shuffle(keys, new Random(1));
        int perBatch = Math.min(10_000, (4 << 20) / bytes);
        for (int from = 0; from < documents; from += perBatch) {
            BsonArray batch = new BsonArray(keys.subList(from, Math.min(documents, from + perBatch)).stream()
                    .map(key -> new BsonDocument("_id", new BsonInt32(key))
                            .append("k", new BsonInt32(key))
                            .append("filler", new BsonBinary(new byte[bytes])))
                    .toList());
            assertThat(cluster.client()
                            .untilKnown(
                                    World.DATABASE,
                                    new BsonDocument("insert", new BsonString("c")).append("documents", batch)))
                    .doesNotContainKey("writeErrors");
        }
        var _ = cluster.client()
                .untilKnown(
                        World.DATABASE,
                        BsonDocument.parse("{createIndexes: 'c', indexes: [{key: {k: 1}, name: 'k_1'}]}"));
    }

    private static void compact(CopyWorld cluster) {
        var _ = cluster.world()
                .clientOfShard(0)
                .untilKnown(World.DATABASE, BsonDocument.parse("{compact: 'c', force: true}"));
    }

    private static void count(CopyWorld cluster, String filter, int expected) {
        assertThat(cluster.client().all(World.DATABASE, BsonDocument.parse(json(COUNT, filter))))
                .extracting(result -> result.getNumber("n").intValue())
                .containsExactly(expected);
    }

    private static long blocksRead(CopyWorld cluster, Runnable work) {
        long before = blocksRead(cluster);
        work.run();
        return blocksRead(cluster) - before;
    }

    private static long blocksRead(CopyWorld cluster) {
        Map<String, Long> statistics =
                cluster.world().member(1).member().engine().statistics();
        return statistics.get("blockCacheHits") + statistics.get("blockCacheMisses");
    }

    private static List<BsonDocument> changes(CopyWorld cluster, String what) {
        return cluster.client()
                .all(
                        "config",
                        BsonDocument.parse(
                                json("{find: 'changelog', batchSize: 1000, filter: {ns: 'd.c', what: '%s'}}", what)));
    }

    private static List<BsonDocument> chunks(CopyWorld cluster) {
        return cluster.client()
                .all(
                        "config",
                        BsonDocument.parse("{find: 'chunks', batchSize: 1000, filter: {'min.k': {$exists: true}}}"));
    }
}
