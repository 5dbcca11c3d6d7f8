package io.ostraka.core.placement;

import io.ostraka.core.check.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Who owns which keys of one collection: immutable, and cheap to change, because a changed table shares all blocks of
 * chunks but the few that differ. A look-up is two binary searches over byte arrays.
 *
 * <p>Only lower ends are kept: a chunk ends where the next begins, so there can be neither a gap nor an overlap.
 */
public final class RoutingTable {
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

    private final Head head;
    private final List<ChunkBlock> blocks;
    /** The lower bound of each block. */
    private final SortedKeys begins;

    private final Map<ShardId, Long> versions;
    private final Map<ShardId, Integer> counts;

    private RoutingTable(
            Head head, List<ChunkBlock> blocks, Map<ShardId, Long> versions, Map<ShardId, Integer> counts) {
        this.head = head;
        this.blocks = blocks;
        this.versions = Map.copyOf(versions);
        this.counts = Map.copyOf(counts);
        begins = new SortedKeys(blocks.stream().map(block -> block.bound(0)).toArray(byte[][]::new));
        Check.that(Arrays.equals(begins.get(0), head.key.lowest()), "the first chunk starts at the smallest key");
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
        return new RoutingTable(head, ChunkBlock.of(sorted), versions, counts);
    }

    /** Returns the same chunks under another name or generation. The shard key must be the same. */
    public RoutingTable with(Head other) {
        return new RoutingTable(other, blocks, versions, counts);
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

    /** Returns the shard that owns a key. */
    public ShardId ownerOf(byte[] key) {
        ChunkBlock block = blocks.get(begins.floor(key));
        return block.owner(block.positionOf(key));
    }

    /** Returns the chunk that holds a key. */
    public Chunk chunkOf(byte[] key) {
        ChunkBlock block = blocks.get(begins.floor(key));
        return block.chunk(block.positionOf(key));
    }

    /** Returns the chunk that holds the keys just below a bound, or the first chunk for the lowest bound. */
    public Chunk chunkBelow(byte[] bound) {
        int at = begins.floor(bound);
        int position = blocks.get(at).positionOf(bound);
        if (!Arrays.equals(blocks.get(at).bound(position), bound) || (at == 0 && position == 0)) {
            return blocks.get(at).chunk(position);
        }
        return position > 0
                ? blocks.get(at).chunk(position - 1)
                : blocks.get(at - 1).chunk(blocks.get(at - 1).size() - 1);
    }

    /** Returns all chunks in key order. */
    public List<Chunk> chunks() {
        return changedSince(-1);
    }

    /** Returns the chunks above a version of this generation, in key order. */
    public List<Chunk> changedSince(long version) {
        return changedSince(version, head.key.lowest()).toList();
    }

    /** Returns the chunks above a version that end after a key, in key order. The stream is lazy. */
    public Stream<Chunk> changedSince(long version, byte[] from) {
        return blocks.subList(begins.floor(from), blocks.size()).stream()
                .flatMap(block -> block.changedSince(version, from));
    }

    /** Returns the chunks that overlap a range, in key order. The stream is lazy. */
    public Stream<Chunk> chunksIn(KeyRange range) {
        return changedSince(-1, range.min())
                .takeWhile(chunk -> Arrays.compareUnsigned(chunk.range().min(), range.max()) < 0);
    }

    /** Returns a shard's chunks in key order, without visiting those of other shards. The stream is lazy. */
    public Stream<Chunk> ownedBy(ShardId shard) {
        return blocks.stream().flatMap(block -> block.ownedBy(shard));
    }

    /** Returns the ranges that a shard owns. */
    public KeyRanges rangesOf(ShardId shard) {
        List<KeyRange> ranges = new ArrayList<>();
        blocks.forEach(block -> block.addRanges(shard, ranges));
        return KeyRanges.of(ranges);
    }

    /** Divides ranges among their owners. It visits only the chunks that they overlap. */
    public SortedMap<ShardId, KeyRanges> divide(KeyRanges ranges) {
        Map<ShardId, List<KeyRange>> overlapping = new HashMap<>();
        for (KeyRange range : ranges.asList()) {
            chunksIn(range)
                    .forEach(chunk -> overlapping
                            .computeIfAbsent(chunk.owner(), _ -> new ArrayList<>())
                            .add(chunk.range().intersection(range)));
        }
        SortedMap<ShardId, KeyRanges> divided = new TreeMap<>();
        overlapping.forEach((shard, owned) -> divided.put(shard, KeyRanges.of(owned)));
        return divided;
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
        for (int at = begins.floor(from); at < blocks.size(); at++) {
            ChunkBlock block = blocks.get(at);
            if (!owners.isEmpty() && Arrays.compareUnsigned(block.bound(block.size()), to) <= 0) {
                owners.addAll(block.shares().keySet());
            } else {
                for (int i = block.positionOf(from); i < block.size() && owners.size() < counts.size(); i++) {
                    int order = Arrays.compareUnsigned(block.bound(i), to);
                    if (!owners.isEmpty() && (order > 0 || (order == 0 && !toIncluded))) {
                        return owners;
                    }
                    owners.add(block.owner(i));
                }
            }
            if (owners.size() == counts.size()) {
                break;
            }
        }
        return owners;
    }

    /**
     * Returns this table with chunks that replace whatever it has in their ranges. They may be older than those, which gives
     * the table of a past time. Each affected block is rebuilt once.
     *
     * @param changed chunks of the same generation that do not overlap, in any order
     */
    public RoutingTable with(List<Chunk> changed) {
        if (changed.isEmpty()) {
            return this;
        }
        List<Chunk> sorted =
                changed.stream().sorted(Comparator.comparing(Chunk::range)).toList();
        List<ChunkBlock> now = new ArrayList<>(blocks.size() + 1);
        List<ChunkBlock> removed = new ArrayList<>();
        List<ChunkBlock> added = new ArrayList<>();
        int copied = 0;
        for (int from = 0; from < sorted.size(); ) {
            int first = begins.floor(sorted.get(from).range().min());
            int last = first;
            int to = from;
            while (to < sorted.size() && begins.floor(sorted.get(to).range().min()) <= last) {
                last = begins.floor(sorted.get(to++).range().max());
            }
            List<ChunkBlock> old = blocks.subList(first, last + 1);
            List<ChunkBlock> rebuilt = ChunkBlock.of(overlay(old, sorted.subList(from, to)));
            now.addAll(blocks.subList(copied, first));
            now.addAll(rebuilt);
            removed.addAll(old);
            added.addAll(rebuilt);
            copied = last + 1;
            from = to;
        }
        now.addAll(blocks.subList(copied, blocks.size()));
        return withBlocks(now, removed, added);
    }

    /** Returns the chunks of consecutive blocks after sorted changes within them. */
    private List<Chunk> overlay(List<ChunkBlock> old, List<Chunk> changes) {
        List<Chunk> chunks = new ArrayList<>();
        byte[] reached = old.getFirst().bound(0);
        for (Chunk change : changes) {
            keep(reached, change.range().min(), chunks);
            chunks.add(change);
            reached = change.range().max();
        }
        keep(reached, old.getLast().bound(old.getLast().size()), chunks);
        return chunks;
    }

    /** Appends the parts of this table's chunks between two keys. */
    private void keep(byte[] from, byte[] to, List<Chunk> chunks) {
        int order = Arrays.compareUnsigned(from, to);
        Check.that(order <= 0, "changed chunks do not overlap");
        if (order < 0) {
            KeyRange kept = new KeyRange(from, to);
            chunksIn(kept).forEach(chunk -> chunks.add(chunk.within(kept)));
        }
    }

    private RoutingTable withBlocks(List<ChunkBlock> now, List<ChunkBlock> removed, List<ChunkBlock> added) {
        Map<ShardId, Integer> nowCounts = new HashMap<>(counts);
        Map<ShardId, Long> nowVersions = new HashMap<>(versions);
        Set<ShardId> lowered = new HashSet<>();
        removed.forEach(block -> block.shares().forEach((shard, share) -> {
            nowCounts.merge(shard, -share.positions().length, Integer::sum);
            if (share.highest() == versions.get(shard)) {
                lowered.add(shard);
            }
        }));
        added.forEach(block -> block.shares().forEach((shard, share) -> {
            nowCounts.merge(shard, share.positions().length, Integer::sum);
            if (share.highest() >= nowVersions.getOrDefault(shard, 0L)) {
                nowVersions.put(shard, share.highest());
                lowered.remove(shard);
            }
        }));
        for (ShardId shard : lowered) {
            nowVersions.put(
                    shard,
                    now.stream()
                            .map(block -> block.shares().get(shard))
                            .filter(Objects::nonNull)
                            .mapToLong(ChunkBlock.Share::highest)
                            .max()
                            .orElse(0));
        }
        nowCounts.values().removeIf(count -> count == 0);
        nowVersions.keySet().retainAll(nowCounts.keySet());
        return new RoutingTable(head, now, nowVersions, nowCounts);
    }
}
