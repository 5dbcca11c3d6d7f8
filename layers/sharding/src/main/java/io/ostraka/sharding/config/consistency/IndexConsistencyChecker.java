package io.ostraka.sharding.config.consistency;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.loop.Loop;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/**
 * Periodically compares the indexes of sharded collections across shards, to detect changes made directly on a shard.
 * {@code checkMetadataConsistency} reports the details.
 */
public final class IndexConsistencyChecker implements AutoCloseable {
    private final ConfigServices services;
    private final Duration pauses;
    private final Operation untilClosed;
    private final CheckMetadataCommand check;
    private final Loop loop;
    private volatile long different;

    /** @param untilClosed what its looks are part of */
    public IndexConsistencyChecker(ConfigServices services, Duration pauses, Operation untilClosed) {
        this.services = services;
        this.pauses = pauses;
        this.untilClosed = untilClosed;
        this.check = new CheckMetadataCommand(services);
        this.loop = new Loop(services.clock());
    }

    public void start() {
        loop.start("index-looks", pauses, this::round);
    }

    private void round() {
        Operation looking = untilClosed.task("shardedIndexConsistency", Deadline.never(services.clock()));
        List<String> databases = services.catalog().collections(Optional.empty()).stream()
                .filter(row -> !row.isUnsplittable())
                .map((CollectionRow row) -> row.namespace().database())
                .distinct()
                .toList();
        long found = 0;
        for (String database : databases) {
            found += check.inconsistentIndexes(database, looking);
        }
        different = found;
    }

    /** {@code {numShardedCollectionsWithInconsistentIndexes: n}}, as the last look has found. */
    public BsonDocument toBson() {
        return new BsonDocument("numShardedCollectionsWithInconsistentIndexes", new BsonInt64(different));
    }

    @Override
    public void close() {
        loop.close();
    }
}
