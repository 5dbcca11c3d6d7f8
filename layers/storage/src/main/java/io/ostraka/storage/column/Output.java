package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** A growing array of bytes. Not thread-safe. */
@NullMarked
final class Output {
    private byte[] bytes = new byte[128];
    private int size;

    int size() {
        return size;
    }

    void clear() {
        size = 0;
    }

    private void reserve(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + more));
        }
    }

    void put(int value) {
        reserve(1);
        bytes[size++] = (byte) value;
    }

    void put(byte[] source) {
        put(source, 0, source.length);
    }

    void put(byte[] source, int offset, int length) {
        reserve(length);
        System.arraycopy(source, offset, bytes, size, length);
        size += length;
    }

    /** Appends the lowest bytes of a number in little-endian order. */
    void fixed(long value, int length) {
        reserve(Long.BYTES);
        Bytes.putLong(bytes, size, value);
        size += length;
    }

    void bigEndian(long value, int length) {
        fixed(Long.reverseBytes(value << (Long.SIZE - Byte.SIZE * length)), length);
    }

    void setInt(int offset, int value) {
        Bytes.putInt(bytes, offset, value);
    }

    /** Appends a zigzag varint. */
    void number(long value) {
        long rest = (value << 1) ^ (value >> 63);
        for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
            put((int) rest | 0x80);
        }
        put((int) rest);
    }

    void sized(byte[] source) {
        number(source.length);
        put(source);
    }

    byte[] toArray() {
        return Arrays.copyOf(bytes, size);
    }
}
