package io.ostraka.lab.simulation;

import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A key range that a zone keeps on one shard. */
@NullMarked
public record PinnedRange(BsonDocument min, BsonDocument max, int shard) {
    public String zone() {
        return "spread" + shard;
    }
}
