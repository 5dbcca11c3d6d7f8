package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The lower bounds of one collection's chunks by zone and shard, for all passes of a round. It reads the chunks at most
 * once, and not at all to count those of a collection without zones. Not thread-safe.
 */
@NullMarked
final class ZoneChunks {
    private final ClusterState.Collection collection;
    private final Map<Optional<String>, Map<ShardId, List<byte[]>>> bounds = new HashMap<>();

    ZoneChunks(ClusterState.Collection collection) {
        this.collection = collection;
    }

    int count(Optional<String> zone, ShardId shard) {
        return bounds.isEmpty() && collection.zones().isEmpty()
                ? collection.table().chunksOf(shard)
                : lowerBounds(zone, shard).size();
    }

    /** Returns the bounds in key order. */
    List<byte[]> lowerBounds(Optional<String> zone, ShardId shard) {
        if (bounds.isEmpty()) {
            read();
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

    /** Merges the chunks with the zone ranges, which are both in key order. */
    private void read() {
        RoutingTable table = collection.table();
        Map<ShardId, List<byte[]>> unzoned = group(Optional.empty());
        byte[] next = table.key().lowest();
        for (Zone zone : collection.zones()) {
            Map<ShardId, List<byte[]>> zoned = group(Optional.of(zone.name()));
            while (Arrays.compareUnsigned(next, zone.range().max()) < 0) {
                Chunk chunk = table.chunkOf(next);
                next = add(zone.range().covers(chunk.range()) ? zoned : unzoned, chunk);
            }
        }
        byte[] end = table.key().highest();
        while (Arrays.compareUnsigned(next, end) < 0) {
            next = add(unzoned, table.chunkOf(next));
        }
    }

    /** Returns the lower bound of the next chunk. */
    private static byte[] add(Map<ShardId, List<byte[]>> group, Chunk chunk) {
        group.computeIfAbsent(chunk.owner(), _ -> new ArrayList<>())
                .add(chunk.range().min());
        return chunk.range().max();
    }
}
