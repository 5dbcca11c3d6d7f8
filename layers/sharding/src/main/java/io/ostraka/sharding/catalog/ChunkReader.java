package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Reads many documents of {@code config.chunks}. The results share shard names, and the bounds of neighbors. Not thread-safe. */
@NullMarked
final class ChunkReader {
    private final Map<ShardId, ShardId> shards = new HashMap<>();
    private byte[] previousMax = new byte[0];

    static UUID collectionOf(RawDocument chunk) {
        return Objects.requireNonNull(chunk.get("uuid")).asBinary().asUuid();
    }

    ChunkRow read(RawDocument document, ShardKey key) {
        ChunkRow row = ChunkRow.of(document, key);
        KeyRange range = Arrays.equals(row.range().min(), previousMax)
                ? new KeyRange(previousMax, row.range().max())
                : row.range();
        previousMax = range.max();
        return new ChunkRow(
                row.document(), range, shards.computeIfAbsent(row.shard(), shard -> shard), row.version(), row.jumbo());
    }
}
