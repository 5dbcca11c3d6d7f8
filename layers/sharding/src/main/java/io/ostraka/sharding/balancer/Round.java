package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The decisions of one round so far, shared by the steps of {@link BalancerPolicy}. Not thread-safe. */
@NullMarked
final class Round {
    /** The cluster after the moves of the earlier passes. */
    ClusterState state;

    final ClusterLoad load;
    final RunningMigrations running;
    final LoadLedger ledger;
    final List<BalancerPolicy.Move> moves = new ArrayList<>();
    final List<HotSpot> hotSpots = new ArrayList<>();
    final Set<ShardId> tooCostly = new HashSet<>();
    /** The shards that may not donate any more in this pass. */
    final Set<ShardId> donors = new HashSet<>();
    /** The shards that may not receive any more in this pass. */
    final Set<ShardId> recipients = new HashSet<>();

    private final Map<ShardId, Long> totalBytes = new HashMap<>();
    private final Map<ShardId, List<BalancerPolicy.Move>> earlierMoves = new HashMap<>();
    private final Map<UUID, ZoneChunks> chunks = new HashMap<>();
    private int passStart;

    Round(ClusterState state, ClusterLoad load, RunningMigrations running) {
        this.running = running;
        donors.addAll(running.donors());
        recipients.addAll(running.recipients());
        this.state = state;
        this.load = load;
        ledger = new LoadLedger(state, load);
        state.collections()
                .forEach(collection ->
                        collection.bytes().forEach((shard, bytes) -> totalBytes.merge(shard, bytes, Long::sum)));
    }

    ZoneChunks chunks(ClusterState.Collection collection) {
        return chunks.computeIfAbsent(collection.uuid(), _ -> new ZoneChunks(collection));
    }

    long totalBytes(ShardId shard) {
        return totalBytes.getOrDefault(shard, 0L);
    }

    boolean isFirstPass() {
        return passStart == 0;
    }

    /** Returns the moves of the earlier passes in which a shard takes part. */
    List<BalancerPolicy.Move> earlierMoves(ShardId shard) {
        return earlierMoves.getOrDefault(shard, List.of());
    }

    /**
     * Lets shards with spare capacity take one more move, and returns whether any has. A shard keeps its direction, so no
     * range moves twice.
     */
    boolean nextPass() {
        List<BalancerPolicy.Move> added = moves.subList(passStart, moves.size());
        // A move for load can split a chunk, and its effect should be measured before the next decision.
        if (added.isEmpty()
                || added.stream().anyMatch(move -> move.reason() == BalancerPolicy.Reason.LOAD)
                || state.shards().stream().allMatch(shard -> shard.maxMigrations() == 1)) {
            return false;
        }
        for (BalancerPolicy.Move move : added) {
            chunks(move.collection()).apply(move);
            state = state.after(move);
            totalBytes.merge(move.to(), move.bytes(), Long::sum);
            earlierMoves.computeIfAbsent(move.from(), _ -> new ArrayList<>()).add(move);
            earlierMoves.computeIfAbsent(move.to(), _ -> new ArrayList<>()).add(move);
        }
        passStart = moves.size();
        donors.clear();
        recipients.clear();
        donors.addAll(running.donors());
        recipients.addAll(running.recipients());
        for (BalancerPolicy.Move move : moves) {
            donors.add(move.to());
            recipients.add(move.from());
        }
        for (ClusterState.Shard shard : state.shards()) {
            if (earlierMoves(shard.id()).size() >= shard.maxMigrations()) {
                donors.add(shard.id());
                recipients.add(shard.id());
            }
        }
        return true;
    }

    /** Whether the recipient's disk holds a range with those of the earlier passes, in both the log and the store. */
    boolean hasRoomFor(BalancerPolicy.Move move) {
        long bytes = Stream.concat(earlierMoves(move.to()).stream(), Stream.of(move))
                .mapToLong(each -> Math.max(each.bytes(), each.collection().chunkBytes()))
                .sum();
        return state.shards().stream()
                .anyMatch(shard -> shard.id().equals(move.to()) && shard.freeBytes() >= 2 * bytes);
    }

    void add(BalancerPolicy.Move move) {
        moves.add(move);
        donors.add(move.from());
        recipients.add(move.to());
        ledger.apply(move);
    }
}
