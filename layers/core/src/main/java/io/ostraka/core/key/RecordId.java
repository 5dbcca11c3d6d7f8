package io.ostraka.core.key;

import static io.ostraka.core.check.Check.that;

import io.ostraka.core.bson.Bytes;
import java.util.Arrays;
import org.bson.BsonBinary;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/**
 * The key of a record within its collection: an order key, which is empty in insertion order, and then a number. The
 * primary assigns rising numbers, so a number alone identifies a record too. The ID's length can be read from its end,
 * which lets it follow an index key; see docs/internals/formats.md.
 */
public final class RecordId implements Comparable<RecordId>, LazyRecordId {
    /** Bytes of a numbered id. */
    public static final int NUMBER_SIZE = 8;

    /** A scan position before all records. */
    public static final RecordId START = new RecordId(new byte[NUMBER_SIZE]);

    /** The byte above these bits holds the length of the order key. */
    private static final long NUMBER_MASK = (1L << 56) - 1;

    /** Marks a length that is stored in the four preceding bytes. */
    private static final int LONG_KEY = 0xFF;

    private final byte[] bytes;

    private RecordId(byte[] bytes) {
        this.bytes = bytes;
    }

    /** The id of a number, which is positive. */
    public static RecordId of(long number) {
        that(number > 0, "a record's number is positive");
        byte[] bytes = new byte[NUMBER_SIZE];
        Bytes.putLong(bytes, 0, Long.reverseBytes(number));
        return new RecordId(bytes);
    }

    /** Returns the ID that sorts by a KeyString, and then by its number. */
    public static RecordId of(byte[] orderKey, long number) {
        that(number > 0 && number <= NUMBER_MASK, "a record's number is positive and has at most 56 bits");
        boolean isLong = orderKey.length >= LONG_KEY;
        byte[] bytes = Arrays.copyOf(orderKey, orderKey.length + (isLong ? Integer.BYTES : 0) + NUMBER_SIZE);
        if (isLong) {
            Bytes.putInt(bytes, orderKey.length, orderKey.length);
        }
        Bytes.putLong(bytes, bytes.length - NUMBER_SIZE, Long.reverseBytes(number));
        bytes[bytes.length - NUMBER_SIZE] = (byte) Math.min(orderKey.length, LONG_KEY);
        return new RecordId(bytes);
    }

    /** Returns the length of the ID that ends a stored key. */
    public static int lengthAtEnd(byte[] key) {
        int length = key[key.length - NUMBER_SIZE] & 0xFF;
        return NUMBER_SIZE
                + (length < LONG_KEY
                        ? length
                        : Integer.BYTES + Bytes.getInt(key, key.length - NUMBER_SIZE - Integer.BYTES));
    }

    /** Returns the number of the ID that ends a stored key. */
    public static long numberAtEnd(byte[] key) {
        return Long.reverseBytes(Bytes.getLong(key, key.length - NUMBER_SIZE)) & NUMBER_MASK;
    }

    /** Returns the scan position that follows the records up to a number, in insertion order. */
    public static RecordId position(long number) {
        return number <= 0 ? START : of(number);
    }

    /** Reads {@link #toBson}. */
    public static RecordId fromBson(BsonValue stored) {
        return stored.isBinary()
                ? of(stored.asBinary().getData())
                : position(stored.asNumber().longValue());
    }

    /** Returns the number if there is no order key, and otherwise the bytes. */
    public BsonValue toBson() {
        return hasOrderKey() ? new BsonBinary(bytes) : new BsonInt64(number());
    }

    @Override
    public RecordId resolve() {
        return this;
    }

    public boolean hasOrderKey() {
        return bytes.length > NUMBER_SIZE;
    }

    public byte[] orderKey() {
        int length = bytes.length - NUMBER_SIZE;
        return Arrays.copyOf(bytes, length < LONG_KEY ? length : length - Integer.BYTES);
    }

    /** The id with these bytes, which are copied. Eight bytes are a number's big-endian form. */
    public static RecordId of(byte[] bytes) {
        return of(bytes, 0, bytes.length);
    }

    /** The id with bytes {@code from} to {@code to} (exclusive), which are copied. */
    public static RecordId of(byte[] bytes, int from, int to) {
        that(to > from, "a record id has bytes");
        return new RecordId(Arrays.copyOfRange(bytes, from, to));
    }

    public long number() {
        return hasOrderKey() ? numberAtEnd(bytes) : Long.reverseBytes(Bytes.getLong(bytes, 0));
    }

    /** The bytes, which sort as the ids do. Not to be written to. */
    public byte[] toByteArray() {
        return bytes;
    }

    @Override
    public int compareTo(RecordId other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RecordId that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return bytes.length >= NUMBER_SIZE ? Long.hashCode(number()) : KeyString.hash(bytes);
    }

    @Override
    public String toString() {
        return bytes.length == NUMBER_SIZE
                ? Long.toString(number())
                : java.util.HexFormat.of().formatHex(bytes);
    }
}
