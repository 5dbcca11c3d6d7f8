package io.ostraka.lab.model;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Everything that was read about one collection.
 *
 * @param rareMultiUpdates an example of each kind of update with {@code multi: true} that {@code queries} lacks
 * @param totalQueries the number of queries that {@code queries} was drawn from
 * @param inserts the number of documents inserted beside these queries; zero if the source records no inserts
 * @param transactions the logged transactions that use the collection, counted by shape
 * @param skippedRecords the number of unreadable lines or records
 * @param notes limits of the input that the report must state
 * @param warnings signs that the input misrepresents the application
 */
@NullMarked
public record Dataset(
        CollectionInfo collection,
        Sample sample,
        List<Query> queries,
        List<Query> rareMultiUpdates,
        long totalQueries,
        long inserts,
        Set<IndirectUse> indirectUses,
        Map<TransactionShape, Long> transactions,
        long skippedRecords,
        List<String> notes,
        List<String> warnings) {

    /** A use of the collection that its queries do not show. */
    public enum IndirectUse {
        /** An aggregation replaces it with {@code $out}. */
        OUT,
        /** An aggregation writes it with a {@code $merge} that has no {@code on}. */
        DEFAULT_MERGE,
        /** An aggregation upserts into it with a {@code $merge} on {@code _id}. */
        MERGE_ON_ID,
        /** A {@code mapReduce} writes it. */
        MAP_REDUCE,
        /** A {@code renameCollection} replaces it. */
        RENAME_TARGET,
        /** A transaction reads it with {@code distinct}. */
        DISTINCT_IN_TRANSACTION,
        /** It has a view, whose reads the query analyzer's samples can lack. */
        UNSAMPLED_VIEW,
        /** Its queries are MongoDB's samples, which can lack the joins that read it. */
        UNSAMPLED_JOIN,
        /** It is sharded, and its queries were recorded by shards, once on each that they reached. */
        LOGGED_BY_SHARDS,
        /** Shards logged operations of its database, but none on it, so it may be on another shard. */
        ABSENT_FROM_SHARD_LOG,
        /** Many operations that use it, or may use it, were logged without their filters. */
        INCOMPLETELY_LOGGED
    }

    /** Returns whether shards recorded queries. A profile of updates and deletes alone has no shard versions to show it. */
    public boolean isLoggedByShards() {
        return indirectUses.contains(IndirectUse.LOGGED_BY_SHARDS)
                || queries.stream()
                        .anyMatch(query ->
                                query.join().isPresent() && query.flags().contains(Query.Flag.PER_SHARD))
                || (collection.currentKey().isPresent()
                        && !queries.isEmpty()
                        && queries.stream().allMatch(query -> query.flags().contains(Query.Flag.PER_SHARD)));
    }

    /** Returns whether advice needs confirmation, because a shard's log miscounts or omits the collection's queries. */
    public boolean needsConfirmation() {
        return isLoggedByShards() || indirectUses.contains(IndirectUse.ABSENT_FROM_SHARD_LOG);
    }

    /** Replaces the samples. Each query stands for as many others as before. */
    public Dataset with(Sample documents, List<Query> workload) {
        return new Dataset(
                collection,
                documents,
                workload,
                rareMultiUpdates,
                queries.isEmpty() ? totalQueries : totalQueries * workload.size() / queries.size(),
                inserts,
                indirectUses,
                transactions,
                skippedRecords,
                notes,
                warnings);
    }

    public Dataset withCollection(CollectionInfo replacement) {
        return new Dataset(
                replacement,
                sample,
                queries,
                rareMultiUpdates,
                totalQueries,
                inserts,
                indirectUses,
                transactions,
                skippedRecords,
                notes,
                warnings);
    }
}
