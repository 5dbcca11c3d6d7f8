package io.ostraka.command.request.catalog;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Buckets duplicate their time series, so {@code listCollections} shows them only to a tool that asks for their name. */
@NullMarked
public final class ListedBuckets {
    private static final String PREFIX = "system.buckets.";

    private ListedBuckets() {}

    /** Returns the name of the time series whose buckets a filter asks for. */
    public static Optional<String> seriesOf(RawDocument filter) {
        return filter.get("name") instanceof BsonString name && name.getValue().startsWith(PREFIX)
                ? Optional.of(name.getValue().substring(PREFIX.length()))
                : Optional.empty();
    }

    /** Returns the row of a collection's buckets, if the collection is a time series. */
    public static Optional<RawDocument> rowOf(RawDocument collection) {
        if (!collection.find("type").string().equals("timeseries")) {
            return Optional.empty();
        }
        return Optional.of(new RawBuilder()
                .put("name", PREFIX + collection.find("name").string())
                .put("type", "collection")
                .element(collection.find("options"))
                .openDocument("info")
                .put("readOnly", false)
                .close()
                .build());
    }
}
