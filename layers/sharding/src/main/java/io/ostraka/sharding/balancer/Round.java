package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The decisions of one round so far, shared by the steps of {@link BalancerPolicy}. Not thread-safe. */
@NullMarked
final class Round {
    final ClusterState state;
    final ClusterLoad load;
    final LoadLedger ledger;
    final List<BalancerPolicy.Move> moves = new ArrayList<>();
    final List<HotSpot> hotSpots = new ArrayList<>();
    final Set<ShardId> tooCostly = new HashSet<>();
    final Set<ShardId> donors = new HashSet<>();
    final Set<ShardId> recipients = new HashSet<>();
    private final Map<ShardId, Long> totalBytes = new HashMap<>();

    Round(ClusterState state, ClusterLoad load) {
        this.state = state;
        this.load = load;
        ledger = new LoadLedger(state, load);
        state.collections()
                .forEach(collection ->
                        collection.bytes().forEach((shard, bytes) -> totalBytes.merge(shard, bytes, Long::sum)));
    }

    long totalBytes(ShardId shard) {
        return totalBytes.getOrDefault(shard, 0L);
    }

    void add(BalancerPolicy.Move move) {
        moves.add(move);
        donors.add(move.from());
        recipients.add(move.to());
        ledger.apply(move);
    }
}
