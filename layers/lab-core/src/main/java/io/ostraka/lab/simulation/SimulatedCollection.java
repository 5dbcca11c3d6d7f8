package io.ostraka.lab.simulation;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.balancer.SplitPointFinder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** The chunks of a collection that holds a growing prefix of the sample. Sizes are in bytes of the sample. */
@NullMarked
final class SimulatedCollection {

    private static final class ChunkState {
        private final byte[] min;
        private final int firstRank;
        private int endRank;
        private int shard;
        private long bytes;
        private long splitAtBytes;
        private boolean jumbo;
        private boolean pinned;

        ChunkState(byte[] min, int firstRank, int endRank, int shard) {
            this.min = min;
            this.firstRank = firstRank;
            this.endRank = endRank;
            this.shard = shard;
        }
    }

    private final ShardKey key;
    private final RoutingTable.Head head;
    private final List<SampledDocument> sample;
    private final SortedKeys keys;
    private final List<ShardId> shards;
    private final long chunkBytes;
    private final NavigableMap<byte[], ChunkState> chunks = new TreeMap<>(Arrays::compareUnsigned);
    private int inserted;
    private long insertedBytes;
    private long migratedBytes;

    SimulatedCollection(ShardKey key, List<SampledDocument> sample, SortedKeys keys, int shardCount, long chunkBytes) {
        this.key = key;
        this.sample = sample;
        this.keys = keys;
        this.chunkBytes = chunkBytes;
        head = new RoutingTable.Head(
                new Namespace("lab", "sample"),
                new UUID(0, 0),
                key,
                false,
                true,
                new Generation(new ObjectId(new byte[12]), new BsonTimestamp(1)));
        shards = IntStream.range(0, shardCount).mapToObj(Growth::shardId).toList();
    }

    /** Gives each shard one equal range of the oldest documents, as resharding does, and returns the split points. */
    List<BsonDocument> distribute(int count) {
        inserted = count;
        insertedBytes =
                sample.stream().limit(count).mapToLong(SampledDocument::bytes).sum();
        ChunkState whole = new ChunkState(key.lowest(), 0, keys.size(), 0);
        chunks.put(whole.min, whole);
        List<Integer> points = splitPoints(whole, Math.ceilDiv(count, shards.size()));
        splitAt(whole, points);
        int shard = 0;
        for (ChunkState range : List.copyOf(chunks.values())) {
            range.shard = shard++;
            splitIfFull(range);
        }
        return points.stream().map(this::boundOf).toList();
    }

    void pin(PinnedRange range) {
        byte[] min = key.bounds().encode(range.min());
        byte[] max = key.bounds().encode(range.max());
        splitAtBound(min);
        splitAtBound(max);
        for (ChunkState chunk : chunks.subMap(min, max).values()) {
            chunk.shard = range.shard();
            chunk.pinned = true;
        }
    }

    private void splitAtBound(byte[] bound) {
        if (chunks.containsKey(bound)) {
            return;
        }
        ChunkState chunk = chunkOf(bound);
        int rank = chunk.firstRank;
        while (rank < chunk.endRank && Arrays.compareUnsigned(keys.keyOf(keys.documentAt(rank)), bound) < 0) {
            rank++;
        }
        ChunkState part = new ChunkState(bound, rank, chunk.endRank, chunk.shard);
        chunk.endRank = rank;
        chunks.put(bound, part);
        recount(part);
        recount(chunk);
    }

    void insertNext() {
        int document = inserted++;
        ChunkState chunk = chunkOf(keys.keyOf(document));
        chunk.bytes += sample.get(document).bytes();
        insertedBytes += sample.get(document).bytes();

        splitIfFull(chunk);
    }

    private void splitIfFull(ChunkState chunk) {
        if (chunk.bytes < chunk.splitAtBytes) {
            return;
        }
        long perPart = Math.max(1, chunkBytes / 2 / (insertedBytes / inserted));
        List<Integer> points = splitPoints(chunk, perPart);
        if (points.isEmpty()) {
            chunk.jumbo = documentsIn(chunk).count() >= 2 * perPart;
            chunk.splitAtBytes = chunk.bytes + chunk.bytes / 5;
            return;
        }
        splitAt(chunk, points);
    }

