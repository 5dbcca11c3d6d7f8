package io.ostraka.query.search;

import java.util.List;
import java.util.Optional;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** One facet of the {@code facet} collector. A document counts once in each bucket in which it has a value. */
@NullMarked
public sealed interface SearchFacet {
    int MAX_BUCKETS = 1000;

    String name();

    String path();

    /** The most frequent strings. */
    record Strings(String name, String path, int buckets) implements SearchFacet {}

    /**
     * Ranges of numbers or dates, each with its lower boundary.
     *
     * @param otherName names the bucket of the documents that are in no range
     */
    record Ranges(String name, String path, ValueKind kind, List<BsonValue> boundaries, Optional<String> otherName)
            implements SearchFacet {}
}
