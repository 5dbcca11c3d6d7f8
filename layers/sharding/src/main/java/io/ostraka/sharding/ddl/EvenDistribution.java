package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.placement.ShortestBound;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.ddl.Distribution.Home;
import io.ostraka.sharding.ddl.Distribution.Sample;
import io.ostraka.sharding.ddl.Distribution.Weighed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses chunks that give the shards of each zone equal shares of its data, as the balancer would. The keys outside
 * all zones count as one more zone. Single use.
 */
@NullMarked
public final class EvenDistribution {
    /** Evenly spaced hashes stand in for the sample of a hashed key. */
    private static final int HASHES_PER_SHARD = 500;

    /** The sampled keys of one zone. */
    private static final class Share {
        final List<ShardId> shards;
        final List<Weighed> keys = new ArrayList<>();
        double weight;

        Share(List<ShardId> shards) {
            this.shards = shards;
        }
    }

    private record Start(BsonDocument bound, ShardId shard) {}

    private final ShardKey key;
    private final List<Share> shares = new ArrayList<>();
    private final NavigableMap<byte[], Share> shareByMin = new TreeMap<>(Arrays::compareUnsigned);
    private final NavigableMap<byte[], Start> chunks = new TreeMap<>(Arrays::compareUnsigned);

    private EvenDistribution(ShardKey key, List<List<Home>> zones, List<ShardId> others) {
        this.key = key;
        List<Home> homes = zones.stream().flatMap(List::stream).toList();
        // This placement remains for the zones in which no key was sampled.
        for (ReshardPlan.Part part : Distribution.of(key, 1, List.of(), homes, others)) {
            chunks.put(key.bounds().encode(part.min()), new Start(part.min(), part.shard()));
        }
        for (List<Home> zone : zones) {
            Share share = addShare(zone.getFirst().shards());
            for (Home home : zone) {
                chunks.subMap(key.bounds().encode(home.min()), key.bounds().encode(home.max()))
                        .keySet()
                        .forEach(min -> shareByMin.putIfAbsent(min, share));
            }
        }
        Share unzoned = addShare(others);
        chunks.keySet().forEach(min -> shareByMin.putIfAbsent(min, unzoned));
    }

    /**
     * Returns at least {@code minChunks} chunks in key order, if the samples have enough distinct keys.
     *
     * @param samples ignored if the key starts with a hashed field
     * @param zones the ranges of each zone
     * @param others the shards for the keys outside all zones
     */
    public static List<ReshardPlan.Part> of(
            ShardKey key, int minChunks, List<Sample> samples, List<List<Home>> zones, List<ShardId> others) {
        if (!key.isHashed(0)) {
            return new EvenDistribution(key, zones, others).divide(minChunks, samples);
        }
        if (zones.isEmpty() && !others.isEmpty()) {
            return Distribution.of(
                    key, Math.ceilDiv(minChunks, others.size()) * others.size(), List.of(), List.of(), others);
        }
        EvenDistribution distribution = new EvenDistribution(key, zones, others);
        long shards = distribution.shares.stream()
                .flatMap(share -> share.shards.stream())
                .distinct()
                .count();
        int count = (int) shards * HASHES_PER_SHARD;
        return distribution.divide(
                minChunks, List.of(new Sample(InitialChunks.bounds(key, count).subList(0, count), count)));
    }

    private Share addShare(List<ShardId> shards) {
        shares.add(new Share(shards));
        return shares.getLast();
    }

    private List<ReshardPlan.Part> divide(int minChunks, List<Sample> samples) {
        double total = 0;
        for (Weighed sampled : Distribution.weigh(key, samples)) {
            Share share =
                    Objects.requireNonNull(shareByMin.floorEntry(sampled.at())).getValue();
            share.keys.add(sampled);
            share.weight += sampled.weight();
            total += sampled.weight();
        }
        for (Share share : shares) {
            if (share.weight > 0) {
                int shards = share.shards.size();
                cut(share, shards * (int) Math.ceil(minChunks * (share.weight / total) / shards));
                assign(share);
            }
        }
        List<ReshardPlan.Part> parts = new ArrayList<>();
        chunks.forEach((min, start) -> {
            Map.Entry<byte[], Start> next = chunks.higherEntry(min);
            parts.add(new ReshardPlan.Part(
                    start.bound(),
                    next == null ? key.bounds().max() : next.getValue().bound(),
                    start.shard()));
        });
        return parts;
    }

    private void cut(Share share, int count) {
        NavigableMap<byte[], BsonDocument> sampled = new TreeMap<>(Arrays::compareUnsigned);
        share.keys.forEach(each -> sampled.put(each.at(), each.bound()));
        for (Weighed quantile : Distribution.quantiles(share.keys, count)) {
            Map.Entry<byte[], BsonDocument> previous = sampled.lowerEntry(quantile.at());
            Map.Entry<byte[], Start> start = Objects.requireNonNull(chunks.floorEntry(quantile.at()));
            if (!Arrays.equals(quantile.at(), key.highest()) && !Arrays.equals(quantile.at(), start.getKey())) {
                BsonDocument lower = previous != null && Arrays.compareUnsigned(previous.getKey(), start.getKey()) > 0
                        ? previous.getValue()
                        : start.getValue().bound();
                BsonDocument bound =
                        key.isHashed(0) ? quantile.bound() : ShortestBound.between(key, lower, quantile.bound());
                chunks.put(key.bounds().encode(bound), new Start(bound, share.shards.getFirst()));
            }
        }
    }

    /** Gives each chunk with sampled keys to the shard whose share contains the middle of its data. */
    private void assign(Share share) {
        NavigableMap<byte[], Double> weights = new TreeMap<>(Arrays::compareUnsigned);
        share.keys.forEach(sampled -> weights.merge(chunks.floorKey(sampled.at()), sampled.weight(), Double::sum));
        double before = 0;
        for (Map.Entry<byte[], Double> chunk : weights.entrySet()) {
            int position = (int) ((before + chunk.getValue() / 2) / share.weight * share.shards.size());
            ShardId shard = share.shards.get(Math.min(position, share.shards.size() - 1));
            chunks.computeIfPresent(chunk.getKey(), (_, start) -> new Start(start.bound(), shard));
            before += chunk.getValue();
        }
    }
}
