package io.ostraka.sharding.reshard;

import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Bell;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.mover.CloneBatchSize;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** A resharding as its donor knows it while it leads: who gets what, and whether writers wait. Safe for many threads. */
final class Donated {
    private final ReshardPlan plan;
    private final Map<ShardId, KeyRanges> ranges = new HashMap<>();
    private final Map<ShardId, CloneBatchSize> batchSizes = new ConcurrentHashMap<>();
    private final Bell bell = new Bell();
    private volatile long blockedAt = -1;
    private volatile OptionalLong blockedSince = OptionalLong.empty();

    Donated(ReshardPlan plan) {
        this.plan = plan;
        RoutingTable table = plan.table();
        plan.recipients().forEach(shard -> ranges.put(shard, table.rangesOf(shard)));
    }

    ReshardPlan plan() {
        return plan;
    }

    /** What a recipient gets; nothing for one that is none. */
    KeyRanges rangesOf(ShardId recipient) {
        return ranges.getOrDefault(recipient, KeyRanges.NONE);
    }

    CloneBatchSize batchSize(ShardId recipient) {
        return batchSizes.computeIfAbsent(recipient, _ -> new CloneBatchSize());
    }

    Bell bell() {
        return bell;
    }

    /** The cluster time of the last row there is, once writers wait; -1 while they do not. */
    long blockedAt() {
        return blockedAt;
    }

    /** Since when writers wait, in nanoseconds of the clock; empty if another leader made them wait. */
    OptionalLong blockedSince() {
        return blockedSince;
    }

    void blocksSince(long nanos) {
        blockedSince = OptionalLong.of(nanos);
    }

    void blockAt(long time) {
        blockedAt = time;
        bell.ring();
    }
}
