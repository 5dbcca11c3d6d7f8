package io.ostraka.router.gather;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A collection's documents of {@code config.tags}. A colocated collection has those of its leader.
 *
 * @param sharedFields the number of key fields that its colocation group shares, or 0 without a group
 */
@NullMarked
public record CollectionZones(List<BsonDocument> tags, int sharedFields) {
    /** A range of keys and its zone. */
    public record Range(KeyRange keys, String zone) {}

    /** Reads the zones with a function that takes the name of a collection in {@code config} and a filter. */
    public static CollectionZones read(String namespace, BiFunction<String, BsonDocument, List<BsonDocument>> config) {
        BsonDocument membership =
                config.apply("collections", new BsonDocument("_id", new BsonString(namespace))).stream()
                        .map(stored -> stored.getDocument("colocation", new BsonDocument()))
                        .findFirst()
                        .orElseGet(BsonDocument::new);
        if (membership.isEmpty()) {
            return new CollectionZones(config.apply("tags", new BsonDocument("ns", new BsonString(namespace))), 0);
        }
        BsonString leader =
                config.apply("collections", new BsonDocument("colocation.group", membership.get("group"))).stream()
                        .min(Comparator.comparing(
                                member -> member.getDocument("colocation").getTimestamp("joined")))
                        .map(member -> member.getString("_id"))
                        .orElse(new BsonString(namespace));
        return new CollectionZones(
                config.apply("tags", new BsonDocument("ns", leader)),
                membership.getNumber("fields").intValue());
    }

    public List<Range> ranges(ShardKey key) {
        List<Range> ranges = new ArrayList<>();
        for (BsonDocument tag : tags) {
            try {
                ranges.add(new Range(
                        new KeyRange(encode(key, tag.getDocument("min")), encode(key, tag.getDocument("max"))),
                        tag.getString("tag").getValue()));
            } catch (CommandException | IllegalArgumentException _) {
                // The balancer ignores a range of another key too.
            }
        }
        return ranges;
    }

    private byte[] encode(ShardKey key, BsonDocument bound) {
        return key.bounds()
                .encode(
                        sharedFields == 0
                                ? key.bounds().complete(bound)
                                : key.bounds().translate(bound, sharedFields));
    }
}
