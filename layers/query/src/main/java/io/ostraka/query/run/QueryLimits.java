package io.ostraka.query.run;

import io.ostraka.core.check.Check;
import io.ostraka.core.memory.MemoryPool;

/**
 * Bounds of one query. What sorts or groups holds no more than this in memory; past it the query ends with 292.
 *
 * @param sortBytesMax bytes of documents and keys one sort may hold
 * @param groupBytesMax bytes of keys and accumulated values one group may hold
 * @param scanRangesMax ranges one index scan may be cut into by points of several fields
 * @param indexedOnly whether queries that no index can answer are refused with 291
 * @param pool the memory for a query that runs outside a request
 */
public record QueryLimits(
        long sortBytesMax, long groupBytesMax, int scanRangesMax, boolean indexedOnly, MemoryPool pool) {
    /** MongoDB's own bound for sorting and grouping without disk. */
    public static final QueryLimits DEFAULT = new QueryLimits(100L << 20, 100L << 20, 4_000);

    /** Limits within the pool of the process. */
    public QueryLimits(long sortBytesMax, long groupBytesMax, int scanRangesMax, boolean indexedOnly) {
        this(sortBytesMax, groupBytesMax, scanRangesMax, indexedOnly, MemoryPool.HEAP);
    }

    /** Where collections may be scanned. */
    public QueryLimits(long sortBytesMax, long groupBytesMax, int scanRangesMax) {
        this(sortBytesMax, groupBytesMax, scanRangesMax, false);
    }

    public QueryLimits {
        Check.that(sortBytesMax >= 16 << 20, "a sort holds at least one document");
        Check.that(groupBytesMax >= 16 << 20, "a group holds at least one document");
        Check.that(scanRangesMax >= 1, "a scan has a range");
    }
}
