package io.ostraka.query.column;

import io.ostraka.core.column.Column;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.query.value.ColumnValues;
import java.util.PriorityQueue;
import org.jspecify.annotations.NullMarked;

/** Omits the rows that are worse than enough earlier ones for a sort with a limit. Not thread-safe. */
@NullMarked
final class TopRows {
    private final ColumnQuery.Top sort;
    private final boolean byTime;
    private final PriorityQueue<Double> best = new PriorityQueue<>();
    private double threshold = Double.NEGATIVE_INFINITY;

    TopRows(ColumnQuery.Top sort, TimeSeries layout) {
        this.sort = sort;
        byTime = sort.field().equals(layout.timeField());
    }

    /** Keeps the rows that may enter the result, and returns their number. */
    int select(ColumnBlock block, int[] rows, int count) {
        Column column = block.column(sort.field());
        if (column == null || count == 0) {
            return count;
        }
        byte[] types = column.types();
        long[] codes = column.codes();
        // Values often rise along a block. Starting at its better end raises the threshold at once.
        boolean reversed = score(types, codes, rows[count - 1]) > score(types, codes, rows[0]);
        for (int i = 0; i < count; i++) {
            double score = score(types, codes, rows[reversed ? count - 1 - i : i]);
            if (score > threshold) {
                add(score);
            }
        }
        int kept = 0;
        for (int i = 0; i < count; i++) {
            rows[kept] = rows[i];
            kept += score(types, codes, rows[i]) < threshold ? 0 : 1;
        }
        return kept;
    }

    private double score(byte[] types, long[] codes, int row) {
        double value = byTime ? (double) codes[row] : ColumnValues.approximate(types[row], codes[row]);
        return sort.descending() ? value : -value;
    }

    private void add(double score) {
        best.add(score);
        if (best.size() > sort.limit()) {
            best.remove();
        }
        if (best.size() == sort.limit()) {
            threshold = best.element();
        }
    }
}
