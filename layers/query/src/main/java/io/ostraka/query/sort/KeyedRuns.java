package io.ostraka.query.sort;

import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Sorted runs of keyed rows on disk, merged again: of equal keys those of earlier runs come first. One thread. Closing it
 * gives the space back, however far it was read.
 */
public final class KeyedRuns implements AutoCloseable {
    /** A key and what belongs to it. */
    public record Row(byte[] key, byte[] value) {}

    private record Head(Row row, int run) implements Comparable<Head> {
        @Override
        public int compareTo(Head other) {
            int byKey = Arrays.compareUnsigned(row.key, other.row.key);
            return byKey != 0 ? byKey : Integer.compare(run, other.run);
        }
    }

    /** Each open run holds a file and a read buffer, so this many runs of one level are merged into one. */
    static final int FAN_IN = 16;

    /** A run on disk. Its level counts the merges that produced it. */
    private record Run(SpillSpace.Run rows, int largestRow, int level) {}

    private final SpillSpace spill;
    private final Runnable checkpoint;
    private final Optional<OperatorMemory> memory;
    private final List<Run> runs = new ArrayList<>();

    /** Creates the runs of a query, whose merges are charged to the memory pool. */
    public KeyedRuns(RunContext context) {
        this(
                context.spill(),
                context.interruption()::check,
                Optional.of(new OperatorMemory("Merging spilled data", context)));
    }

    /** Creates runs outside the memory pool. The caller must limit {@link #size} and {@link #mergeBytes()}. */
    public KeyedRuns(SpillSpace spill, Runnable checkpoint) {
        this(spill, checkpoint, Optional.empty());
    }

    private KeyedRuns(SpillSpace spill, Runnable checkpoint, Optional<OperatorMemory> memory) {
        this.spill = spill;
        this.checkpoint = checkpoint;
        this.memory = memory;
    }

    /** Returns the number of runs. */
    public int size() {
        return runs.size();
    }

    public boolean isEmpty() {
        return runs.isEmpty();
    }

    /** Writes a run of rows that come in the order of their keys. */
    public void add(Iterator<Row> sorted) {
        runs.add(write(sorted, 0));
    }

    /** Keeps the number of runs logarithmic. Call it after releasing the rows of the last run. */
    public void compact() {
        while (runs.size() >= FAN_IN && runs.get(runs.size() - FAN_IN).level == runs.getLast().level) {
            List<Run> newest = runs.subList(runs.size() - FAN_IN, runs.size());
            replace(newest, runs.getLast().level + 1);
        }
    }

    /** Merges runs until a merge of all has at most so many inputs and {@link #mergeBytes()}, or only two. Equal keys lose their order. */
    public void reduceTo(int maxRuns, long maxBytes) {
        while (runs.size() > 2 && (runs.size() > maxRuns || mergeBytes() > maxBytes)) {
            int count = Math.min(maxRuns, runs.size() > maxRuns ? runs.size() - maxRuns + 1 : runs.size() - 1);
            while (count > 2 && mergeBytes(runs.subList(0, count)) > maxBytes) {
                count--;
            }
            replace(runs.subList(0, count), 0);
            Collections.rotate(runs, -1);
        }
    }

    private void replace(List<Run> inputs, int level) {
        Run merged = write(merge(inputs, Collections.emptyIterator()), level);
        memory.ifPresent(OperatorMemory::close);
        inputs.forEach(run -> run.rows.close());
        inputs.clear();
        inputs.add(merged);
    }

    private Run write(Iterator<Row> sorted, int level) {
        try (SpillSpace.Writer writer = spill.begin()) {
            int largest = RowBlocks.write(sorted, writer, checkpoint);
            return new Run(writer.end(), largest, level);
        }
    }

    /** All rows in the order of their keys. The runs can be read once. */
    public Iterator<Row> merged() {
        return merged(Collections.emptyIterator());
    }

    /** Like {@link #merged()}, with a last run that is still in memory. */
    public Iterator<Row> merged(Iterator<Row> last) {
        return runs.isEmpty() ? last : merge(runs, last);
    }

    /** Returns the memory that a merge of all runs needs, apart from read buffers. */
    public long mergeBytes() {
        return mergeBytes(runs);
    }

    /** One row of each run is in memory, and one more is being copied. */
    private static long mergeBytes(List<Run> inputs) {
        LongSummaryStatistics rows = inputs.stream().mapToLong(Run::largestRow).summaryStatistics();
        return rows.getSum() + Math.max(0, rows.getMax());
    }

    private void reserve(OperatorMemory reservation, List<Run> inputs) {
        while (inputs.size() > 2 && !reservation.tryHold(mergeBytes(inputs))) {
            for (int i = 0; i + 1 < inputs.size(); i++) {
                replace(inputs.subList(i, i + 2), inputs.get(i).level);
            }
        }
        reservation.hold(mergeBytes(inputs));
    }

    private Iterator<Row> merge(List<Run> stored, Iterator<Row> last) {
        memory.ifPresent(reservation -> reserve(reservation, stored));
        List<Iterator<Row>> inputs = new ArrayList<>();
        stored.forEach(run -> inputs.add(new RowBlocks(run.rows)));
        inputs.add(last);
        PriorityQueue<Head> heads = new PriorityQueue<>();
        for (int run = 0; run < inputs.size(); run++) {
            advance(heads, inputs, run);
        }
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !heads.isEmpty();
            }

            @Override
            public Row next() {
                Head head = heads.remove();
                advance(heads, inputs, head.run);
                return head.row;
            }
        };
    }

    private static void advance(PriorityQueue<Head> heads, List<Iterator<Row>> inputs, int run) {
        if (inputs.get(run).hasNext()) {
            heads.add(new Head(inputs.get(run).next(), run));
        }
    }

    @Override
    public void close() {
        memory.ifPresent(OperatorMemory::close);
        runs.forEach(run -> run.rows.close());
        runs.clear();
    }
}
