package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.zones.ZoneRule;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * What the balancer looks at.
 *
 * @param shards the shards that reported their sizes
 * @param collections the sharded collections
 * @param absent the other shards, which neither donate nor receive chunks
 */
public record ClusterState(List<Shard> shards, List<Collection> collections, List<Shard> absent) {
    /**
     * One shard.
     *
     * @param draining whether it is being removed: everything leaves, nothing comes
     * @param zones the zones it belongs to
     * @param freeBytes its primary's free disk space above the reserve
     * @param maxMigrations how many ranges it can donate or receive at once
     * @param dedicated whether it takes only the chunks of its zone
     */
    public record Shard(
            ShardId id, boolean draining, Set<String> zones, long freeBytes, int maxMigrations, boolean dedicated) {
        public Shard {
            zones = Set.copyOf(zones);
        }

        public Shard(ShardId id, boolean draining, Set<String> zones) {
            this(id, draining, zones, Long.MAX_VALUE, 1, false);
        }

        /** A received chunk is written to both the log and the store. */
        boolean hasRoomFor(Collection collection) {
            return freeBytes >= 2 * collection.chunkBytes();
        }

        /** Whether chunks of a zone may live here; chunks of no zone may live on any shard that is not dedicated. */
        boolean accepts(Optional<String> zone) {
            return !draining && ZoneRule.allows(zone.map(List::of).orElse(List.of()), ZoneRule.shard(zones, dedicated));
        }
    }

    /**
     * One sharded collection.
     *
     * @param bytes owned bytes by shard; a shard that is missing owns none
     * @param chunkBytes the chunk size in force
     * @param mayMove whether balancing is on for it
     * @param mayLeave whether its chunks may leave shards that are being emptied: also where balancing is off for it
     * @param jumbo chunks that cannot be moved without being asked for
     * @param zones ranges that belong to zones; they do not overlap
     */
    public record Collection(
            RoutingTable table,
            Map<ShardId, Long> bytes,
            long chunkBytes,
            boolean mayMove,
            boolean mayLeave,
            Set<KeyRange> jumbo,
            List<Zone> zones) {
        public Collection {
            zones = sortedAndDisjoint(zones);
        }

        /** Ranges that a client wrote to {@code config.tags} can overlap. The one that starts first keeps the shared keys. */
        private static List<Zone> sortedAndDisjoint(List<Zone> zones) {
            List<Zone> disjoint = new ArrayList<>();
            byte[] reached = new byte[0];
            for (Zone zone :
                    zones.stream().sorted(Comparator.comparing(Zone::range)).toList()) {
                byte[] max = zone.range().max();
                if (Arrays.compareUnsigned(reached, max) < 0) {
                    disjoint.add(new Zone(zone.range().intersection(new KeyRange(reached, max)), zone.name()));
                    reached = max;
                }
            }
            return List.copyOf(disjoint);
        }

        public UUID uuid() {
            return table.head().uuid();
        }

        /** Returns the chunks of a moved range that are not on its origin. It may have been split or merged since. */
        List<Chunk> displaced(ClusterLoad.MovedRange moved) {
            List<Chunk> chunks = new ArrayList<>();
            byte[] key = table.key().bounds().extendLower(moved.range().min());
            while (Arrays.compareUnsigned(key, moved.range().max()) < 0) {
                Chunk chunk = table.chunkOf(key);
                if (!chunk.owner().equals(moved.origin())) {
                    chunks.add(chunk);
                }
                key = chunk.range().max();
            }
            return chunks;
        }

        Collection after(BalancerPolicy.Move move) {
            Map<ShardId, Long> sizes = new HashMap<>(bytes);
            sizes.merge(move.from(), -move.bytes(), Long::sum);
            sizes.merge(move.to(), move.bytes(), Long::sum);
            Chunk moved =
                    new Chunk(move.part().range(), move.to(), table.highest().asLong() + 1);
            return new Collection(table.with(List.of(moved)), sizes, chunkBytes, mayMove, mayLeave, jumbo, zones);
        }

        /** The zone of a chunk: the one that holds all of it. A chunk across an edge is in none until it is split there. */
        Optional<String> zoneOf(KeyRange chunk) {
            int found = Collections.binarySearch(zones, new Zone(chunk, ""), Comparator.comparing(Zone::range));
            int position = found >= 0 ? found : -found - 2;
            return position >= 0 && zones.get(position).range().covers(chunk)
                    ? Optional.of(zones.get(position).name())
                    : Optional.empty();
        }

        /** The zones there are, and none. */
        Set<Optional<String>> groups() {
            Set<Optional<String>> groups = new LinkedHashSet<>();
            groups.add(Optional.empty());
            zones.forEach(zone -> groups.add(Optional.of(zone.name())));
            return groups;
        }
    }

    public ClusterState {
        shards = List.copyOf(shards);
        collections = List.copyOf(collections);
        absent = List.copyOf(absent);
    }

    public ClusterState(List<Shard> shards, List<Collection> collections) {
        this(shards, collections, List.of());
    }

    Optional<Collection> collection(UUID uuid) {
        return collections.stream().filter(each -> each.uuid().equals(uuid)).findFirst();
    }

    ClusterState after(BalancerPolicy.Move move) {
        return new ClusterState(
                shards,
                collections.stream()
                        .map(each -> each.uuid().equals(move.collection().uuid()) ? each.after(move) : each)
                        .toList(),
                absent);
    }
}
