package io.ostraka.storage;

import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** A block of consecutive record numbers. Both ends are inclusive. */
@NullMarked
public record RecordNumbers(long first, long last) {
    static final int BYTES = 2 * Long.BYTES;

    /** Reads the start of an array. */
    public static RecordNumbers decode(byte[] bytes) {
        return new RecordNumbers(Keys.getLong(bytes, 0), Keys.getLong(bytes, Long.BYTES));
    }

    public byte[] encode() {
        return ByteBuffer.allocate(BYTES).putLong(first).putLong(last).array();
    }

    public boolean contains(long number) {
        return number >= first && number <= last;
    }
}
