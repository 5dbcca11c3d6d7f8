package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Evenly spaced record numbers. Both ends are inclusive. The streams of a resharding interleave theirs. */
@NullMarked
public record RecordNumbers(long first, long last, long stride) {
    static final int BYTES = 3 * Long.BYTES;

    public RecordNumbers(long first, long last) {
        this(first, last, 1);
    }

    /** Returns the fewest evenly spaced numbers that include the given ones. */
    public static RecordNumbers covering(long... numbers) {
        long first = LongStream.of(numbers).min().orElseThrow();
        long stride = 0;
        for (long number : numbers) {
            // Euclid's algorithm.
            for (long other = number - first; other != 0; ) {
                long remainder = stride % other;
                stride = other;
                other = remainder;
            }
        }
        return new RecordNumbers(first, LongStream.of(numbers).max().orElseThrow(), Math.max(1, stride));
    }

    /** Reads the start of an array. */
    public static RecordNumbers decode(byte[] bytes) {
        return new RecordNumbers(
                Keys.getLong(bytes, 0), Keys.getLong(bytes, Long.BYTES), Keys.getLong(bytes, 2 * Long.BYTES));
    }

    public byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(first)
                .putLong(last)
                .putLong(stride)
                .array();
    }

    public boolean contains(long number) {
        return number >= first && number <= last && (number - first) % stride == 0;
    }
}
