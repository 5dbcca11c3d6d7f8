package io.ostraka.storage.column;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Reads what an {@link Output} wrote. Not thread-safe. */
@NullMarked
final class Input {
    final byte[] bytes;
    private int position;

    Input(byte[] bytes, int position) {
        this.bytes = bytes;
        this.position = position;
    }

    Input copy() {
        return new Input(bytes, position);
    }

    /** Skips bytes and returns the offset of the first. */
    int skip(int length) {
        position += length;
        return position - length;
    }

    byte get() {
        return bytes[position++];
    }

    long number() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return (value >>> 1) ^ -(value & 1);
            }
        }
    }

    int count() {
        return Math.toIntExact(number());
    }

    byte[] sized() {
        int start = skip(count());
        return Arrays.copyOfRange(bytes, start, position);
    }

    /** Skips a sized part and returns a reader of it. */
    Input section() {
        return new Input(bytes, skip(count()));
    }
}
