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
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** A merge holds a file and two buffers for each run. */
    private static final int MAX_RUNS = 128;

    /** A key, and the place of its document in {@link #documents}. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Entry(byte[] key, int from, int to) {}

    private final KeyedRuns runs;
    private final LongSupplier memoryBytes;
    private List<Entry> entries = new ArrayList<>();

    /** Each run reuses this array, so the garbage collector copies no documents. */
    private byte[] documents = new byte[0];

    private int used;
    private long entryBytes;

    DocumentSorter(SpillSpace spill, LongSupplier memoryBytes, Runnable checkAlive) {
        runs = new KeyedRuns(spill, checkAlive);
        this.memoryBytes = memoryBytes;
    }

    void add(byte[] key, byte[] document) {
        long limit = memoryBytes.getAsLong();
        if (!entries.isEmpty() && entryBytes + used + document.length > limit) {
            runs.add(takeBuffer());
        }
        int end = used + document.length;
        if (end > documents.length || (used == 0 && documents.length > limit)) {
            documents = Arrays.copyOf(documents, (int) Math.max(end, Math.min(limit, 2L * documents.length)));
        }
        System.arraycopy(document, 0, documents, used, document.length);
        entries.add(new Entry(key, used, end));
        used = end;
        entryBytes += (long) ENTRY_OVERHEAD_BYTES + key.length;
    }

    /** The result is valid until the next {@link #add}. */
    private Iterator<Row> takeBuffer() {
        List<Entry> taken = entries;
        entries = new ArrayList<>();
        used = 0;
        entryBytes = 0;
        taken.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
        return taken.stream()
                .map(entry -> new Row(entry.key(), Arrays.copyOfRange(documents, entry.from(), entry.to())))
                .iterator();
    }

    /** Returns the rows in key order. Call it once, after the last {@link #add}. */
    Iterator<Row> sorted() {
        if (runs.isEmpty()) {
            return takeBuffer();
        }
        runs.add(takeBuffer());
        documents = new byte[0];
        runs.reduceTo(MAX_RUNS, memoryBytes.getAsLong() / 2);
        return runs.merged();
    }

    @Override
    public void close() {
        entries = new ArrayList<>();
        documents = new byte[0];
        runs.close();
    }
}
