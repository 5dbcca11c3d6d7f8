package io.ostraka.query.run;

import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.Namespace;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;

/**
 * The indexes that an administrator has left to a query.
 *
 * @param byCollection names, key patterns and {@code {$natural: 1}}, by {@code db.coll}; other collections have all of theirs
 * @param visibleFields the only fields whose order a plan may show, for the collections of which a view hides others
 */
public record AllowedIndexes(
        Map<String, BsonArray> byCollection, Supplier<Map<Namespace, VisibleFields>> visibleFields) {
    public static final AllowedIndexes ALL = new AllowedIndexes(Map.of(), Map::of);

    public AllowedIndexes {
        byCollection = Map.copyOf(byCollection);
    }

    /** Those of one collection, or nothing where it may use all. */
    public Optional<BsonArray> of(String namespace) {
        return Optional.ofNullable(byCollection.get(namespace));
    }

    /** Returns empty unless a view hides fields of the collection. */
    public Optional<VisibleFields> visibleFieldsOf(Namespace namespace) {
        return Optional.ofNullable(visibleFields.get().get(namespace));
    }
}
