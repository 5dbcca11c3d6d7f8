package io.ostraka.sharding.reshard;

import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.query.sort.KeyedRuns.Row;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Sorts keyed documents externally. After an exception it can only be closed. Not thread-safe. */
@NullMarked
final class DocumentSorter implements AutoCloseable {
    private static final int ROW_OVERHEAD_BYTES = 64;

    /** A merge holds a file and two buffers for each run. */
    private static final int MAX_RUNS = 128;

    private final KeyedRuns runs;
    private final LongSupplier memoryBytes;
    private List<Row> buffer = new ArrayList<>();
    private long bufferedBytes;

    DocumentSorter(SpillSpace spill, LongSupplier memoryBytes, Runnable checkAlive) {
        runs = new KeyedRuns(spill, checkAlive);
        this.memoryBytes = memoryBytes;
    }

    void add(Row row) {
        buffer.add(row);
        bufferedBytes += (long) ROW_OVERHEAD_BYTES + row.key().length + row.value().length;
        if (bufferedBytes >= memoryBytes.getAsLong()) {
            runs.add(takeBuffer());
        }
    }

    private Iterator<Row> takeBuffer() {
        List<Row> rows = buffer;
        buffer = new ArrayList<>();
        bufferedBytes = 0;
        rows.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
        return rows.iterator();
    }

    /** Returns the rows in key order. Call it once, after the last {@link #add}. */
    Iterator<Row> sorted() {
        if (runs.isEmpty()) {
            return takeBuffer();
        }
        runs.add(takeBuffer());
        runs.reduceTo(MAX_RUNS, memoryBytes.getAsLong() / 2);
        return runs.merged();
    }

    @Override
    public void close() {
        buffer = new ArrayList<>();
        runs.close();
    }
}
