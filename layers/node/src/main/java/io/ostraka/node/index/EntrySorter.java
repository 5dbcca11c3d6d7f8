package io.ostraka.node.index;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.run.SpillSpace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An external merge sort of index entries, by key and then record number. Single-use. */
@NullMarked
final class EntrySorter implements AutoCloseable {

    record Entry(KeyString key, long record) {}

    private static final int MAX_RUNS = 32;
    private static final byte[] EMPTY = new byte[0];

    private final SpillSpace spill;
    private final int runBytes;
    private final EntryBuffer buffer = new EntryBuffer();
    private final List<SpillSpace.Run> runs = new ArrayList<>();
    private final PriorityQueue<Head> heads = new PriorityQueue<>(Head::compare);

    /** The memory that the merge needs: the largest block of each run. */
    private long mergeBytes;

    private long count;

    EntrySorter(SpillSpace spill, int runBytes) {
        this.spill = spill;
        this.runBytes = runBytes;
    }

    /** Adds an entry. Record numbers must not decrease. */
    void add(KeyString key, long record) {
        long after = (long) buffer.size() + EntryBuffer.HEADER + key.bytes().length + key.typeBits().length;
        if (after > runBytes && buffer.size() > 0 && spill.isThere()) {
            spillBuffer();
        }
        buffer.add(key, record);
        count++;
    }

    private void spillBuffer() {
        try (SpillSpace.Writer writer = spill.begin();
                SpillSpace.Run blocks = buffer.sorted()) {
            int largest = 0;
            for (byte[] block = blocks.next(); block != null; block = blocks.next()) {
                writer.add(block);
                largest = Math.max(largest, block.length);
            }
            runs.add(writer.end());
            mergeBytes += largest;
        }
        buffer.clear();
    }

    /** Whether the caller should finish this sort, to bound its files and memory. */
    boolean isFull() {
        return runs.size() >= MAX_RUNS || mergeBytes >= runBytes || (!spill.isThere() && buffer.size() >= runBytes);
    }

    long count() {
        return count;
    }

    /** Ends the input. */
    void finish() {
        runs.add(buffer.sorted());
        for (SpillSpace.Run run : runs) {
            Head head = new Head(run);
            if (head.advance()) {
                heads.add(head);
            }
        }
    }

    boolean hasNext() {
        return !heads.isEmpty();
    }

    Entry next() {
        Head head = heads.remove();
        Entry entry = head.entry();
        if (head.advance()) {
            heads.add(head);
        }
        return entry;
    }

    @Override
    public void close() {
        runs.forEach(SpillSpace.Run::close);
    }

    /** The current entry of a run. */
    private static final class Head {
        private final SpillSpace.Run run;
        private byte[] block = EMPTY;
        private int at;
        private int keyEnd;
        private int end;

        Head(SpillSpace.Run run) {
            this.run = run;
        }

        boolean advance() {
            at = end;
            if (at == block.length) {
                byte @Nullable [] next = run.next();
                if (next == null) {
                    return false;
                }
                block = next;
                at = 0;
            }
            keyEnd = at + EntryBuffer.HEADER + Bytes.getInt(block, at);
            end = at + EntryBuffer.length(block, at);
            return true;
        }

        long record() {
            return Bytes.getLong(block, at + EntryBuffer.RECORD);
        }

        Entry entry() {
            byte[] typeBits = keyEnd == end ? EMPTY : Arrays.copyOfRange(block, keyEnd, end);
            return new Entry(
                    new KeyString(Arrays.copyOfRange(block, at + EntryBuffer.HEADER, keyEnd), typeBits), record());
        }

        int compare(Head other) {
            int byKey = Arrays.compareUnsigned(
                    block, at + EntryBuffer.HEADER, keyEnd, other.block, other.at + EntryBuffer.HEADER, other.keyEnd);
            return byKey != 0 ? byKey : Long.compare(record(), other.record());
        }
    }
}
