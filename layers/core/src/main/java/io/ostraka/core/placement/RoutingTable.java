package io.ostraka.core.placement;

import io.ostraka.core.check.Check;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Who owns which keys of one collection: immutable, and cheap to change, because a changed table shares all blocks of
 * chunks but the few that differ. A look-up is two binary searches over byte arrays.
 *
 * <p>Only lower ends are kept: a chunk ends where the next begins, so there can be neither a gap nor an overlap.
 */
public final class RoutingTable {
    /** Chunks in one block after it was made; a block of twice as many is cut. */
    static final int BLOCK = 1_000;

    /**
     * What holds for the whole collection.
     *
     * @param splittable false for a collection that is tracked only because it is not on its database's primary: to
     *     clients it is not sharded
     */
    public record Head(
            Namespace namespace,
            UUID uuid,
            ShardKey key,
            boolean unique,
            boolean splittable,
            Generation generation,
            List<GlobalIndex> globalIndexes) {
        public Head(
                Namespace namespace,
                UUID uuid,
                ShardKey key,
                boolean unique,
                boolean splittable,
                Generation generation) {
            this(namespace, uuid, key, unique, splittable, generation, List.of());
        }
    }

    /** Keys in order, each with its first eight bytes beside the others': most comparisons end there, in one cache line. */
    private record Keys(byte[][] keys, long[] heads) {
        private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

        static Keys of(byte[][] keys) {
            long[] heads = new long[keys.length];
            for (int i = 0; i < heads.length; i++) {
                heads[i] = head(keys[i]);
            }
            return new Keys(keys, heads);
        }

        /** The first eight bytes as a number that sorts as they do once {@link Long#MIN_VALUE} is taken off; zeros follow a short key. */
        static long head(byte[] key) {
            if (key.length >= Long.BYTES) {
                return (long) LONGS.get(key, 0) ^ Long.MIN_VALUE;
            }
            long head = 0;
            for (int i = 0; i < Long.BYTES; i++) {
                head = head << 8 | (i < key.length ? key[i] & 0xFF : 0);
            }
            return head ^ Long.MIN_VALUE;
        }

