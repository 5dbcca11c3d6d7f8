package io.ostraka.sharding.config.consistency;

import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/**
 * Periodically compares the indexes of sharded collections across shards, to detect changes made directly on a shard.
 * {@code checkMetadataConsistency} reports the details.
 */
public final class IndexConsistencyChecker {
    private final ConfigServices services;

    private final CheckMetadataCommand check;

    private volatile long different;

    public IndexConsistencyChecker(ConfigServices services) {
        this.services = services;

        this.check = new CheckMetadataCommand(services);
    }

    public void round(Operation operation) {
        List<String> databases = services.catalog().collections(Optional.empty()).stream()
                .filter(row -> !row.isUnsplittable())
                .map((CollectionRow row) -> row.namespace().database())
                .distinct()
                .toList();
        long found = 0;
        for (String database : databases) {
            found += check.inconsistentIndexes(database, operation);
        }
        different = found;
    }

    /** {@code {numShardedCollectionsWithInconsistentIndexes: n}}, from the last check. */
    public BsonDocument toBson() {
        return new BsonDocument("numShardedCollectionsWithInconsistentIndexes", new BsonInt64(different));
    }
}
