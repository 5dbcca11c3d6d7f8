package io.ostraka.query.sort;

import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts byte strings stably. It packs the next distinguishing bytes of each key and its position into one {@code long},
 * so that most of the work is a sort of primitives, and repeats that within each range of ties.
 */
@NullMarked
final class KeySort {
    /** Smaller ranges, and ranges that still tie after so many rounds, are sorted by comparing their keys. */
    private static final int MIN_PACKED = 12;

    private static final int MAX_ROUNDS = 8;

    private final byte[][] keys;
    private final long[] packed;
    private final long positionMask;
    private final int bytesPerRound;

    private KeySort(byte[][] keys) {
        this.keys = keys;
        packed = LongStream.range(0, keys.length).toArray();
        int positionBits = Integer.SIZE - Integer.numberOfLeadingZeros(keys.length);
        positionMask = (1L << positionBits) - 1;
        bytesPerRound = (Long.SIZE - 1 - positionBits) / Byte.SIZE;
    }

    /** Returns the positions of the keys in ascending unsigned order. */
    static int[] order(byte[][] keys) {
        KeySort sort = new KeySort(keys);
        sort.sort(0, keys.length, 0, 0);
        return Arrays.stream(sort.packed).mapToInt(sort::position).toArray();
    }

    private int position(long entry) {
        return (int) (entry & positionMask);
    }

    private byte[] key(long entry) {
        return keys[position(entry)];
    }

    /** Sorts a range that is in order of position, and whose keys agree before {@code offset} if padded with zeros. */
    private void sort(int from, int to, int offset, int round) {
        if (to - from < MIN_PACKED || round == MAX_ROUNDS) {
            compareAll(from, to);
            return;
        }
        byte[] first = key(packed[from]);
        int common = Integer.MAX_VALUE;
        for (int i = from + 1; i < to && common > offset; i++) {
            int mismatch = Arrays.mismatch(first, key(packed[i]));
            common = mismatch < 0 ? common : Math.min(common, mismatch);
        }
        if (common == Integer.MAX_VALUE) {
            return;
        }
        int start = Math.max(offset, common);
        for (int i = from; i < to; i++) {
            byte[] key = key(packed[i]);
            long digits = 0;
            for (int at = start; at < start + bytesPerRound; at++) {
                digits = digits << Byte.SIZE | (at < key.length ? key[at] & 0xFF : 0);
            }
            packed[i] = digits * (positionMask + 1) | position(packed[i]);
        }
        Arrays.sort(packed, from, to);
        for (int tie = from, end = from + 1; tie < to; tie = end++) {
            while (end < to && (packed[end] ^ packed[tie]) <= positionMask) {
                end++;
            }
            if (end - tie > 1) {
                sort(tie, end, start + bytesPerRound, round + 1);
            }
        }
    }

    private void compareAll(int from, int to) {
        Long[] range = new Long[to - from];
        Arrays.setAll(range, i -> packed[from + i]);
        Arrays.sort(range, (one, other) -> Arrays.compareUnsigned(key(one), key(other)));
        for (int i = from; i < to; i++) {
            packed[i] = range[i - from];
        }
    }
}
