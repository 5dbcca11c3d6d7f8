package io.ostraka.node.index;

import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.sort.KeyedRuns;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Sorts the entries of one segment of a build, separately for each index but in shared memory. Not thread-safe. */
@NullMarked
final class SegmentSorter implements AutoCloseable {
    /** A merge holds a file, a read buffer and one entry of each run. */
    private static final int MAX_RUNS = 128;

    private static final int MAX_MERGE_BYTES = 16 << 20;

    private static final class Index {
        final KeyedRuns runs;
        EntryBuffer buffer = new EntryBuffer();
        long entries;

        Index(KeyedRuns runs) {
            this.runs = runs;
        }
    }

    private final List<Index> indexes = new ArrayList<>();
    private final boolean canSpill;
    private final int memoryBytes;
    private final long maxBytes;
    private long bufferedBytes;
    private long totalBytes;

    SegmentSorter(int indexCount, int memoryBytes, SpillSpace spill, Runnable checkAlive) {
        this.memoryBytes = memoryBytes;
        canSpill = spill.isThere();
        // The rest is left to queries, other builds and the index itself.
        maxBytes = Math.max(memoryBytes, spill.availableBytes() / 4);
        for (int i = 0; i < indexCount; i++) {
            indexes.add(new Index(new KeyedRuns(spill, checkAlive)));
        }
    }

    void add(int position, EntryBuffer.Entry entry) {
        while (canSpill && bufferedBytes > Math.max(0, memoryBytes - entry.size())) {
            Index largest = Collections.max(indexes, Comparator.comparingInt(index -> index.buffer.size()));
            largest.runs.add(largest.buffer.sorted());
            bufferedBytes -= largest.buffer.size();
            largest.buffer = new EntryBuffer();
        }
        Index index = indexes.get(position);
        index.buffer.add(entry);
        index.entries++;
        bufferedBytes += entry.size();
        totalBytes += entry.size();
    }

    /** Whether the segment should end. */
    boolean isFull() {
        return totalBytes >= maxBytes
                || indexes.stream()
                        .anyMatch(index -> index.runs.size() >= MAX_RUNS || index.runs.mergeBytes() >= MAX_MERGE_BYTES);
    }

    long entries(int position) {
        return indexes.get(position).entries;
    }

    /** Passes on the entries of an index in key order, and then deletes their files. */
    void drain(int position, Consumer<Iterator<KeyedRuns.Row>> loader) {
        Index index = indexes.get(position);
        try (KeyedRuns runs = index.runs) {
            loader.accept(runs.merged(index.buffer.sorted()));
        }
    }

    @Override
    public void close() {
        indexes.forEach(index -> index.runs.close());
    }
}
