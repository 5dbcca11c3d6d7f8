package io.ostraka.query.sort;

import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.SpillSpace;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.PriorityQueue;

/**
 * Sorted runs of keyed rows on disk, merged again: of equal keys those of earlier runs come first. One thread. Closing it
 * gives the space back, however far it was read.
 */
public final class KeyedRuns implements AutoCloseable {
    /** A key and what belongs to it. */
    public record Row(byte[] key, byte[] value) {}

    private record Head(Row row, int run) {}

    private static final Comparator<Head> ORDER = Comparator.comparing(
                    (Head head) -> head.row.key, Arrays::compareUnsigned)
            .thenComparingInt(Head::run);

    /** Each open run holds a file and a read buffer, so this many runs of one level are merged into one. */
    static final int FAN_IN = 16;

    /** A run on disk. Its level counts the merges that produced it. */
    private record Run(SpillSpace.Run rows, int largestRow, int level) {}

    private final RunContext context;
    private final OperatorMemory memory;
    private final List<Run> runs = new ArrayList<>();

    public KeyedRuns(RunContext context) {
        this.context = context;
        this.memory = new OperatorMemory("Merging spilled data", context);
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

    private void replace(List<Run> inputs, int level) {
        Run merged = write(merge(inputs), level);
        memory.close();
        inputs.forEach(run -> run.rows.close());
        inputs.clear();
        inputs.add(merged);
    }

    private Run write(Iterator<Row> sorted, int level) {
        try (SpillSpace.Writer writer = context.spill().begin()) {
            int largest = 0;
            while (sorted.hasNext()) {
                context.interruption().check();
                Row row = sorted.next();
                largest = Math.max(largest, row.key.length + row.value.length);
                writer.add(ByteBuffer.allocate(Integer.BYTES + row.key.length + row.value.length)
                        .putInt(row.key.length)
                        .put(row.key)
                        .put(row.value)
                        .array());
            }
            return new Run(writer.end(), largest, level);
        }
    }

    /** All rows in the order of their keys. The runs can be read once. */
    public Iterator<Row> merged() {
        return merge(runs);
    }

    /** One row of each run is in memory, and one more is being copied. */
    private static long mergeBytes(List<Run> inputs) {
        LongSummaryStatistics rows = inputs.stream().mapToLong(Run::largestRow).summaryStatistics();
        return rows.getSum() + Math.max(0, rows.getMax());
    }

    private Iterator<Row> merge(List<Run> inputs) {
        while (inputs.size() > 2 && !memory.tryHold(mergeBytes(inputs))) {
            for (int i = 0; i + 1 < inputs.size(); i++) {
                replace(inputs.subList(i, i + 2), inputs.get(i).level);
            }
        }
        memory.hold(mergeBytes(inputs));
        PriorityQueue<Head> heads = new PriorityQueue<>(ORDER);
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

    private static void advance(PriorityQueue<Head> heads, List<Run> inputs, int run) {
        byte[] next = inputs.get(run).rows.next();
        if (next != null) {
            int length = ByteBuffer.wrap(next).getInt();
            int value = Integer.BYTES + length;
            heads.add(new Head(
                    new Row(
                            Arrays.copyOfRange(next, Integer.BYTES, value),
                            Arrays.copyOfRange(next, value, next.length)),
                    run));
        }
    }

    @Override
    public void close() {
        memory.close();
        runs.forEach(run -> run.rows.close());
        runs.clear();
    }
}
