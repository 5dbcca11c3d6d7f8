package io.ostraka.sharding.placement;

import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.state.RangeDeletionTask;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** An input of {@link PlacementTransitions}. */
@NullMarked
sealed interface PlacementEvent {
    /**
     * The config servers have described the name.
     *
     * @param endsDdl whether the DDL operation that blocked the collection has finished
     * @param cleanup when the orphans of a migration that turns out to be committed may be deleted
     */
    record Refresh(RoutingReply routing, ShardId shard, boolean endsDdl, RangeDeletionTask.Schedule cleanup)
            implements PlacementEvent {}

    /**
     * The config servers have committed a resharding.
     *
     * @param copy the state of the resharding's hidden collection
     * @param time the cluster time before this change, from which a revert applies the oplog
     */
    record CommitResharding(ReshardPlan plan, RoutingTable table, ShardId shard, LocalPlacement copy, long time)
            implements PlacementEvent {}

    /** A collection is about to get its first chunks on this shard, which is not the one that prepared it. */
    record JoinDdl(Holder.Ddl holder) implements PlacementEvent {}

    record BlockWrites(Holder holder) implements PlacementEvent {}

    /**
     * A donor is about to let the config servers commit.
     *
     * @param transferred the documents that a migration's recipient has counted
     */
    record BlockReads(Holder holder, DocumentSum transferred) implements PlacementEvent {}

    record Release(Holder holder, CriticalSection.Exit exit) implements PlacementEvent {}

    record DropLeftover(UUID collection, Leftover reason) implements PlacementEvent {}
}
