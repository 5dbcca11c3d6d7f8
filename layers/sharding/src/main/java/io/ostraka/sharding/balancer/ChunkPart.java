package io.ostraka.sharding.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A range within one chunk. {@code min} and {@code max} are present where the chunk must be split. */
@NullMarked
public record ChunkPart(KeyRange range, ShardId owner, Optional<RawDocument> min, Optional<RawDocument> max) {
    static ChunkPart whole(Chunk chunk) {
        return new ChunkPart(chunk.range(), chunk.owner(), Optional.empty(), Optional.empty());
    }

    ChunkPart startingAt(ClusterLoad.Sample sample) {
        return Arrays.equals(sample.key(), range.min())
                ? this
                : new ChunkPart(new KeyRange(sample.key(), range.max()), owner, Optional.of(sample.bound()), max);
    }

    ChunkPart endingBefore(ClusterLoad.Sample sample) {
        return new ChunkPart(new KeyRange(range.min(), sample.key()), owner, min, Optional.of(sample.bound()));
    }

    int splits() {
        return (min.isPresent() ? 1 : 0) + (max.isPresent() ? 1 : 0);
    }
}
