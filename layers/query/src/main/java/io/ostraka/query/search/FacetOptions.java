package io.ostraka.query.search;

import io.ostraka.core.key.KeyString;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses the facets of the {@code facet} collector. */
@NullMarked
final class FacetOptions {
    private static final int MAX_FACETS = 100;

    private FacetOptions() {}

    static List<SearchFacet> parse(SearchOptions collector) {
        SearchOptions facets = collector.object("facets");
        if (facets.names().isEmpty() || facets.names().size() > MAX_FACETS) {
            throw collector.invalid("facets", "must have 1 to " + MAX_FACETS + " facets");
        }
        return facets.names().stream()
                .map(name -> facet(name, facets.object(name)))
                .toList();
    }

    private static SearchFacet facet(String name, SearchOptions facet) {
        String type = facet.choice("type", List.of("string", "number", "date"));
        if (type.equals("string")) {
            return new SearchFacet.Strings(
                    name,
                    facet.only("type", "path", "numBuckets").string("path"),
                    facet.integer("numBuckets", 1, SearchFacet.MAX_BUCKETS, 10));
        }
        ValueKind kind = type.equals("date") ? ValueKind.DATE : ValueKind.NUMBER;
        List<BsonValue> boundaries =
                facet.only("type", "path", "boundaries", "default").values("boundaries");
        if (boundaries.size() < 2
                || boundaries.size() > SearchFacet.MAX_BUCKETS
                || !boundaries.stream().allMatch(value -> ValueKind.of(value).equals(Optional.of(kind)))
                || IntStream.range(1, boundaries.size())
                        .anyMatch(i ->
                                KeyString.of(boundaries.get(i - 1)).compareTo(KeyString.of(boundaries.get(i))) >= 0)) {
            throw facet.invalid(
                    "boundaries", "must be 2 to " + SearchFacet.MAX_BUCKETS + " " + type + "s in ascending order");
        }
        return new SearchFacet.Ranges(
                name,
                facet.string("path"),
                kind,
                boundaries,
                Optional.of("default").filter(facet::has).map(facet::string));
    }
}
