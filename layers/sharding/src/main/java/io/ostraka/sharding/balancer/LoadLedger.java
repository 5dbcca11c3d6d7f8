package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterLoad.Sample;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The load of each shard and chunk while one round is planned. A sample counts for the present owner of its key, so a
 * migration shows at once. Not thread-safe.
 */
@NullMarked
public final class LoadLedger {
    /** Operations per second that are not worth spreading. */
    private static final double MIN_TARGET = 40;

    /** A chunk with less than this share of a shard's target is cold. */
    private static final double COLD_SHARE = 0.0025;

    /** A move for size may fill a shard up to this multiple of its target, which is below an overload. */
    private static final double SIZE_MOVE_LIMIT = 1.08;

    record SampledChunk(ClusterState.Collection collection, Chunk chunk, List<Sample> samples, Rates rates) {
        void add(Sample sample) {
            samples.add(sample);
            rates.add(sample);
        }
    }

    private record ChunkId(UUID collection, KeyRange range) {}

    private final ClusterState state;
    private final Set<ShardId> unsampled;
    private final Map<ShardId, Rates> shards = new HashMap<>();
    private final Map<UUID, Rates> collections = new HashMap<>();
    private final Map<ChunkId, SampledChunk> chunks = new LinkedHashMap<>();
    private final Map<Optional<String>, Double> targets = new HashMap<>();

    public LoadLedger(ClusterState state, ClusterLoad load) {
        this.state = state;
        unsampled = load.unsampled();
        Map<UUID, ClusterState.Collection> byId = new HashMap<>();
        state.collections().forEach(collection -> byId.put(collection.uuid(), collection));
        SampledChunk last = null;
        for (Sample sample : load.samples()) {
            ClusterState.Collection collection = byId.get(sample.collection());
            // A key that is MaxKey in every field encodes as the end of the last chunk, where no range can start.
            if (collection == null
                    || sample.key().length == 0
                    || Arrays.equals(sample.key(), collection.table().key().highest())) {
                rates(sample.shard()).add(sample);
                continue;
            }
            if (last == null
                    || !last.collection().uuid().equals(sample.collection())
                    || !last.chunk().range().contains(sample.key())) {
                Chunk chunk = collection.table().chunkOf(sample.key());
                last = chunks.computeIfAbsent(
                        new ChunkId(sample.collection(), chunk.range()),
                        _ -> new SampledChunk(collection, chunk, new ArrayList<>(), new Rates()));
            }
            last.add(sample);
        }
        for (SampledChunk sampled : chunks.values()) {
            rates(sampled.chunk().owner()).add(sampled.rates());
            collections
                    .computeIfAbsent(sampled.collection().uuid(), _ -> new Rates())
                    .add(sampled.rates());
        }
        chunks.keySet().removeIf(id -> !load.balanced().contains(id.collection()));
    }

    /** Whether a shard's load is known. Other shards neither donate nor receive ranges for their load. */
    boolean isSampled(ShardId shard) {
        return !unsampled.contains(shard);
    }

    Rates rates(ShardId shard) {
        return shards.computeIfAbsent(shard, _ -> new Rates());
    }

    /** Returns a shard's operations per second on all collections. */
    public double rate(ShardId shard) {
        return rates(shard).typical();
    }

    /** Returns the load to assume for a recipient, which may just have become busy. */
    double expectedRate(ShardId shard) {
        return Math.max(rate(shard), rates(shard).latest());
    }

    /** Returns the load that each shard of a zone should have. */
    double target(Optional<String> zone) {
        return targets.computeIfAbsent(
                zone,
                _ -> Math.max(
                        MIN_TARGET,
                        state.shards().stream()
                                .filter(shard -> shard.accepts(zone) && isSampled(shard.id()))
                                .mapToDouble(shard -> rate(shard.id()))
                                .average()
                                .orElse(0)));
    }

    List<SampledChunk> chunksOf(ShardId shard) {
        return chunks.values().stream()
                .filter(each -> each.chunk().owner().equals(shard))
                .toList();
    }

    private double rateIn(UUID collection, KeyRange chunk, KeyRange range) {
        SampledChunk sampled = chunks.get(new ChunkId(collection, chunk));
        if (sampled == null) {
            return 0;
        }
        return range.equals(chunk)
                ? sampled.rates().mean()
                : Rates.of(sampled.samples().stream()
                                .filter(sample -> range.contains(sample.key()))
                                .toList())
                        .mean();
    }

    /** Whether a chunk carries a noticeable part of a lasting load on a collection that is balanced by load. */
    boolean isWarm(UUID collection, KeyRange chunk) {
        Rates total = collections.get(collection);
        return total != null
                && rateIn(collection, chunk, chunk) > COLD_SHARE * target(Optional.empty())
                && total.isSteady();
    }

    /** Whether a shard can receive a chunk without having to give up load afterwards. */
    boolean canAbsorb(ShardId shard, ClusterState.Collection collection, KeyRange chunk) {
        return !isWarm(collection.uuid(), chunk)
                || expectedRate(shard) + rateIn(collection.uuid(), chunk, chunk)
                        <= SIZE_MOVE_LIMIT * target(collection.zoneOf(chunk));
    }

    void apply(BalancerPolicy.Move move) {
        double rate = rateIn(
                move.collection().uuid(), move.chunk().range(), move.part().range());
        rates(move.from()).shift(-rate);
        rates(move.to()).shift(rate);
    }
}
