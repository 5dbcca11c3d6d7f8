package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One collection's chunks by zone and shard, for all passes of a round. It lists them only once a chunk has to move.
 * Not thread-safe.
 */
@NullMarked
final class ZoneChunks {
    private record Counts(List<Zone> zones, Map<Optional<String>, Map<ShardId, Integer>> chunks) {}

    /** Spares idle rounds and status commands a scan of an unchanged table. An entry is collected with its table. */
    private static final Map<RoutingTable, Counts> COUNTED = Collections.synchronizedMap(new WeakHashMap<>());

    private final ClusterState.Collection collection;
    private final Map<Optional<String>, Map<ShardId, List<byte[]>>> bounds = new HashMap<>();

    private @Nullable Counts counts;

    ZoneChunks(ClusterState.Collection collection) {
        this.collection = collection;
    }

    int count(Optional<String> zone, ShardId shard) {
        if (!bounds.isEmpty()) {
            return lowerBounds(zone, shard).size();
        }
        return collection.zones().isEmpty()
                ? collection.table().chunksOf(shard)
                : counts().chunks().getOrDefault(zone, Map.of()).getOrDefault(shard, 0);
    }

    private Counts counts() {
        if (counts == null) {
            Counts known = COUNTED.get(collection.table());
            if (known == null || !known.zones().equals(collection.zones())) {
                Map<Optional<String>, Map<ShardId, Integer>> chunks = new HashMap<>();
                scan((zone, chunk) ->
                        chunks.computeIfAbsent(zone, _ -> new HashMap<>()).merge(chunk.owner(), 1, Integer::sum));
                known = new Counts(collection.zones(), chunks);
                COUNTED.put(collection.table(), known);
            }
            counts = known;
        }
        return counts;
    }

    /** Returns the bounds in key order. */
    List<byte[]> lowerBounds(Optional<String> zone, ShardId shard) {
        if (bounds.isEmpty()) {
            scan((name, chunk) -> group(name)
                    .computeIfAbsent(chunk.owner(), _ -> new ArrayList<>())
                    .add(chunk.range().min()));
        }
        return bounds.getOrDefault(zone, Map.of()).getOrDefault(shard, List.of());
    }

    /** Whether the shard has a chunk of the zone that starts at this key. */
    boolean startsAt(Optional<String> zone, ShardId shard, byte[] key) {
        return search(lowerBounds(zone, shard), key) >= 0;
    }

    /** Returns the lower bound of the shard's last chunk of the zone that starts below this key. */
    Optional<byte[]> before(Optional<String> zone, ShardId shard, byte[] key) {
        List<byte[]> sorted = lowerBounds(zone, shard);
        int found = search(sorted, key);
        int position = found >= 0 ? found - 1 : -found - 2;
        return position < 0 ? Optional.empty() : Optional.of(sorted.get(position));
    }

    /** Applies the move of a whole chunk. */
    void apply(BalancerPolicy.Move move) {
        Optional<String> zone = collection.zoneOf(move.part().range());
        byte[] min = move.part().range().min();
        List<byte[]> donor = lowerBounds(zone, move.from());
        donor.remove(search(donor, min));
        List<byte[]> recipient = group(zone).computeIfAbsent(move.to(), _ -> new ArrayList<>());
        recipient.add(-search(recipient, min) - 1, min);
    }

    private static int search(List<byte[]> sorted, byte[] key) {
        return Collections.binarySearch(sorted, key, Arrays::compareUnsigned);
    }

    private Map<ShardId, List<byte[]>> group(Optional<String> zone) {
        return bounds.computeIfAbsent(zone, _ -> new HashMap<>());
    }

    /** Visits each chunk with its zone, by merging the chunks with the zone ranges. */
    private void scan(BiConsumer<Optional<String>, Chunk> visitor) {
        Deque<Zone> ahead = new ArrayDeque<>(collection.zones());
        RoutingTable table = collection.table();
        table.changedSince(-1, table.key().lowest()).forEach(chunk -> {
            while (!ahead.isEmpty()
                    && Arrays.compareUnsigned(
                                    ahead.getFirst().range().max(),
                                    chunk.range().max())
                            < 0) {
                ahead.removeFirst();
            }
            boolean covered = !ahead.isEmpty() && ahead.getFirst().range().covers(chunk.range());
            visitor.accept(covered ? Optional.of(ahead.getFirst().name()) : Optional.empty(), chunk);
        });
    }
}
