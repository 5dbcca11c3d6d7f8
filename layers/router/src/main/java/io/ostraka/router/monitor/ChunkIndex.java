package io.ostraka.router.monitor;

import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A collection's chunks by position. Routing tables hold only encoded bounds, so the few that are shown are fetched. */
@NullMarked
final class ChunkIndex {
    /** Takes eight bytes for each chunk. It must not refer to its table. */
    private record Positions(List<byte[]> lowerBounds, List<ShardId> owners) {
        static Positions of(RoutingTable table) {
            Positions positions = new Positions(new ArrayList<>(table.size()), new ArrayList<>(table.size()));
            table.changedSince(-1, table.key().lowest()).forEach(chunk -> {
                positions.lowerBounds.add(chunk.range().min());
                positions.owners.add(chunk.owner());
            });
            return positions;
        }
    }

    /** Lets the polls of an unchanged table share its positions, which are collected with it. */
    private static final Map<RoutingTable, Positions> KNOWN = Collections.synchronizedMap(new WeakHashMap<>());

    final RoutingTable table;
    private final List<byte[]> lowerBounds;
    private final List<ShardId> owners;

    ChunkIndex(RoutingTable table) {
        this.table = table;
        Positions positions = KNOWN.computeIfAbsent(table, Positions::of);
        lowerBounds = positions.lowerBounds();
        owners = positions.owners();
    }

    Chunk chunk(int position) {
        return table.chunkOf(lowerBounds.get(position));
    }

    /** Returns the position of the last bound that is not above the key. */
    static int floor(List<byte[]> bounds, byte[] key) {
        int found = Collections.binarySearch(bounds, key, Arrays::compareUnsigned);
        return found >= 0 ? found : Math.max(0, -found - 2);
    }

    int positionOf(byte[] key) {
        return floor(lowerBounds, key);
    }

    /** Returns the first position of each of at most {@code limit} equal groups, followed by the number of chunks. */
    List<Integer> groups(int limit) {
        return groups(0, lowerBounds.size(), limit);
    }

    static List<Integer> groups(int from, int to, int limit) {
        int count = Math.min(limit, to - from);
        return IntStream.rangeClosed(0, count)
                .mapToObj(group -> from + (int) ((long) group * (to - from) / count))
                .toList();
    }

    /** Counts the chunks between two positions by shard. */
    Map<String, Long> owners(int from, int to) {
        Map<String, long[]> counts = new HashMap<>();
        for (int i = from; i < to; i++) {
            counts.computeIfAbsent(owners.get(i).name(), _ -> new long[1])[0]++;
        }
        Map<String, Long> sorted = new TreeMap<>();
        counts.forEach((shard, count) -> sorted.put(shard, count[0]));
        return sorted;
    }

    /** Fetches the lower bounds at these positions. Throws ConflictingOperationInProgress if a chunk has changed. */
    IntFunction<BsonDocument> fetchBounds(Collection<Integer> positions, ClusterProbe probe) {
        Map<Integer, BsonDocument> bounds =
                new HashMap<>(Map.of(lowerBounds.size(), table.key().bounds().max()));
        Set<Long> versions = positions.stream()
                .filter(position -> position < lowerBounds.size())
                .map(position -> chunk(position).version())
                .collect(Collectors.toSet());
        for (BsonDocument chunk : probe.chunks(new FindChunksRequest(table.namespace(), versions))) {
            BsonDocument min = chunk.getDocument("min");
            if (List.copyOf(min.keySet()).equals(table.key().fields())) {
                bounds.put(
                        Collections.binarySearch(
                                lowerBounds, table.key().bounds().encode(min), Arrays::compareUnsigned),
                        min);
            }
        }
        if (!bounds.keySet().containsAll(positions)) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The chunks of '%s' changed while they were read. Retry the command.", table.namespace());
        }
        return position -> Objects.requireNonNull(bounds.get(position));
    }
}
