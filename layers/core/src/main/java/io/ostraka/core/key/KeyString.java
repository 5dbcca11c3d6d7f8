package io.ostraka.core.key;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.bson.BsonValue;

/**
 * One or more values as bytes that sort (unsigned) as {@link io.ostraka.core.bson.ValueOrder} does, each ascending or
 * descending, and beside them the type bits with which the exact values are restored. Equal values have equal bytes
 * and may have different type bits.
 *
 * <p>The bytes are specified in the package page. Immutable by agreement: nobody writes to the arrays.
 *
 * @param bytes what sorts
 * @param typeBits what does not sort: empty where every number is an int32 and every text a string
 */
public record KeyString(byte[] bytes, byte[] typeBits) implements Comparable<KeyString> {
    /** Begins a key. */
    public static KeyStringBuilder builder() {
        return new KeyStringBuilder();
    }

    /** The key of values, all ascending. */
    public static KeyString of(BsonValue... values) {
        KeyStringBuilder builder = builder();
        for (BsonValue value : values) {
            builder.add(value, false);
        }
        return builder.build();
    }

    /**
     * Restores the values.
     *
     * @param descending one per value, as they were added
     */
    public List<BsonValue> decode(boolean... descending) {
        return KeyStringReader.decode(bytes, typeBits, descending);
    }

    @Override
    public int compareTo(KeyString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    /** Equal where the values are equal; type bits do not count. */
    @Override
    public boolean equals(Object other) {
        return other instanceof KeyString that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return hash(bytes);
    }

    /** FNV-1a. {@code Arrays.hashCode} maps the keys of neighboring numbers to very few values. */
    public static int hash(byte[] key) {
        int hash = 0x811C9DC5;
        for (byte each : key) {
            hash = (hash ^ (each & 0xFF)) * 0x01000193;
        }
        return hash;
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(bytes);
    }

    /** Returns the offset that follows the value at {@code start} in a key's bytes, without decoding it. */
    public static int valueEnd(byte[] key, int start, boolean descending) {
        return KeyStringReader.valueEnd(key, start, descending);
    }

    /** Returns bytes that sort after every key that starts with these encoded values, and before every greater one. */
    public static byte[] after(byte[] values) {
        byte[] bound = Arrays.copyOf(values, values.length + 1);
        bound[values.length] = (byte) KeyCode.AFTER;
        return bound;
    }

    /** Returns the only key between two bounds, if they fix every field of an index with these directions. */
    public static Optional<byte[]> onlyKeyBetween(byte[] low, byte[] high, boolean[] descending) {
        int last = low.length - 1;
        if (last < 1
                || high.length != low.length
                || Arrays.mismatch(low, high) != last
                || low[last] != KeyCode.BEFORE
                || high[last] != (byte) KeyCode.AFTER) {
            return Optional.empty();
        }
        int end = 0;
        for (boolean down : descending) {
            if (end >= last) {
                return Optional.empty();
            }
            end = valueEnd(low, end, down);
        }
        byte[] key = low.clone();
        key[last] = KeyCode.END;
        return end == last ? Optional.of(key) : Optional.empty();
    }
}
