package io.ostraka.core.placement;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Sorted keys for binary search. Their first eight bytes are stored together, so most comparisons read one cache line. */
@NullMarked
final class SortedKeys {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final byte[][] keys;
    private final long[] heads;

    SortedKeys(byte[][] keys) {
        this.keys = keys;
        heads = new long[keys.length];
        Arrays.setAll(heads, i -> head(keys[i]));
    }

    /** Returns the first eight bytes, padded with zeros, as a signed number that sorts as they do. */
    private static long head(byte[] key) {
        if (key.length >= Long.BYTES) {
            return (long) LONGS.get(key, 0) ^ Long.MIN_VALUE;
        }
        long head = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            head = (head << 8) | (i < key.length ? key[i] & 0xFF : 0);
        }
        return head ^ Long.MIN_VALUE;
    }

    byte[] get(int index) {
        return keys[index];
    }

    /** Returns the index of the last key at or below a key, or 0 if there is none. */
    int floor(byte[] key) {
        long head = head(key);
        int low = 0;
        int high = keys.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            boolean atOrBelow =
                    heads[middle] == head ? Arrays.compareUnsigned(keys[middle], key) <= 0 : heads[middle] < head;
            if (atOrBelow) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Math.max(0, high);
    }
}
