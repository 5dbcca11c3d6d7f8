package io.ostraka.lab.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Everything that was read about one collection.
 *
 * @param totalQueries the number of queries that {@code queries} was drawn from
 * @param inserts the number of documents inserted beside these queries; zero if the source records no inserts
 * @param outTarget whether an aggregation replaces the collection with {@code $out}
 * @param transactions the logged transactions that use the collection, counted by shape
 * @param skippedRecords the number of unreadable lines or records
 * @param notes limits of the input that the report must state
 */
@NullMarked
public record Dataset(
        CollectionInfo collection,
        Sample sample,
        List<Query> queries,
        long totalQueries,
        long inserts,
        boolean outTarget,
        Map<TransactionShape, Long> transactions,
        long skippedRecords,
        List<String> notes) {

    public Dataset with(Sample documents, List<Query> workload) {
        return new Dataset(
                collection, documents, workload, totalQueries, inserts, outTarget, transactions, skippedRecords, notes);
    }

    public Dataset withCollection(CollectionInfo replacement) {
        return new Dataset(
                replacement, sample, queries, totalQueries, inserts, outTarget, transactions, skippedRecords, notes);
    }
}
