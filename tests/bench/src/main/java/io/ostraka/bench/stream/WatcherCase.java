package io.ostraka.bench.stream;

import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import java.util.List;
import java.util.Locale;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** The streams that are open beside the inserts. All cases insert the same kind of document into one collection. */
@NullMarked
enum WatcherCase {
    NONE,
    /** Streams on other collections, which have chunks on every shard. */
    OTHER,
    /** One stream that receives every event. */
    ALL,
    /** A stream for each value of the shard key. */
    KEY,
    /** A stream for each value of a field that is independent of the shard key. */
    FIELD;

    static final String COLLECTION = "events";
    static final int OTHER_COLLECTIONS = 10;
    static final int NO_STREAM = -1;

    int streams(int tenants) {
        return switch (this) {
            case NONE -> 0;
            case ALL -> 1;
            case OTHER, KEY, FIELD -> tenants;
        };
    }

    String collection(int stream) {
        return this == OTHER ? "other" + stream % OTHER_COLLECTIONS : COLLECTION;
    }

    List<Bson> pipeline(int stream) {
        return switch (this) {
            case NONE, OTHER, ALL -> List.of();
            case KEY -> List.of(Aggregates.match(Filters.eq("documentKey.key", stream)));
            case FIELD -> List.of(Aggregates.match(Filters.eq("fullDocument.field", stream)));
        };
    }

    /** Returns the stream that must receive the insert of a document with these values. */
    int receiver(int key, int field) {
        return switch (this) {
            case NONE, OTHER -> NO_STREAM;
            case ALL -> 0;
            case KEY -> key;
            case FIELD -> field;
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
