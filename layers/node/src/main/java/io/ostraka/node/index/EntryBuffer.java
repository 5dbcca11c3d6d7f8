package io.ostraka.node.index;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.run.SpillSpace;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sorts one run of index entries in a byte array, which the garbage collector need not trace. An entry is the length of
 * its key (4 bytes) and of its type bits (4), its record number (8), its key and its type bits. Not thread-safe.
 */
@NullMarked
final class EntryBuffer {

    static final int TYPE_BITS_LENGTH = 4;
    static final int RECORD = 8;
    static final int HEADER = 16;
    static final int BLOCK_BYTES = 32 << 10;

    /** Longer keys are ordered by this prefix alone. The order affects only the speed of a build. */
    static final int SORTED_BYTES = 256;

    /** Each pass sorts numbers that hold this many bytes of a key above the entry's offset. */
    private static final int PASS_BYTES = 4;

    private byte[] entries = new byte[1 << 10];
    private int size;
    private int count;

    void add(KeyString key, long record) {
        int length = HEADER + key.bytes().length + key.typeBits().length;
        if (size + length > entries.length) {
            entries = Arrays.copyOf(entries, Math.max(size + length, 2 * entries.length));
        }
        Bytes.putInt(entries, size, key.bytes().length);
        Bytes.putInt(entries, size + TYPE_BITS_LENGTH, key.typeBits().length);
        Bytes.putLong(entries, size + RECORD, record);
        System.arraycopy(key.bytes(), 0, entries, size + HEADER, key.bytes().length);
        System.arraycopy(key.typeBits(), 0, entries, size + HEADER + key.bytes().length, key.typeBits().length);
        size += length;
        count++;
    }

    int size() {
        return size;
    }

    void clear() {
        size = 0;
        count = 0;
    }

    /** Returns the size of the entry at an offset. */
    static int length(byte[] block, int at) {
        return HEADER + Bytes.getInt(block, at) + Bytes.getInt(block, at + TYPE_BITS_LENGTH);
    }

    /** Returns blocks of whole entries in key order, equal keys as they were added. Valid until the next change. */
    SpillSpace.Run sorted() {
        long[] order = new long[count];
        for (int i = 0, at = 0; i < count; i++, at += length(entries, at)) {
            order[i] = at;
        }
        sort(order, 0, count, 0);
        return new SpillSpace.Run() {
            private int next;

            @Override
            public byte @Nullable [] next() {
                int end = next;
                int bytes = 0;
                while (end < order.length && bytes < BLOCK_BYTES) {
                    bytes += length(entries, (int) order[end++]);
                }
                byte[] block = new byte[bytes];
                for (int at = 0; next < end; next++) {
                    int length = length(entries, (int) order[next]);
                    System.arraycopy(entries, (int) order[next], block, at, length);
                    at += length;
                }
                return bytes == 0 ? null : block;
            }

            @Override
            public void close() {
                next = order.length;
            }
        };
    }

    /** Sorts entries whose keys are equal in their first {@code depth} bytes. */
    private void sort(long[] order, int from, int to, int depth) {
        int longest = 0;
        for (int i = from; i < to; i++) {
            int at = (int) order[i];
            int keyLength = Bytes.getInt(entries, at);
            int digit = 0;
            for (int j = depth; j < depth + PASS_BYTES; j++) {
                digit = digit << Byte.SIZE | (j < keyLength ? entries[at + HEADER + j] & 0xFF : 0);
            }
            order[i] = (long) (digit ^ Integer.MIN_VALUE) << Integer.SIZE | at;
            longest = Math.max(longest, keyLength);
        }
        Arrays.sort(order, from, to);
        if (depth + PASS_BYTES >= Math.min(longest, SORTED_BYTES)) {
            return;
        }
        int start = from;
        for (int i = from + 1; i <= to; i++) {
            if (i == to || order[i] >> Integer.SIZE != order[start] >> Integer.SIZE) {
                if (i - start > 1) {
                    sort(order, start, i, depth + PASS_BYTES);
                }
                start = i;
            }
        }
    }
}
