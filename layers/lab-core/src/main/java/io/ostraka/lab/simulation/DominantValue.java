package io.ostraka.lab.simulation;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A value of one field, such as a tenant, that has more documents or more of the latest inserts than one shard should.
 *
 * @param latestShare its share of the newest twentieth of the sample, or of the observed inserts
 */
@NullMarked
public record DominantValue(String field, BsonValue value, double documentShare, double latestShare) {
    private static final int MAX_VALUES = 3;
    private static final int MIN_LATEST = 100;
    private static final int MIN_OCCURRENCES = 10;

    public static List<DominantValue> of(String field, Sample sample, int shards) {
        List<SampledDocument> all = sample.documents();
        List<SampledDocument> newest = sample.recentInserts().isEmpty() ? newest(all) : sample.recentInserts();
        Map<BsonValue, Long> total = count(field, all);
        Map<BsonValue, Long> latest = count(field, newest);
        double threshold = Math.clamp(1.0 / shards, 0.05, 0.3);
        return total.entrySet().stream()
                .filter(entry ->
                        entry.getValue() >= MIN_OCCURRENCES && !entry.getKey().isNull())
                .map(entry -> new DominantValue(
                        field,
                        entry.getKey(),
                        (double) entry.getValue() / all.size(),
                        (double) latest.getOrDefault(entry.getKey(), 0L) / newest.size()))
                .filter(value -> Math.max(value.documentShare, value.latestShare) > threshold)
                .sorted(Comparator.comparingDouble(value -> -value.latestShare))
                .limit(MAX_VALUES)
                .toList();
    }

    /** Returns the documents that count as the latest inserts if none were observed. */
    public static List<SampledDocument> newest(List<SampledDocument> all) {
        return all.subList(Math.max(0, all.size() - Math.max(MIN_LATEST, all.size() / 20)), all.size());
    }

    private static Map<BsonValue, Long> count(String field, List<SampledDocument> documents) {
        FieldPath path = FieldPath.of(field);
        return documents.stream()
                .collect(Collectors.groupingBy(
                        document -> document.get(path), LinkedHashMap::new, Collectors.counting()));
    }

    /** Returns whether the value has too little data for balancing by size to spread its inserts. */
    public boolean isSurging() {
        return latestShare > 2 * documentShare;
    }

    /** Divides the value evenly among the shards, for a key whose second and last field is hashed. */
    List<PinnedRange> spread(ShardKey key, int shards) {
        IntFunction<BsonDocument> bound = shard -> new BsonDocument(field, value)
                .append(
                        key.fields().get(1),
                        shard == 0
                                ? new BsonMinKey()
                                : shard == shards
                                        ? new BsonMaxKey()
                                        : new BsonInt64(Long.MIN_VALUE + Long.divideUnsigned(-1, shards) * shard));
        return IntStream.range(0, shards)
                .mapToObj(shard -> new PinnedRange(bound.apply(shard), bound.apply(shard + 1), shard))
                .toList();
    }
}
