package io.ostraka.node.catalog;

import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A collection's options, each parsed at its first use. Parsing them all at once would let one invalid option keep the catalog
 * from opening. Thread-safe: a race only parses an immutable value twice.
 */
@NullMarked
public final class StoredOptions {
    private final BsonDocument document;
    private @Nullable TimeSeries timeSeries;
    private @Nullable List<SearchIndexSpec> searchIndexes;
    private CollectionEntry.@Nullable Capped capped;

    public StoredOptions(BsonDocument document) {
        this.document = document;
    }

    /** The options as stored. The caller must not change them. */
    BsonDocument document() {
        return document;
    }

    /** Requires a time series. */
    public TimeSeries timeSeries() {
        if (timeSeries == null) {
            timeSeries = TimeSeries.of(document.getDocument("timeseries"));
        }
        return timeSeries;
    }

    public List<SearchIndexSpec> searchIndexes() {
        if (searchIndexes == null) {
            searchIndexes = List.copyOf(SearchIndexSpec.allIn(document));
        }
        return searchIndexes;
    }

    public Optional<CollectionEntry.Capped> capped() {
        if (capped == null) {
            capped = CollectionEntry.Capped.of(document).orElse(null);
        }
        return Optional.ofNullable(capped);
    }

    /** Returns the validator's filter, unless validation is off. */
    public Optional<BsonDocument> activeValidator() {
        return document.get("validator") instanceof BsonDocument filter
                        && !(document.get("validationLevel") instanceof BsonString level
                                && level.getValue().equals("off"))
                ? Optional.of(filter)
                : Optional.empty();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StoredOptions that && document.equals(that.document);
    }

    @Override
    public int hashCode() {
        return document.hashCode();
    }

    @Override
    public String toString() {
        return document.toString();
    }
}
