package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterLoad.MovedRange;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Remembers the ranges that moved for their load, and when each was last warm. Thread-safe. */
@NullMarked
public final class LoadMoves {
    /** Limits the memory to about 8 MiB with the longest sampled keys. */
    private static final int MAX_RANGES = 1_000;

    private static final long DEFERRAL_MILLIS = 120_000;

    private final SequencedMap<MovedRange, Long> lastWarmMillis = new LinkedHashMap<>();
    private final Map<ShardId, Long> deferredUntilMillis = new HashMap<>();
    private Set<ShardId> relieving = Set.of();

    /** Adds the ranges that an earlier config server primary moved. Their cooling starts again. */
    public synchronized void restore(List<MovedRange> ranges, long nowMillis) {
        ranges.forEach(moved -> lastWarmMillis.put(moved, nowMillis));
    }

    public synchronized List<MovedRange> ranges() {
        return List.copyOf(lastWarmMillis.keySet());
    }

    /** Records a finished round: its inputs, its plan and the moves that it committed. */
    public synchronized void record(
            ClusterState state,
            ClusterLoad load,
            BalancerPolicy.Plan plan,
            List<BalancerPolicy.Move> moves,
            long nowMillis) {
        relieving = BalancerPolicy.relieved(moves);
        deferredUntilMillis.values().removeIf(until -> until <= nowMillis);
        plan.tooCostly().forEach(shard -> deferredUntilMillis.put(shard, nowMillis + DEFERRAL_MILLIS));
        if (!lastWarmMillis.isEmpty()) {
            LoadLedger ledger = new LoadLedger(state, load);
            // Cooled ranges that an idle round did not return become ordinary chunks.
            boolean idle = plan.moves().isEmpty() && load.unsampled().isEmpty();
            for (MovedRange moved : ranges()) {
                List<Chunk> chunks = state.collection(moved.collection())
                        .filter(collection -> load.balanced().contains(collection.uuid()))
                        .map(collection -> collection.displaced(moved))
                        .orElse(List.of());
                if (chunks.stream().anyMatch(chunk -> ledger.isWarm(moved.collection(), chunk.range()))) {
                    lastWarmMillis.put(moved, nowMillis);
                } else if (chunks.isEmpty() || (idle && load.history().cooled().contains(moved))) {
                    lastWarmMillis.remove(moved);
                }
            }
        }
        addAll(moves, nowMillis);
    }

    /** Records the moves that were committed after their round had ended. */
    public synchronized void recordLate(List<BalancerPolicy.Move> moves, long nowMillis) {
        relieving = Stream.concat(relieving.stream(), BalancerPolicy.relieved(moves).stream())
                .collect(Collectors.toUnmodifiableSet());
        addAll(moves, nowMillis);
    }

    private void addAll(List<BalancerPolicy.Move> moves, long nowMillis) {
        moves.stream()
                .filter(move -> move.reason() == BalancerPolicy.Reason.LOAD)
                .forEach(move -> add(move, nowMillis));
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
        lastWarmMillis.put(
                new MovedRange(collection, range, origin, origin.equals(move.from()) ? move.bytes() : 0), nowMillis);
        if (lastWarmMillis.size() > MAX_RANGES) {
            lastWarmMillis.pollFirstEntry();
        }
    }

    /** Returns the input of the next round. Forgets the cooled ranges of collections that must not be merged. */
    public synchronized ClusterLoad.History history(long cooledBeforeMillis, Set<UUID> mergeable) {
        lastWarmMillis
                .entrySet()
                .removeIf(entry -> entry.getValue() < cooledBeforeMillis
                        && !mergeable.contains(entry.getKey().collection()));
        return new ClusterLoad.History(
                relieving,
                Set.copyOf(deferredUntilMillis.keySet()),
                ranges(),
                lastWarmMillis.entrySet().stream()
                        .filter(entry -> entry.getValue() < cooledBeforeMillis)
                        .map(Map.Entry::getKey)
                        .toList());
    }
}
