package io.ostraka.query.analysis;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The facts about a collection and a candidate key that only the member with the data knows.
 *
 * @param documents the number of owned documents
 * @param orphans the number of orphaned documents; absent for an unsharded collection
 * @param monotonicity the reply's section of that name; absent if no index supports the key
 */
@NullMarked
public record KeySummary(
        BsonBinary uuid,
        long documents,
        long bytes,
        Optional<Long> orphans,
        BsonDocument collation,
        boolean unique,
        Optional<BsonDocument> monotonicity) {
    /** Adds up the shards' summaries. Record IDs are local, so monotonicity comes from the largest shard. */
    public static KeySummary merge(List<KeySummary> shards) {
        KeySummary largest = Collections.max(shards, Comparator.comparingLong(KeySummary::documents));
        return new KeySummary(
                largest.uuid,
                shards.stream().mapToLong(KeySummary::documents).sum(),
                shards.stream().mapToLong(KeySummary::bytes).sum(),
                shards.stream().flatMap(shard -> shard.orphans.stream()).reduce(Long::sum),
                largest.collation,
                largest.unique,
                largest.monotonicity);
    }

    public static KeySummary parse(BsonDocument reply) {
        return new KeySummary(
                reply.getBinary("uuid"),
                reply.getInt64("documents").getValue(),
                reply.getInt64("bytes").getValue(),
                Optional.ofNullable(reply.get("orphans"))
                        .map(count -> count.asInt64().getValue()),
                reply.getDocument("collation"),
                reply.getBoolean("unique").getValue(),
                Optional.ofNullable(reply.get("monotonicity")).map(BsonValue::asDocument));
    }

    public BsonDocument toBson() {
        BsonDocument reply = new BsonDocument("uuid", uuid)
                .append("documents", new BsonInt64(documents))
                .append("bytes", new BsonInt64(bytes))
                .append("collation", collation)
                .append("unique", BsonBoolean.valueOf(unique));
        orphans.ifPresent(count -> reply.put("orphans", new BsonInt64(count)));
        monotonicity.ifPresent(section -> reply.put("monotonicity", section));
        return reply;
    }
}
