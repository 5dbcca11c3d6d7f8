package io.ostraka.lab.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Everything that was read about one collection.
 *
 * @param totalQueries the number of queries that {@code queries} was drawn from
 * @param skippedRecords the number of unreadable lines or records
 * @param notes limits of the input that the report must state
 */
@NullMarked
public record Dataset(
        CollectionInfo collection,
        Sample sample,
        List<Query> queries,
        long totalQueries,
        long skippedRecords,
        List<String> notes) {}
