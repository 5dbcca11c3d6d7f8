package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/** Compacts and shards every collection, and removes what blocks the balancer. The data must then become split, balanced and free of orphans. */
final class FinalState {
    /** A chunk is checked after each fifth of the chunk size, by estimates. */
    private static final double MAX_CHUNK_SIZES = 1.7;

    /** The balancer stops at a difference of one chunk size, or of its donor's mean chunk. */
    private static final int MAX_GAP_CHUNK_SIZES = 2;

    static final Action ACTION = new Action("split and balance", 0, "", Action.ALWAYS, FinalState::reach);

    private FinalState() {}

    private static void reach(Turn start) {
        Cluster cluster = start.cluster();
        TopologyActions.absent(cluster).stream()
                .filter(name -> !name.equals(Deployment.CONFIG))
                .forEach(name -> TopologyActions.addShard(cluster, name));
        for (Slot slot : List.copyOf(start.model().collections.keySet())) {
            Turn turn = start.on(slot);
            if (turn.collection().previousKey.isPresent()) {
                KeyActions.finalizeResharding(turn);
            }
            if (turn.collection().blocksMigrations) {
                ChunkActions.toggleMigrations(turn);
            }
            MaintenanceActions.compact(turn);
            KeyActions.shardIfPossible(turn);
        }
        ChunkActions.setChunkSize(cluster, start.model().scale().chunkMegabytes());
        ChunkActions.withBalancer(
                cluster, () -> ChunkActions.sharded(start.model()).forEach(slot -> awaitBalance(start.on(slot))));
        cluster.awaitNone("rangeDeletions");
        for (Slot slot : start.model().collections.keySet()) {
            BsonDocument stats = cluster.query(slot.database(), json("{collStats: '%s'}", slot.name()));
            assertThat(Documents.integer(stats, "numOrphanDocs"))
                    .as("%s", stats)
                    .isZero();
        }
    }

    static void assertCompliant(Cluster cluster, Slot slot) {
        assertThat(cluster.query("admin", json("{balancerCollectionStatus: '%s'}", slot)))
                .containsEntry("balancerCompliant", BsonBoolean.TRUE);
    }

    /** Computes the sizes from the model, because the cluster's own view of them is under test. */
    private static void awaitBalance(Turn turn) {
        Cluster cluster = turn.cluster();
        BsonDocument entry = cluster.tracked(turn.slot()).orElseThrow();
        ShardKey key = ShardKey.parse(entry.getDocument("key")).withMetadata(entry);
        NavigableMap<byte[], Long> bytesByKey = new TreeMap<>(Arrays::compareUnsigned);
        for (BsonDocument document : turn.collection().documents()) {
            RawDocument raw = RawDocument.of(document);
            bytesByKey.merge(key.keyOf(raw), (long) raw.size(), Long::sum);
        }
        long chunkBytes = turn.model().scale().chunkBytes();
        cluster.eventually(() -> {
            assertCompliant(cluster, turn.slot());
            Map<String, Long> bytesByShard = new HashMap<>();
            cluster.shards().stream()
                    .filter(shard -> Residency.holdsData(cluster, shard))
                    .forEach(shard -> bytesByShard.put(shard, 0L));
            long unsplittable = 0;
            for (BsonDocument chunk : cluster.chunks(turn.slot())) {
                Map<byte[], Long> keys = bytesByKey.subMap(
                        key.bounds().encode(chunk.getDocument("min")),
                        key.bounds().encode(chunk.getDocument("max")));
                long bytes = keys.values().stream().mapToLong(Long::longValue).sum();
                if (keys.size() > 1 && !entry.containsKey("colocation")) {
                    assertThat(bytes)
                            .as("the bytes of %s in %s", turn.slot(), chunk)
                            .isLessThan((long) (MAX_CHUNK_SIZES * chunkBytes));
                } else if (bytes >= chunkBytes) {
                    unsplittable += bytes;
                }
                bytesByShard.merge(chunk.getString("shard").getValue(), bytes, Long::sum);
            }
            assertThat(Collections.max(bytesByShard.values()) - Collections.min(bytesByShard.values()))
                    .as("the gap between the shards of %s, which hold %s", turn.slot(), bytesByShard)
                    .isLessThanOrEqualTo(MAX_GAP_CHUNK_SIZES * chunkBytes + unsplittable);
        });
    }
}
