package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.key.RecordId;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/** Sorted keys of one collection or index and their values, as one stored value with a checksum. Thread-safe. */
@NullMarked
public abstract sealed class Block permits RecordBlock, IndexBlock {
    static final byte RECORDS = 1;
    static final byte INDEX_ENTRIES = 2;
    /** The decoded size and the checksum. They also let {@link IntegerCodec} read whole words. */
    private static final int TRAILER_BYTES = 2 * Integer.BYTES;

    /** A key that starts with an ident and ends with the record ID of a measurement, and its value. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Entry(byte[] key, byte[] value) {
        public RecordId id() {
            return RecordId.of(key, key.length - RecordId.lengthAtEnd(key), key.length);
        }
    }

    private final byte[] encoded;
    private final byte[] firstKey;
    private final byte[] lastKey;
    private final int rows;

    Block(byte[] lastKey, Input in) {
        this.lastKey = lastKey;
        encoded = in.bytes;
        rows = in.count();
        int shared = in.count();
        byte[] rest = in.sized();
        firstKey = Arrays.copyOf(lastKey, shared + rest.length);
        System.arraycopy(rest, 0, firstKey, shared, rest.length);
    }

    /** Opens a block without decoding its columns. Throws IllegalArgumentException if it is damaged. */
    public static Block open(byte[] lastKey, byte[] encoded) {
        if (encoded.length <= TRAILER_BYTES
                || Bytes.getInt(encoded, encoded.length - Integer.BYTES) != checksum(lastKey, encoded)) {
            throw new IllegalArgumentException("A time series block does not match its checksum");
        }
        return switch (encoded[0]) {
            case RECORDS -> new RecordBlock(lastKey, new Input(encoded, 1));
            case INDEX_ENTRIES -> new IndexBlock(lastKey, new Input(encoded, 1));
            default -> throw new IllegalArgumentException("A time series block has the unknown kind " + encoded[0]);
        };
    }

    static Output start(byte kind, List<Entry> entries) {
        byte[] first = entries.getFirst().key();
        int shared = Math.max(0, Arrays.mismatch(first, entries.getLast().key()));
        Output out = new Output();
        out.put(kind);
        out.number(entries.size());
        out.number(shared);
        out.sized(Arrays.copyOfRange(first, shared, first.length));
        return out;
    }

    static Block finish(Output out, List<Entry> entries, int decodedBytes) {
        out.fixed(decodedBytes, TRAILER_BYTES);
        byte[] encoded = out.toArray();
        Bytes.putInt(
                encoded,
                encoded.length - Integer.BYTES,
                checksum(entries.getLast().key(), encoded));
        return open(entries.getLast().key(), encoded);
    }

    private static int checksum(byte[] lastKey, byte[] encoded) {
        CRC32C crc = new CRC32C();
        crc.update(lastKey);
        crc.update(encoded, 0, encoded.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    public final byte[] encoded() {
        return encoded;
    }

    /** Estimates the heap that the block takes once all its columns are decoded. */
    public final int heapBytes() {
        return encoded.length + 3 * lastKey.length + Bytes.getInt(encoded, encoded.length - TRAILER_BYTES);
    }

    public final int rows() {
        return rows;
    }

    public final byte[] firstKey() {
        return firstKey;
    }

    public final byte[] lastKey() {
        return lastKey;
    }

    public final byte[] key(int row) {
        if (row == 0) {
            return firstKey;
        }
        return row == rows - 1 ? lastKey : decodeKey(row);
    }

    abstract byte[] decodeKey(int row);

    public abstract byte[] value(int row);

    /** Counts the rows below a key, and with {@code inclusive} also the one that has it. */
    public final int rank(byte[] key, boolean inclusive) {
        int limit = inclusive ? 1 : 0;
        if (Arrays.compareUnsigned(firstKey, key) >= limit) {
            return 0;
        }
        if (Arrays.compareUnsigned(lastKey, key) < limit) {
            return rows;
        }
        int low = 1;
        int high = rows - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(decodeKey(middle), key) < limit) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    public final List<Entry> entries() {
        return IntStream.range(0, rows)
                .mapToObj(row -> new Entry(key(row), value(row)))
                .toList();
    }
}
