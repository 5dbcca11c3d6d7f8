package io.ostraka.lab.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * A uniform sample of a collection.
 *
 * @param total the number of documents that the sample was drawn from
 * @param unusablePaths paths at which some document holds a value that no shard key allows, with its description
 * @param naturalOrder whether the source's order may be the order of insertion
 * @param recentInserts consecutive inserts that a live server reported, oldest first
 * @param recentInBulk whether those inserts arrived as fast as a restore or a copy writes
 */
@NullMarked
public record Sample(
        List<SampledDocument> documents,
        long total,
        Map<String, String> unusablePaths,
        boolean naturalOrder,
        List<SampledDocument> recentInserts,
        boolean recentInBulk) {

    public static final String RANDOMLY_ENCRYPTED = "a randomly encrypted value";

    public Sample withRecentInserts(List<SampledDocument> inserts) {
        return withRecentInserts(inserts, recentInBulk);
    }

    public Sample withRecentInserts(List<SampledDocument> inserts, boolean inBulk) {
        return new Sample(documents, total, unusablePaths, naturalOrder, inserts, inBulk);
    }

    public long bytes() {
        return documents.stream().mapToLong(SampledDocument::bytes).sum();
    }

    /** Estimates the current size of the whole collection. */
    public long collectionBytes() {
        return (long) ((double) bytes() / documents.size() * total);
    }

    public Sample withDocuments(List<SampledDocument> replacement) {
        return new Sample(replacement, total, unusablePaths, naturalOrder, recentInserts, recentInBulk);
    }
}
