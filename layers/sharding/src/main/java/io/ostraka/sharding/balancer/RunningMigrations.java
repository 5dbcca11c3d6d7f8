package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The migrations that began before a round, and that its plan must avoid.
 *
 * @param donors the shards that cannot donate until their migrations end
 * @param recipients the shards that cannot receive until their migrations end
 * @param stalled the shards of the migrations that wait for an absent shard
 * @param ranges the ranges of those migrations, by collection
 */
@NullMarked
public record RunningMigrations(
        Set<ShardId> donors, Set<ShardId> recipients, Set<ShardId> stalled, Map<UUID, List<KeyRange>> ranges) {
    public static final RunningMigrations NONE = new RunningMigrations(Set.of(), Set.of(), Set.of(), Map.of());

    boolean overlaps(UUID collection, KeyRange range) {
        return ranges.getOrDefault(collection, List.of()).stream().anyMatch(range::overlaps);
    }
}
