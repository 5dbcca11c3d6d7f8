package io.ostraka.query.column;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A scan of a time series in the order of series and time.
 *
 * @param index the implicit index that the ranges come from
 * @param ranges ascending ranges of record IDs
 * @param fields the top-level fields that the filter and later stages read; empty for whole documents
 * @param perSeries the most matches that are needed of each series
 * @param top a later sort with a limit, which lets the scan omit rows that cannot enter its result
 */
@NullMarked
public record ColumnQuery(
        TimeSeries layout,
        Filter filter,
        Optional<IndexDefinition> index,
        List<IndexKeyRange> ranges,
        boolean backwards,
        Optional<Set<String>> fields,
        long perSeries,
        Optional<Top> top) {
    /** The first field of a sort, which is a top-level one, and the sort's limit. */
    public record Top(String field, boolean descending, int limit) {}
}
