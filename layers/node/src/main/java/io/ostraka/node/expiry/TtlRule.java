package io.ostraka.node.expiry;

import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.plan.FindQuery;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonDateTime;
import org.jspecify.annotations.NullMarked;

/** The expiry condition of a TTL index, or of a collection's own {@code expireAfterSeconds}. */
@NullMarked
record TtlRule(
        CollectionEntry collection, FieldPath path, long seconds, Optional<Filter> partial, Collation collation) {
    /** Returns the rule of the index or collection with this ident. */
    static Optional<TtlRule> find(Catalog catalog, int ident) {
        return catalog.byIdent(ident)
                .or(() -> catalog.byIndex(ident))
                .map(entry -> allOf(entry).get(ident));
    }

    /** Returns a collection's rules by ident. */
    static Map<Integer, TtlRule> allOf(CollectionEntry collection) {
        Map<Integer, TtlRule> rules = new TreeMap<>();
        collection
                .expiresBy()
                .ifPresent(field -> rules.put(
                        collection.ident(),
                        new TtlRule(
                                collection,
                                FieldPath.of(field),
                                collection
                                        .options()
                                        .getNumber("expireAfterSeconds")
                                        .longValue(),
                                Optional.empty(),
                                collection.collation())));
        for (IndexEntry index : collection.indexes()) {
            var definition = index.definition();
            if (index.isReady() && definition.expireAfterSeconds().isPresent()) {
                rules.put(
                        index.ident(),
                        new TtlRule(
                                collection,
                                definition.fields().getFirst().path(),
                                definition.expireAfterSeconds().getAsLong(),
                                definition.partial(),
                                definition.collation()));
            }
        }
        return rules;
    }

    FindQuery expiredAt(long wallMillis) {
        Filter old = new Filter.Field(
                path,
                new ValueTest.Compare(
                        ValueTest.Comparison.LESS_OR_EQUAL, new BsonDateTime(wallMillis - 1_000 * seconds)));
        return FindQuery.of(partial.isEmpty() ? old : new Filter.And(List.of(old, partial.get())))
                .collated(collation);
    }

    /** Whether a migration or DDL operation makes deletions wait. */
    boolean isBlocked() {
        return collection
                .ownership()
                .filter(owned -> !owned.blocked().isEmpty())
                .isPresent();
    }
}
