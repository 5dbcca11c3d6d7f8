package io.ostraka.query.run;

import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;

/**
 * The indexes that an administrator has left to a query.
 *
 * @param byCollection names, key patterns and {@code {$natural: 1}}, by {@code db.coll}; other collections have all of theirs
 */
public record AllowedIndexes(Map<String, BsonArray> byCollection) {
    public static final AllowedIndexes ALL = new AllowedIndexes(Map.of());

    public AllowedIndexes {
        byCollection = Map.copyOf(byCollection);
    }

    /** Those of one collection, or nothing where it may use all. */
    public Optional<BsonArray> of(String namespace) {
        return Optional.ofNullable(byCollection.get(namespace));
    }
}
