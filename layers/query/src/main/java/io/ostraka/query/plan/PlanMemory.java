package io.ostraka.query.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.value.ValueSize;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Charges the parts of plans that can be many times larger than their query. Not thread-safe. */
@NullMarked
public final class PlanMemory {
    private static final long RANGE_BYTES = 64;
    private static final long INTERVAL_BYTES = 32;
    private static final long EXEMPT_BYTES = 16 << 10;
    private static final long MERGE_BYTES_MAX = 8 << 20;
    private static final long CANDIDATE_BYTES_MAX = HeapShare.PLAN_CANDIDATES.bytes();
    private static final int FEW_SCANS = 3;

    private long bytes;

    PlanMemory() {}

    /** Charges the bounds of one more branch of a plan. */
    void add(IndexBounds bounds) {
        count(bounds);
        hold();
    }

    /** Charges the bounds of one more candidate. Returns false if the candidates are too large to compare. */
    boolean tryAdd(IndexBounds bounds) {
        count(bounds);
        if (bytes > CANDIDATE_BYTES_MAX) {
            return false;
        }
        hold();
        return true;
    }

    private void count(IndexBounds bounds) {
        for (IndexKeyRange range : bounds.ranges()) {
            bytes += RANGE_BYTES + range.low().length + range.high().length;
        }
        for (Intervals field : bounds.fields()) {
            bytes += INTERVAL_BYTES * field.list().size();
        }
    }

    private void hold() {
        if (bytes > EXEMPT_BYTES) {
            Cancellation.check();
            MemoryAccount.current().holdExpansion(bytes);
        }
    }

    /** Charges a merge of scans that each compile the filter. Returns false if the query should sort instead. */
    static boolean tryMerge(int scans, Filter filter) {
        long compiled = scans <= FEW_SCANS ? 0 : scans * ParsedSize.of(RawDocument.of(FilterPrinter.print(filter))) / 4;
        if (compiled > MERGE_BYTES_MAX) {
            return false;
        }
        MemoryAccount.current().holdExpansion(compiled);
        return true;
    }

    /** Estimates the heap for printing and encoding plans, and stops counting once it exceeds a limit. */
    public static long printedBytes(List<PlanNode> plans, long limit) {
        long total = 0;
        for (PlanNode node : plans) {
            if (total <= limit) {
                ValueSize own = new ValueSize("A query plan").add(PlanPrinter.own(node));
                total += own.heapBytes() + OperatorMemory.ENCODING_COPIES * own.bytes();
                total += printedBytes(node.children(), limit - total);
            }
        }
        return total;
    }
}
