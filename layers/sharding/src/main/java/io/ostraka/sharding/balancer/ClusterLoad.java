package io.ostraka.sharding.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The load that the balancer weighs.
 *
 * @param samples the recent operations on all shards
 * @param balanced the collections with {@code balanceByLoad}
 * @param unsampled the shards whose load is unknown
 * @param maySplit whether a part of a chunk may move
 * @param relieving the shards that gave up load in the previous round
 * @param cooled ranges that moved for their load and have been idle for long
 */
@NullMarked
public record ClusterLoad(
        List<Sample> samples,
        Set<UUID> balanced,
        Set<ShardId> unsampled,
        boolean maySplit,
        Set<ShardId> relieving,
        List<MovedRange> cooled,
        RangeSizes sizes) {
    /** The observation window has this many periods, and a load must be present in each. */
    public static final int PERIODS = 4;

    public static final ClusterLoad NONE =
            new ClusterLoad(List.of(), Set.of(), Set.of(), false, Set.of(), List.of(), (_, _) -> 0);

    /**
     * One sampled operation.
     *
     * @param shard the shard that served it
     * @param key the encoded {@code bound}, or empty if the operation has no current shard key
     * @param period 0 for the oldest period
     * @param rate the operations per second that it stands for in its period
     */
    public record Sample(ShardId shard, UUID collection, byte[] key, RawDocument bound, int period, double rate) {}

    /** A range, and the shard that it left because of its load. */
    public record MovedRange(UUID collection, KeyRange range, ShardId origin) {}

    /** Measures the bytes in a part of a chunk. */
    public interface RangeSizes {
        long bytes(ClusterState.Collection collection, ChunkPart part);
    }

    ClusterLoad withRelieving(Set<ShardId> shards) {
        return new ClusterLoad(samples, balanced, unsampled, maySplit, shards, cooled, sizes);
    }
}
