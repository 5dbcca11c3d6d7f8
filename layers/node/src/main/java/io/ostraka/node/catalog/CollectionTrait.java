package io.ostraka.node.catalog;

import io.ostraka.core.placement.Ownership;
import io.ostraka.query.value.Values;
import org.bson.BsonBoolean;
import org.jspecify.annotations.NullMarked;

/** A property by which a {@link Catalog} lists collections without visiting the others. */
@NullMarked
public enum CollectionTrait {
    /** Has ownership metadata on this shard. */
    TRACKED,
    /** Blocked or reserved by a DDL operation. */
    PREPARED,
    /** Has a TTL index or option. */
    EXPIRING,
    BUILDING_INDEX,
    CAPPED,
    CLUSTERED,
    TIME_SERIES,
    /** Has a search index. */
    SEARCHABLE,
    VIEW;

    boolean appliesTo(CollectionEntry entry) {
        return switch (this) {
            case TRACKED -> entry.ownership().isPresent();
            case PREPARED -> entry.ownership().filter(Ownership::isPrepared).isPresent();
            case EXPIRING ->
                entry.options().containsKey("expireAfterSeconds")
                        || entry.indexes().stream()
                                .anyMatch(index ->
                                        index.definition().expireAfterSeconds().isPresent());
            case BUILDING_INDEX -> !entry.indexes().stream().allMatch(IndexEntry::isReady);
            case CAPPED -> Values.isTrue(entry.options().get("capped", BsonBoolean.FALSE));
            case CLUSTERED -> entry.isClustered();
            case TIME_SERIES -> entry.isTimeSeries();
            case SEARCHABLE -> entry.hasSearchIndexes();
            case VIEW -> entry.isView();
        };
    }
}
