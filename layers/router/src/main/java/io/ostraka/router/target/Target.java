package io.ostraka.router.target;

import io.ostraka.core.placement.ShardId;
import java.util.Optional;
import java.util.Set;

/**
 * Where an operation goes.
 *
 * @param shards in order of their names; empty only where the collection's database does not exist
 * @param whyUntargeted why the shard key cannot target the query, even if one shard owns every chunk
 */
public record Target(Set<ShardId> shards, Optional<String> whyUntargeted) {
    /** Returns why the query goes to every shard, if there are several. */
    public Optional<String> whyBroadcast() {
        return isSingle() ? Optional.empty() : whyUntargeted;
    }

    public boolean isSingle() {
        return shards.size() == 1;
    }

    public ShardId single() {
        return shards.iterator().next();
    }
}