        /** The last one that is at or below a key; the first one where none is. */
        int floor(byte[] key) {
            long head = head(key);
            int low = 0;
            int high = keys.length - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                boolean atOrBelow =
                        heads[middle] == head ? Arrays.compareUnsigned(keys[middle], key) <= 0 : heads[middle] < head;
                if (atOrBelow) {
                    low = middle + 1;
                } else {
                    high = middle - 1;
                }
            }
            return Math.max(0, high);
        }
    }

    /** @param highest the highest version in it, for who asks what has changed since one */
    private record Block(Keys mins, ShardId[] owners, long[] versions, long highest) {
        static Block of(byte[][] mins, ShardId[] owners, long[] versions) {
            return new Block(
                    Keys.of(mins),
                    owners,
                    versions,
                    Arrays.stream(versions).max().orElse(0));
        }

        int size() {
            return owners.length;
        }
    }

    private final Head head;
    private final Block[] blocks;
    /** Where each block begins. */
    private final Keys begins;

    private final Map<ShardId, Long> versions;
    private final Map<ShardId, Integer> counts;

    private RoutingTable(Head head, Block[] blocks, Map<ShardId, Long> versions, Map<ShardId, Integer> counts) {
        this.head = head;
        this.blocks = blocks;
        this.versions = Map.copyOf(versions);
        this.counts = Map.copyOf(counts);
        Check.that(blocks.length > 0 && blocks[0].size() > 0, "a sharded collection has a chunk");
        begins = Keys.of(Arrays.stream(blocks).map(block -> block.mins.keys[0]).toArray(byte[][]::new));
        Check.that(Arrays.equals(begins.keys[0], head.key.lowest()), "the first chunk starts at the smallest key");
    }

    /**
     * A table from all its chunks.
     *
     * @param chunks in any order; they must meet end to end from the smallest key to the largest
     */
    public static RoutingTable of(Head head, List<Chunk> chunks) {
        List<Chunk> sorted = new ArrayList<>(chunks);
        sorted.sort((a, b) -> a.range().compareTo(b.range()));
        for (int i = 1; i < sorted.size(); i++) {
            Check.that(
                    Arrays.equals(
                            sorted.get(i - 1).range().max(),
                            sorted.get(i).range().min()),
                    "chunks meet end to end");
        }
        Check.that(
                !sorted.isEmpty() && Arrays.equals(sorted.getLast().range().max(), head.key.highest()),
                "the last chunk ends at the largest key");
        Map<ShardId, Long> versions = new HashMap<>();
        Map<ShardId, Integer> counts = new HashMap<>();
        for (Chunk chunk : sorted) {
            versions.merge(chunk.owner(), chunk.version(), Math::max);
            counts.merge(chunk.owner(), 1, Integer::sum);
        }
        Parts parts = new Parts(sorted.size());
        sorted.forEach(chunk -> parts.add(chunk.range().min(), chunk.owner(), chunk.version()));
        return new RoutingTable(head, parts.blocks().toArray(Block[]::new), versions, counts);
    }

    /** Chunks in order, on their way into blocks. */
    private static final class Parts {
        private final List<byte[]> mins;
        private final List<ShardId> owners;
        private final List<Long> versions;

        Parts(int size) {
            mins = new ArrayList<>(size);
            owners = new ArrayList<>(size);
            versions = new ArrayList<>(size);
        }

        void add(byte[] min, ShardId owner, long version) {
            mins.add(min);
            owners.add(owner);
            versions.add(version);
        }

        /** One block, or several where there are too many for one. */
        List<Block> blocks() {
            int each = mins.size() > 2 * BLOCK ? BLOCK : mins.size();
            List<Block> blocks = new ArrayList<>();
            for (int from = 0; from < mins.size(); from += each) {
                int to = Math.min(mins.size(), from + each);
                blocks.add(Block.of(
                        mins.subList(from, to).toArray(byte[][]::new),
                        owners.subList(from, to).toArray(ShardId[]::new),
                        versions.subList(from, to).stream()
                                .mapToLong(Long::longValue)
                                .toArray()));
            }
            return blocks;
        }
    }

    public Head head() {
        return head;
    }

    public Namespace namespace() {
        return head.namespace;
    }

    public ShardKey key() {
        return head.key;
    }

    public Generation generation() {
        return head.generation;
    }

    /** How many chunks there are in all. */
    public int size() {
        int size = 0;
        for (int count : counts.values()) {
            size += count;
        }
        return size;
    }

    /** The shards that own anything. */
    public Set<ShardId> shards() {
        return new TreeSet<>(counts.keySet());
    }

    /** How many chunks a shard owns. */
    public int chunksOf(ShardId shard) {
        return counts.getOrDefault(shard, 0);
    }

    /** The version requests to this shard carry; (generation, 0) where it owns nothing. */
    public PlacementVersion versionOf(ShardId shard) {
        return PlacementVersion.of(head.generation, chunksOf(shard) == 0 ? 0 : versions.get(shard));
    }

    /** The highest version of any chunk: what a refresh asks for changes since. */
    public PlacementVersion highest() {
        long highest = 0;
        for (long version : versions.values()) {
            highest = Math.max(highest, version);
        }
        return PlacementVersion.of(head.generation, highest);
    }

    /** Who owns a key. */
    public ShardId ownerOf(byte[] key) {
        Block block = blocks[begins.floor(key)];
        return block.owners[block.mins.floor(key)];
    }

    /** The chunk that holds a key. */
    public Chunk chunkOf(byte[] key) {
        int at = begins.floor(key);
        return chunk(at, blocks[at].mins.floor(key));
    }

    private Chunk chunk(int block, int index) {
        Block b = blocks[block];
        return new Chunk(new KeyRange(b.mins.keys[index], end(block, index)), b.owners[index], b.versions[index]);
    }

    private byte[] end(int block, int index) {
        if (index + 1 < blocks[block].size()) {
            return blocks[block].mins.keys[index + 1];
        }
        return block + 1 < blocks.length ? begins.keys[block + 1] : head.key.highest();
    }

    /** All chunks in order of keys. */
    public List<Chunk> chunks() {
        return changedSince(-1);
    }

    /** The chunks whose last change is later than a version of this generation, in order of keys. */
    public List<Chunk> changedSince(long version) {
        List<Chunk> changed = new ArrayList<>(version < 0 ? size() : 16);
        for (int block = 0; block < blocks.length; block++) {
            for (int i = 0; blocks[block].highest > version && i < blocks[block].size(); i++) {
                if (blocks[block].versions[i] > version) {
                    changed.add(chunk(block, i));
                }
            }
        }
        return changed;
    }

    /** The ranges one shard owns, joined. */
    public KeyRanges rangesOf(ShardId shard) {
        List<KeyRange> ranges = new ArrayList<>();
        for (Chunk chunk : chunks()) {
            if (chunk.owner().equals(shard)) {
                ranges.add(chunk.range());
            }
        }
        return KeyRanges.of(ranges);
    }

    /**
     * The owners of any key in a range.
     *
     * @param from lowest key, included
     * @param to highest key
     * @param toIncluded whether {@code to} itself counts
     */
    public Set<ShardId> ownersIn(byte[] from, byte[] to, boolean toIncluded) {
        Set<ShardId> owners = new TreeSet<>();
        int block = begins.floor(from);
        int index = blocks[block].mins.floor(from);
        while (block < blocks.length) {
            for (; index < blocks[block].size(); index++) {
                int order = Arrays.compareUnsigned(blocks[block].mins.keys[index], to);
                boolean first = owners.isEmpty();
                if (!first && (order > 0 || order == 0 && !toIncluded)) {
                    return owners;
                }
                owners.add(blocks[block].owners[index]);
                if (owners.size() == counts.size()) {
                    return owners;
                }
            }
            block++;
            index = 0;
        }
        return owners;
    }

    /**
     * This table after some chunks changed. What a changed chunk covers is taken from the chunks that had it.
     *
     * @param changed chunks of the same generation, in any order
     */
    public RoutingTable with(List<Chunk> changed) {
        RoutingTable table = this;
        List<Chunk> byVersion = new ArrayList<>(changed);
        byVersion.sort((a, b) -> Long.compare(a.version(), b.version()));
        for (Chunk chunk : byVersion) {
            table = table.with(chunk);
        }
        return table;
    }

    private RoutingTable with(Chunk changed) {
        byte[] min = changed.range().min();
        byte[] max = changed.range().max();
        int first = begins.floor(min);
        int last = begins.floor(max);
        Parts parts = new Parts(blocks[first].size() + 2);
        Map<ShardId, Integer> nowCounts = new HashMap<>(counts);
        boolean added = false;
        for (int block = first; block <= last; block++) {
            Block old = blocks[block];
            for (int i = 0; i < old.size(); i++) {
                byte[] from = old.mins.keys[i];
                if (Arrays.compareUnsigned(from, min) < 0) {
                    parts.add(from, old.owners[i], old.versions[i]);
                    if (Arrays.compareUnsigned(end(block, i), min) <= 0) {
                        continue;
                    }
                } else if (Arrays.compareUnsigned(from, max) >= 0) {
                    parts.add(from, old.owners[i], old.versions[i]);
                    continue;
                } else {
                    nowCounts.merge(old.owners[i], -1, Integer::sum);
                }
                if (!added) {
                    parts.add(min, changed.owner(), changed.version());
                    nowCounts.merge(changed.owner(), 1, Integer::sum);
                    added = true;
                }
                if (Arrays.compareUnsigned(max, end(block, i)) < 0) {
                    parts.add(max, old.owners[i], old.versions[i]);
                    nowCounts.merge(old.owners[i], 1, Integer::sum);
                }
            }
        }
        nowCounts.values().removeIf(count -> count == 0);
        Map<ShardId, Long> nowVersions = new HashMap<>(versions);
        nowVersions.merge(changed.owner(), changed.version(), Math::max);
        nowVersions.keySet().retainAll(nowCounts.keySet());

        List<Block> now = new ArrayList<>(Arrays.asList(blocks).subList(0, first));
        now.addAll(parts.blocks());
        now.addAll(Arrays.asList(blocks).subList(last + 1, blocks.length));
        return new RoutingTable(head, now.toArray(Block[]::new), nowVersions, nowCounts);
    }
}
