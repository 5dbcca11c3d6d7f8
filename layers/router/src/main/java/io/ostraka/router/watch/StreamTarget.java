package io.ostraka.router.watch;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The shards that can have a stream's events from a time on, until the next {@link PlacementEvent}.
 *
 * @param generation the collection's generation, if it is tracked
 */
@NullMarked
record StreamTarget(long time, Set<ShardId> shards, Optional<Generation> generation) {
    /**
     * Returns the shards for an earlier time, or empty if they are in doubt.
     *
     * @param between the events from then through this target's time
     */
    Optional<Set<ShardId>> shardsBefore(List<PlacementEvent> between) {
        Set<ShardId> earlier = new TreeSet<>(shards);
        for (PlacementEvent event : between.reversed()) {
            if (!(event instanceof PlacementEvent.Migrated(ShardId from, ShardId to))) {
                return Optional.empty();
            }
            if (earlier.contains(to)) {
                earlier.add(from);
            }
        }
        return Optional.of(earlier);
    }
}
