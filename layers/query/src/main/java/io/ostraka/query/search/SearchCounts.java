package io.ostraka.query.search;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.OperatorMemory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Adds up partial counts to the document of {@code $searchMeta}. Each shard reports every bucket that it has, because a string can
 * be the most frequent overall without being so on any shard. Single-use.
 */
@NullMarked
public final class SearchCounts {
    private static final long BUCKET_BYTES = 160;

    private final SearchQuery.Counting query;
    private final List<Map<BsonValue, Long>> facets;
    private long matches;
    private long bytes;

    public SearchCounts(SearchQuery.Counting query) {
        this.query = query;
        facets = query.facets().stream()
                .<Map<BsonValue, Long>>map(_ -> new HashMap<>())
                .toList();
    }

    /** Returns the partial count of the matches. */
    public static RawDocument ofMatches(long count) {
        return new RawBuilder().put("count", count).build();
    }

    /** Returns the partial count of a bucket: a string, or the position of a range. The last position is the default bucket. */
    public static RawDocument ofBucket(int facet, BsonValue bucket, long count) {
        return new RawBuilder()
                .put("facet", facet)
                .put("bucket", bucket)
                .put("count", count)
                .build();
    }

    /** Adds a partial count, and returns the memory that all counts take. */
    public long add(RawDocument partial) {
        long count = partial.get("count").asInt64().getValue();
        if (partial.get("facet") instanceof BsonInt32 facet) {
            if (facets.get(facet.getValue()).merge(partial.get("bucket"), count, Long::sum) == count) {
                bytes += BUCKET_BYTES + (long) OperatorMemory.ENCODING_COPIES * partial.size();
            }
        } else {
            matches += count;
        }
        return bytes;
    }

    public RawDocument total() {
        BsonDocument total = new BsonDocument("count", new BsonDocument(query.countField(), new BsonInt64(matches)));
        BsonDocument byName = new BsonDocument();
        for (int i = 0; i < facets.size(); i++) {
            SearchFacet facet = query.facets().get(i);
            List<BsonDocument> buckets = switch (facet) {
                case SearchFacet.Strings strings -> mostFrequent(strings, facets.get(i));
                case SearchFacet.Ranges ranges -> inOrder(ranges, facets.get(i));
            };
            byName.put(facet.name(), new BsonDocument("buckets", new BsonArray(buckets)));
        }
        return RawDocument.of(byName.isEmpty() ? total : total.append("facet", byName));
    }

    private static List<BsonDocument> mostFrequent(SearchFacet.Strings facet, Map<BsonValue, Long> counts) {
        return counts.entrySet().stream()
                .sorted(Map.Entry.<BsonValue, Long>comparingByValue()
                        .reversed()
                        .thenComparing(entry -> entry.getKey().asString()))
                .limit(facet.buckets())
                .map(entry -> bucket(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static List<BsonDocument> inOrder(SearchFacet.Ranges facet, Map<BsonValue, Long> counts) {
        List<BsonValue> names =
                new ArrayList<>(facet.boundaries().subList(0, facet.boundaries().size() - 1));
        facet.otherName().map(BsonString::new).ifPresent(names::add);
        return IntStream.range(0, names.size())
                .mapToObj(i -> bucket(names.get(i), counts.getOrDefault(new BsonInt32(i), 0L)))
                .toList();
    }

    private static BsonDocument bucket(BsonValue name, long count) {
        return new BsonDocument("_id", name).append("count", new BsonInt64(count));
    }
}
