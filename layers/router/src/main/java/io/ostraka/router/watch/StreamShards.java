package io.ostraka.router.watch;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardId;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The shards that can have a stream's events at one position. The config servers record each change of ownership before the new
 * owner writes, so the shards of the next position follow from these and from one {@link PlacementEvent}.
 */
@NullMarked
sealed interface StreamShards {
    Set<ShardId> shards();

    /**
     * Returns the shards after an event.
     *
     * @param allShards supplies every shard that the cluster has at the time of the event
     */
    StreamShards after(PlacementEvent event, Supplier<Set<ShardId>> allShards);

    /**
     * The owners of the keys that the stream's condition selects, and possibly some former or future owners.
     *
     * @param generation the collection's generation, or empty if it is not tracked
     */
    record Owners(Set<ShardId> shards, Optional<Generation> generation) implements StreamShards {
        @Override
        public StreamShards after(PlacementEvent event, Supplier<Set<ShardId>> allShards) {
            return switch (event) {
                case PlacementEvent.Migrated(ShardId from, ShardId to) -> shards.contains(from) ? including(to) : this;
                case PlacementEvent.PrimaryShardSet(ShardId shard) -> generation.isEmpty() ? including(shard) : this;
                case PlacementEvent.CollectionWritten(Generation written) ->
                    generation.equals(Optional.of(written)) ? this : new Unknown(allShards.get());
                case PlacementEvent.Ddl _ -> new Unknown(allShards.get());
                case PlacementEvent.ShardAdded _ -> this;
                case PlacementEvent.ShardRemoved(ShardId shard) -> new Owners(without(shards, shard), generation);
            };
        }

        /** Returns the owners before an event, or empty if it does not name them. */
        Optional<Owners> before(PlacementEvent event) {
            return switch (event) {
                case PlacementEvent.Migrated(ShardId from, ShardId to) ->
                    Optional.of(shards.contains(to) ? including(from) : this);
                case PlacementEvent.PrimaryShardSet _ -> generation.map(_ -> this);
                case PlacementEvent.CollectionWritten _, PlacementEvent.Ddl _ -> Optional.empty();
                case PlacementEvent.ShardAdded added ->
                    Optional.of(new Owners(without(shards, added.shard()), generation));
                case PlacementEvent.ShardRemoved _ -> Optional.of(this);
            };
        }

        private Owners including(ShardId shard) {
            return new Owners(with(shards, shard), generation);
        }
    }

    /** Every shard of that time, including those that have been removed since. */
    record Unknown(Set<ShardId> shards) implements StreamShards {
        @Override
        public StreamShards after(PlacementEvent event, Supplier<Set<ShardId>> allShards) {
            return switch (event) {
                case PlacementEvent.ShardAdded added -> new Unknown(with(shards, added.shard()));
                case PlacementEvent.ShardRemoved(ShardId shard) -> new Unknown(without(shards, shard));
                default -> this;
            };
        }
    }

    private static Set<ShardId> with(Set<ShardId> shards, ShardId shard) {
        Set<ShardId> result = new TreeSet<>(shards);
        result.add(shard);
        return result;
    }

    private static Set<ShardId> without(Set<ShardId> shards, ShardId shard) {
        Set<ShardId> result = new TreeSet<>(shards);
        result.remove(shard);
        return result;
    }
}
