package io.ostraka.router.target;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/**
 * Where an operation goes.
 *
 * @param shards in order of their names; empty only where the collection's database does not exist
 * @param whyUntargeted why the shard key cannot target the query, even if one shard owns every chunk
 * @param snapshot the time at which a global index was read, if the shards must read at that time too
 * @param explanation further fields for {@code explain}
 */
public record Target(
        Set<ShardId> shards,
        Optional<String> whyUntargeted,
        Optional<BsonTimestamp> snapshot,
        BsonDocument explanation) {
    public Target(Set<ShardId> shards, Optional<String> whyUntargeted) {
        this(shards, whyUntargeted, Optional.empty(), new BsonDocument());
    }

    /** Makes a command read at the target's snapshot, if it has one. */
    public RawDocument pin(RawDocument command) {
        return snapshot.map(time -> RouterTimestamp.SNAPSHOT.addTo(command, time))
                .orElse(command);
    }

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