    private List<Integer> splitPoints(ChunkState chunk, long perPart) {
        SplitPointFinder<Integer> finder =
                new SplitPointFinder<>(perPart, document -> Optional.of(keys.keyOf(document)));
        documentsIn(chunk).forEach(finder::add);
        return finder.points();
    }

    private void splitAt(ChunkState chunk, List<Integer> points) {
        for (int document : points.reversed()) {
            byte[] min = key.bounds().encode(boundOf(document));
            if (!Arrays.equals(min, key.highest())) {
                ChunkState part =
                        new ChunkState(min, keys.firstRank(keys.groupOf(document)), chunk.endRank, chunk.shard);
                chunk.endRank = part.firstRank;
                part.pinned = chunk.pinned;
                chunks.put(min, part);
                recount(part);
            }
        }
        recount(chunk);
    }

    private void recount(ChunkState chunk) {
        chunk.bytes = documentsIn(chunk)
                .mapToLong(document -> sample.get(document).bytes())
                .sum();
        chunk.splitAtBytes = chunkBytes;
        chunk.jumbo = chunk.bytes > chunkBytes
                && documentsIn(chunk).map(keys::groupOf).distinct().count() == 1;
    }

    /** Runs balancer rounds until none is needed. A chunk moves at most once, so uneven chunks cannot oscillate. */
    void balance() {
        Set<KeyRange> moved = new HashSet<>();
        int before;
        do {
            before = moved.size();
            for (BalancerPolicy.Move move : BalancerPolicy.plan(state())) {
                if (moved.add(move.chunk().range())) {
                    move(chunkOf(move.chunk().range().min()), move.to());
                }
            }
        } while (moved.size() > before);
    }

    private void move(ChunkState chunk, ShardId to) {
        int recipient = Growth.shardNumber(to);
        migratedBytes += recipient == chunk.shard ? 0 : chunk.bytes;
        chunk.shard = recipient;
    }

    private ClusterState state() {
        List<Chunk> ranges = new ArrayList<>();
        Map<ShardId, Long> bytes = new HashMap<>();
        Set<KeyRange> jumbo = new HashSet<>();
        byte[] max = key.highest();
        for (ChunkState chunk : chunks.descendingMap().values()) {
            KeyRange range = new KeyRange(chunk.min, max);
            ranges.add(new Chunk(range, shards.get(chunk.shard), 1));
            bytes.merge(shards.get(chunk.shard), chunk.bytes, Long::sum);
            if (chunk.jumbo || chunk.pinned) {
                jumbo.add(range);
            }
            max = chunk.min;
        }
        return new ClusterState(
                shards.stream()
                        .map(id -> new ClusterState.Shard(id, false, Set.of()))
                        .toList(),
                List.of(new ClusterState.Collection(
                        RoutingTable.of(head, ranges), bytes, chunkBytes, true, true, jumbo, List.of())));
    }

    RoutingTable table() {
        return state().collections().getFirst().table();
    }

    List<Double> dataShares() {
        Map<ShardId, Long> bytes = state().collections().getFirst().bytes();
        return shards.stream()
                .map(shard -> bytes.getOrDefault(shard, 0L) / (double) insertedBytes)
                .toList();
    }

    double migratedShare() {
        return (double) migratedBytes / insertedBytes;
    }

    private IntStream documentsIn(ChunkState chunk) {
        return IntStream.range(chunk.firstRank, chunk.endRank)
                .map(keys::documentAt)
                .filter(document -> document < inserted);
    }

    private BsonDocument boundOf(int document) {
        return key.boundOf(sample.get(document).fields());
    }

    private ChunkState chunkOf(byte[] value) {
        return Objects.requireNonNull(chunks.floorEntry(value)).getValue();
    }
}
