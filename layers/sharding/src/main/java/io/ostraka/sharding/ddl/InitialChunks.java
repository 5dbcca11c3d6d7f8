package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.types.ObjectId;

/** The bounds that a new sharded collection begins with. */
public final class InitialChunks {
    /** The maximum number of initial chunks per shard, as in MongoDB. */
    public static final int MAX_PER_SHARD = 8_192;

    private InitialChunks() {}

    /**
     * Bounds from the lowest to the highest, {@code count + 1} of them.
     *
     * <p>The split points of hashed keys lie symmetrically around zero at equal distances, so that the ranges are of
     * one size; the formula is the published one of MongoDB ({@code step = MAX / n * 2}).
     *
     * @param count how many chunks; more than one only for a key whose first field is hashed
     */
    static List<BsonDocument> bounds(ShardKey key, int count) {
        List<BsonDocument> bounds = new ArrayList<>();
        bounds.add(key.bounds().min());
        if (count > 1) {
            for (long point : points(count)) {
                BsonDocument bound = key.bounds().min();
                bound.put(key.fields().getFirst(), new BsonInt64(point));
                bounds.add(bound);
            }
        }
        bounds.add(key.bounds().max());
        return bounds;
    }

    /** Hashes that part all of them into so many ranges of one size, in order. */
    static List<Long> points(int count) {
        List<Long> points = new ArrayList<>();
        long step = Long.MAX_VALUE / count * 2;
        long at = 0;
        if (count == 1) {
            return points;
        }
        if (count % 2 == 0) {
            points.add(0L);
            at += step;
        } else {
            at += step / 2;
        }
        for (int i = 0; i < (count - 1) / 2; i++) {
            points.add(at);
            points.add(-at);
            at += step;
        }
        points.sort(null);
        return points;
    }

    /**
     * The rows of a new collection's chunks.
     *
     * @param parts meeting end to end
     */
    static List<ChunkRow> rows(UUID uuid, Generation generation, ShardKey key, List<ReshardPlan.Part> parts) {
        List<ChunkRow> rows = new ArrayList<>();
        for (ReshardPlan.Part part : parts) {
            int number = rows.size();
            rows.add(ChunkRow.first(
                    id(generation.epoch(), number),
                    uuid,
                    key,
                    part.min(),
                    part.max(),
                    part.shard(),
                    ReshardPlan.version(number),
                    generation.timestamp()));
        }
        return rows;
    }

    /** The same at each attempt: the epoch's bytes with the chunk's number in the last four, which differ from the epoch's own. */
    private static ObjectId id(ObjectId epoch, int number) {
        byte[] bytes = epoch.toByteArray();
        int tail = (bytes[8] & 0xFF) << 24 | (bytes[9] & 0xFF) << 16 | (bytes[10] & 0xFF) << 8 | bytes[11] & 0xFF;
        tail += number + 1;
        bytes[8] = (byte) (tail >> 24);
        bytes[9] = (byte) (tail >> 16);
        bytes[10] = (byte) (tail >> 8);
        bytes[11] = (byte) tail;
        return new ObjectId(bytes);
    }
}
