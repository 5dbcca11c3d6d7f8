package io.ostraka.node.index;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.sort.KeyedRuns;
import java.util.Arrays;
import java.util.Iterator;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts one run of index entries in a byte array, which the garbage collector need not trace. An entry is the length of
 * its key (4 bytes) and of its value (4), its key, and its value: the type bits and the record ID. Not thread-safe.
 */
@NullMarked
final class EntryBuffer {

    record Entry(KeyString key, RecordId record) {
        /** Decodes a row of {@link EntryBuffer#sorted}. */
        static Entry of(KeyedRuns.Row row) {
            byte[] value = row.value();
            int id = value.length - RecordId.lengthAtEnd(value);
            byte[] typeBits = id == 0 ? NO_TYPE_BITS : Arrays.copyOf(value, id);
            return new Entry(new KeyString(row.key(), typeBits), RecordId.of(value, id, value.length));
        }

        int size() {
            return HEADER + key.bytes().length + record.toByteArray().length + key.typeBits().length;
        }
    }

    private static final byte[] NO_TYPE_BITS = new byte[0];
    private static final int VALUE_LENGTH = 4;
    private static final int HEADER = 8;

    /** Longer keys are ordered by this prefix alone. The order affects only the speed of a build. */
    static final int SORTED_BYTES = 256;

    /** Each pass sorts numbers that hold this many bytes of a key above the entry's offset. */
    private static final int PASS_BYTES = 4;

    private byte[] entries = new byte[1 << 10];
    private int size;
    private int count;

    void add(Entry entry) {
        KeyString key = entry.key();
        int length = entry.size();
        int keyEnd = size + HEADER + key.bytes().length;
        if (size + length > entries.length) {
            entries = Arrays.copyOf(entries, Math.max(size + length, 2 * entries.length));
        }
        Bytes.putInt(entries, size, key.bytes().length);
        byte[] id = entry.record().toByteArray();
        Bytes.putInt(entries, size + VALUE_LENGTH, key.typeBits().length + id.length);
        System.arraycopy(key.bytes(), 0, entries, size + HEADER, key.bytes().length);
        System.arraycopy(key.typeBits(), 0, entries, keyEnd, key.typeBits().length);
        System.arraycopy(id, 0, entries, size + length - id.length, id.length);
        size += length;
        count++;
    }

    int size() {
        return size;
    }

    /** Returns the size of the entry at an offset. */
    private int length(int at) {
        return HEADER + Bytes.getInt(entries, at) + Bytes.getInt(entries, at + VALUE_LENGTH);
    }

    /** Returns the entries in key order, equal keys as they were added. Valid until the next change. */
    Iterator<KeyedRuns.Row> sorted() {
        long[] order = new long[count];
        for (int i = 0, at = 0; i < count; i++, at += length(at)) {
            order[i] = at;
        }
        sort(order, 0, count, 0);
        return new Iterator<>() {
            private int next;

            @Override
            public boolean hasNext() {
                return next < order.length;
            }

            @Override
            public KeyedRuns.Row next() {
                int at = (int) order[next++];
                int keyEnd = at + HEADER + Bytes.getInt(entries, at);
                return new KeyedRuns.Row(
                        Arrays.copyOfRange(entries, at + HEADER, keyEnd),
                        Arrays.copyOfRange(entries, keyEnd, at + length(at)));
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
