package io.ostraka.sharding.placement;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The ownerships with which a collection is created in a {@link LocalPlacement}, or enters one. */
@NullMarked
public final class Ownerships {
    private Ownerships() {}

    /** Returns the ownership of a {@link LocalPlacement.Preparing} collection: every key is owned and blocked. */
    public static Ownership preparing(ShardKey key) {
        return Ownership.of(key, PlacementVersion.UNTRACKED, KeyRanges.of(List.of(allKeys(key))))
                .block(allKeys(key));
    }

    /** Returns the ownership of a {@link LocalPlacement.Reserved} name: every key is blocked, and none is owned. */
    public static Ownership reserved(ShardKey key) {
        return Ownership.of(key, PlacementVersion.UNTRACKED, KeyRanges.NONE).block(allKeys(key));
    }

    /** Returns the ownership of a {@link LocalPlacement.ReshardingCopy}, whose version is below that of every new chunk. */
    public static Ownership reshardingCopy(ReshardPlan plan) {
        return Ownership.of(plan.key(), new PlacementVersion(plan.newGeneration(), 0, 0), KeyRanges.NONE);
    }

    /** Returns the ownership of a {@link LocalPlacement.Tracked} collection, with nothing blocked. */
    public static Ownership tracked(RoutingTable table, ShardId shard) {
        return ranges(table, shard).withGlobalIndexes(table.head().globalIndexes());
    }

    /** Returns a shard's ranges without the global indexes, which only writers need. */
    public static Ownership ranges(RoutingTable table, ShardId shard) {
        return Ownership.of(table.key(), table.versionOf(shard), table.rangesOf(shard));
    }

    public static KeyRange allKeys(ShardKey key) {
        return new KeyRange(key.lowest(), key.highest());
    }
}
