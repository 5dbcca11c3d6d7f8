package io.ostraka.core.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Consecutive chunks of a {@link RoutingTable}. Immutable, so that successive tables can share it. */
@NullMarked
final class ChunkBlock {
    /** The chunks of a new block. A block is divided when it has more than twice as many. */
    static final int SIZE = 1_000;

    /** The positions of one shard's chunks, in ascending order, and their highest version. */
    @SuppressWarnings("ArrayRecordComponent")
    record Share(char[] positions, long highest) {}

    private final SortedKeys mins;
    private final byte[] end;
    private final ShardId[] owners;
    private final long[] versions;
    private final long highest;
    private final Map<ShardId, Share> shares;

    private ChunkBlock(List<Chunk> chunks) {
        byte[][] keys = new byte[chunks.size()][];
        owners = new ShardId[keys.length];
        versions = new long[keys.length];
        Map<ShardId, List<Integer>> positions = new HashMap<>();
        for (int i = 0; i < keys.length; i++) {
            Chunk chunk = chunks.get(i);
            keys[i] = chunk.range().min();
            versions[i] = chunk.version();
            positions.computeIfAbsent(chunk.owner(), _ -> new ArrayList<>()).add(i);
        }
        Map<ShardId, Share> found = new HashMap<>();
        positions.forEach((shard, owned) -> found.put(shard, assign(shard, owned)));
        shares = Map.copyOf(found);
        mins = new SortedKeys(keys);
        end = chunks.getLast().range().max();
        highest = Arrays.stream(versions).max().orElseThrow();
    }

    private Share assign(ShardId shard, List<Integer> owned) {
        char[] positions = new char[owned.size()];
        long version = 0;
        for (int i = 0; i < positions.length; i++) {
            int position = owned.get(i);
            positions[i] = (char) position;
            owners[position] = shard;
            version = Math.max(version, versions[position]);
        }
        return new Share(positions, version);
    }

    /** Divides consecutive chunks into blocks. */
    static List<ChunkBlock> of(List<Chunk> chunks) {
        int each = chunks.size() > 2 * SIZE ? SIZE : chunks.size();
        List<ChunkBlock> blocks = new ArrayList<>();
        for (int from = 0; from < chunks.size(); from += each) {
            blocks.add(new ChunkBlock(chunks.subList(from, Math.min(chunks.size(), from + each))));
        }
        return blocks;
    }

    int size() {
        return owners.length;
    }

    /** Returns the lower bound of a chunk, or the upper bound of the block for {@code size()}. */
    byte[] bound(int position) {
        return position == owners.length ? end : mins.get(position);
    }

    /** Returns the position of the chunk that holds a key, or 0 if the key is below the block. */
    int positionOf(byte[] key) {
        return mins.floor(key);
    }

    ShardId owner(int position) {
        return owners[position];
    }

    Chunk chunk(int position) {
        return new Chunk(new KeyRange(bound(position), bound(position + 1)), owners[position], versions[position]);
    }

    Map<ShardId, Share> shares() {
        return shares;
    }

    /** Returns the chunks above a version, starting with the one that holds a key. */
    Stream<Chunk> changedSince(long version, byte[] from) {
        return highest <= version
                ? Stream.empty()
                : IntStream.range(positionOf(from), size())
                        .filter(position -> versions[position] > version)
                        .mapToObj(this::chunk);
    }

    Stream<Chunk> ownedBy(ShardId shard) {
        Share share = shares.get(shard);
        return share == null
                ? Stream.empty()
                : IntStream.range(0, share.positions().length).mapToObj(i -> chunk(share.positions()[i]));
    }

    /** Appends a shard's ranges, with its consecutive chunks joined. */
    void addRanges(ShardId shard, List<KeyRange> ranges) {
        Share share = shares.get(shard);
        if (share == null) {
            return;
        }
        char[] positions = share.positions();
        int first = 0;
        for (int last = 0; last < positions.length; last++) {
            if (last + 1 == positions.length || positions[last + 1] != positions[last] + 1) {
                ranges.add(new KeyRange(bound(positions[first]), bound(positions[last] + 1)));
                first = last + 1;
            }
        }
    }
}
