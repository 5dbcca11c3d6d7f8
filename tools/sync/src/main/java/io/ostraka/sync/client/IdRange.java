package io.ostraka.sync.client;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.client.FindIterable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** A range of the {@code _id} index. Unlike a filter, it spans BSON types. An empty bound is open. */
@NullMarked
public record IdRange(BsonDocument min, BsonDocument max) {
    private static final long RANGE_BYTES = 16 << 20;
    private static final int MAX_RANGES = 2_000;
    private static final int SAMPLES_PER_RANGE = 8;
    private static final int MAX_BOUND_BYTES = 1_024;

    /** Returns one of the {@code bounds.size() + 1} ranges. */
    public static IdRange of(List<BsonDocument> bounds, int index) {
        return new IdRange(
                index == 0 ? doc() : bounds.get(index - 1), index == bounds.size() ? doc() : bounds.get(index));
    }

    /** Samples the bounds between ranges of similar size. */
    public static List<RawBsonDocument> bounds(Endpoint side, String namespace, long bytes) {
        long ranges = Math.min(MAX_RANGES, bytes / RANGE_BYTES + 1);
        if (ranges == 1) {
            return List.of();
        }
        List<RawBsonDocument> sample = side.collection(namespace)
                .aggregate(
                        List.of(
                                doc("$sample", doc("size", ranges * SAMPLES_PER_RANGE)),
                                doc("$group", doc("_id", "$_id")),
                                doc(
                                        "$match",
                                        doc("$expr", doc("$lt", List.of(doc("$bsonSize", "$$ROOT"), MAX_BOUND_BYTES)))),
                                doc("$sort", doc("_id", 1))),
                        RawBsonDocument.class)
                .allowDiskUse(true)
                .into(new ArrayList<>());
        return IntStream.range(1, sample.size())
                .filter(i -> i % SAMPLES_PER_RANGE == 0)
                .mapToObj(sample::get)
                .toList();
    }

    /** Restricts a query to this range, in ascending order. */
    public void select(FindIterable<RawBsonDocument> find) {
        find.hint(doc("_id", 1))
                .sort(doc("_id", 1))
                .min(min.isEmpty() ? null : min)
                .max(max.isEmpty() ? null : max);
    }
}
