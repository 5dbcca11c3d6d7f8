package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterLoad.MovedRange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Remembers the ranges that moved for their load, and when each was last warm. Thread-safe. */
@NullMarked
public final class LoadMoves {
    /** Sampled keys have at most 4 KiB, which limits the memory to 8 MiB. */
    private static final int MAX_RANGES = 1_000;

    private final SequencedMap<MovedRange, Long> lastWarmMillis = new LinkedHashMap<>();
    private Set<ShardId> relieving = Set.of();

    /** Records a finished round: its inputs and the moves that it committed. */
    public synchronized void record(
            ClusterState state, ClusterLoad load, List<BalancerPolicy.Move> moves, long nowMillis) {
        relieving = BalancerPolicy.relieved(moves);
        if (!lastWarmMillis.isEmpty()) {
            LoadLedger ledger = new LoadLedger(state, load);
            lastWarmMillis
                    .keySet()
                    .removeIf(moved -> chunk(state, moved)
                            .filter(chunk -> !chunk.owner().equals(moved.origin()))
                            .isEmpty());
            // A cooled range that could not return waits for another period, so that it is not measured in every round.
            Set<MovedRange> declined = moves.isEmpty() ? Set.copyOf(load.cooled()) : Set.of();
            lastWarmMillis.replaceAll((moved, millis) -> declined.contains(moved)
                            || ledger.isWarm(
                                    moved.collection(),
                                    chunk(state, moved).orElseThrow().range())
                    ? Long.valueOf(nowMillis)
                    : millis);
        }
        moves.stream()
                .filter(move -> move.reason() == BalancerPolicy.Reason.LOAD)
                .forEach(move -> add(move, nowMillis));
    }

    private static Optional<Chunk> chunk(ClusterState state, MovedRange moved) {
        return state.collection(moved.collection())
                .flatMap(collection -> collection.chunkAt(moved.range().min()));
    }

    private void add(BalancerPolicy.Move move, long nowMillis) {
        UUID collection = move.collection().uuid();
        KeyRange range = move.part().range();
        ShardId origin = lastWarmMillis.keySet().stream()
                .filter(earlier -> earlier.collection().equals(collection)
                        && earlier.range().overlaps(range))
                .map(MovedRange::origin)
                .findFirst()
                .orElse(move.from());
        lastWarmMillis.put(new MovedRange(collection, range, origin), nowMillis);
        if (lastWarmMillis.size() > MAX_RANGES) {
            lastWarmMillis.pollFirstEntry();
        }
    }

    public synchronized Set<ShardId> relieving() {
        return relieving;
    }

    public synchronized List<MovedRange> coldSince(long millis) {
        return lastWarmMillis.entrySet().stream()
                .filter(entry -> entry.getValue() < millis)
                .map(Map.Entry::getKey)
                .toList();
    }
}
