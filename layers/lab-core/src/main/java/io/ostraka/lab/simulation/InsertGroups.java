package io.ostraka.lab.simulation;

import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.SampledDocument;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Finds documents that share a value and arrive together, such as the lines of an order. A group chooses its shard once,
 * so the shards' shares vary more by chance than the number of documents suggests.
 */
@NullMarked
final class InsertGroups {
    /** A value with more documents in the collection can keep a shard busy, which is not chance. */
    private static final int MAX_DOCUMENTS = 100;

    private InsertGroups() {}

    /**
     * Returns the number of independent inserts that vary as much as a window of these documents does.
     *
     * @param sampledShare the share of all inserts that {@code documents} holds
     */
    static int independentInserts(
            FieldPath field, List<SampledDocument> documents, double sampledShare, int window, int shards) {
        double largest = Math.min(MAX_DOCUMENTS * sampledShare, (double) window / shards);
        Map<BsonValue, Long> totals = count(field, documents);
        long squares = documents.stream()
                .gather(Gatherers.windowFixed(Math.max(1, window)))
                .flatMap(part -> count(field, part).entrySet().stream())
                .mapToLong(
                        value -> totals.getOrDefault(value.getKey(), 0L) <= largest && !Growth.isPeriod(value.getKey())
                                ? value.getValue() * value.getValue()
                                : value.getValue())
                .sum();
        return (int) ((long) window * documents.size() / squares);
    }

    private static Map<BsonValue, Long> count(FieldPath field, List<SampledDocument> documents) {
        return documents.stream()
                .collect(Collectors.groupingBy(document -> document.get(field), Collectors.counting()));
    }
}
