package io.ostraka.sharding.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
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
 *
 */
@NullMarked
public record ClusterLoad(
        List<Sample> samples,
        Set<UUID> balanced,
        Set<ShardId> unsampled,
        boolean maySplit,
        History history,
        RangeSizes sizes) {
    /** The observation window has this many periods, and a load must be present in each. */
    public static final int PERIODS = 4;

    public static final ClusterLoad NONE = new ClusterLoad(
            List.of(),
            Set.of(),
            Set.of(),
            false,
            new History(Set.of(), Set.of(), List.of(), List.of()),
            (_, _) -> OptionalLong.empty());

    /**
     * One sampled operation.
     *
     * @param shard the shard that served it
     * @param key the encoded {@code bound}, or empty if the operation has no current shard key
     * @param period 0 for the oldest period
     * @param rate the operations per second that it stands for in its period
     * @param member the colocated collection that it ran on, if {@code collection} is its group's leader
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Sample(
            ShardId shard,
            UUID collection,
            byte[] key,
            RawDocument bound,
            int period,
            double rate,
            Optional<GroupMember> member) {
        public Sample(ShardId shard, UUID collection, byte[] key, RawDocument bound, int period, double rate) {
            this(shard, collection, key, bound, period, rate, Optional.empty());
        }
    }

    /** A member of a colocation group that shares so many leading key fields. */
    public record GroupMember(Namespace namespace, int sharedFields) {}

    /** A range that left {@code origin} because of its load. {@code bytes} is 0 if it had already left. */
    public record MovedRange(UUID collection, KeyRange range, ShardId origin, long bytes) {}

    /**
     * The results of earlier rounds.
     *
     * @param relieving the shards that gave up load in the previous round
     * @param deferred the shards whose ranges were recently measured and found too costly to move
     * @param placed the ranges that moved for their load
     * @param cooled the placed ranges that have been idle for long
     */
    public record History(
            Set<ShardId> relieving, Set<ShardId> deferred, List<MovedRange> placed, List<MovedRange> cooled) {}

    /** Measures the bytes in a part of a chunk. The result is empty if its shard does not reply. */
    public interface RangeSizes {
        OptionalLong bytes(ClusterState.Collection collection, ChunkPart part);
    }

    /** Returns this load for a report, which defers no shard. */
    ClusterLoad forReport(Set<ShardId> shards) {
        return new ClusterLoad(
                samples,
                balanced,
                unsampled,
                maySplit,
                new History(shards, Set.of(), history.placed(), history.cooled()),
                sizes);
    }
}
