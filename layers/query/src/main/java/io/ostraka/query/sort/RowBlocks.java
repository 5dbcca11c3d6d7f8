package io.ostraka.query.sort;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.memory.SpillSpace;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads a run in blocks, because a call to the spill file costs more than a small row. A row is the lengths of
 * its key and value (4 bytes each), then both.
 */
@NullMarked
final class RowBlocks implements Iterator<KeyedRuns.Row> {

    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int BLOCK_BYTES = 4 << 10;

    private final SpillSpace.Run run;
    private byte @Nullable [] block;
    private int at;

    RowBlocks(SpillSpace.Run run) {
        this.run = run;
    }

    /** Writes the rows and returns the size of the largest. A row that exceeds a block gets its own. */
    static int write(Iterator<KeyedRuns.Row> rows, SpillSpace.Writer writer, Runnable checkpoint) {
        byte[] block = new byte[BLOCK_BYTES];
        int used = 0;
        int largest = 0;
        while (rows.hasNext()) {
            KeyedRuns.Row row = rows.next();
            int size = HEADER_BYTES + row.key().length + row.value().length;
            largest = Math.max(largest, size);
            if (used + size > BLOCK_BYTES) {
                checkpoint.run();
                flush(block, used, writer);
                used = 0;
            }
            if (size > BLOCK_BYTES) {
                byte[] own = new byte[size];
                put(row, own, 0);
                writer.add(own);
            } else {
                put(row, block, used);
                used += size;
            }
        }
        flush(block, used, writer);
        return largest;
    }

    private static void put(KeyedRuns.Row row, byte[] block, int at) {
        Bytes.putInt(block, at, row.key().length);
        Bytes.putInt(block, at + Integer.BYTES, row.value().length);
        System.arraycopy(row.key(), 0, block, at + HEADER_BYTES, row.key().length);
        System.arraycopy(row.value(), 0, block, at + HEADER_BYTES + row.key().length, row.value().length);
    }

    private static void flush(byte[] block, int used, SpillSpace.Writer writer) {
        if (used > 0) {
            writer.add(Arrays.copyOf(block, used));
        }
    }

    @Override
    public boolean hasNext() {
        if (block == null) {
            block = run.next();
            at = 0;
        }
        return block != null;
    }

    @Override
    public KeyedRuns.Row next() {
        byte[] bytes = hasNext() ? block : null;
        if (bytes == null) {
            throw new NoSuchElementException();
        }
        int key = at + HEADER_BYTES;
        int value = key + Bytes.getInt(bytes, at);
        at = value + Bytes.getInt(bytes, at + Integer.BYTES);
        if (at == bytes.length) {
            block = null;
        }
        return new KeyedRuns.Row(Arrays.copyOfRange(bytes, key, value), Arrays.copyOfRange(bytes, value, at));
    }
}
