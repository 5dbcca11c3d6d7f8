package io.ostraka.sharding;

import io.ostraka.command.admin.RefreshCounters;
import io.ostraka.sharding.mover.Mover;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.sharding.shard.PlacementRefresher;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.shard.ShardGuard;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.sharding.stats.ShardCounters;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** A shard's sections of {@code serverStatus}: {@code sharding} and {@code shardingStatistics}. */
final class ShardStatistics {
    private final ConfigLink config;
    private final PlacementRefresher refresher;
    private final ShardGuard guard;
    private final RangeDeleter deleter;
    private final ShardCounters counters;
    private final RefreshCounters refreshes;

    ShardStatistics(
            ConfigLink config,
            PlacementRefresher refresher,
            ShardGuard guard,
            RangeDeleter deleter,
            ShardCounters counters,
            RefreshCounters refreshes) {
        this.config = config;
        this.refresher = refresher;
        this.guard = guard;
        this.deleter = deleter;
        this.counters = counters;
        this.refreshes = refreshes;
    }

    /** {@code {configsvrConnectionString, lastSeenConfigServerOpTime, maxChunkSizeInBytes}}, as far as it is known. */
    BsonDocument summary(Optional<ShardIdentity> identity) {
        BsonDocument summary = new BsonDocument();
        identity.ifPresent(
                mine -> summary.append("configsvrConnectionString", new BsonString(mine.configConnectionString())));
        config.lastHeard()
                .ifPresent(time -> summary.append(
                        "lastSeenConfigServerOpTime", new BsonDocument("ts", time).append("t", new BsonInt64(-1))));
        if (refresher.clusterChunkBytes() > 0) {
            summary.append("maxChunkSizeInBytes", new BsonInt64(refresher.clusterChunkBytes()));
        }
        return summary;
    }

    BsonDocument counted() {
        return counters.toBson()
                .append("chunkMigrationConcurrency", new BsonInt32(Mover.STREAMS))
                .append("rangeDeleterTasks", new BsonInt32(deleter.pending()))
                .append("catalogCache", refreshes.toBson(guard.databases().size(), refresher.knownCollections()));
    }
}
