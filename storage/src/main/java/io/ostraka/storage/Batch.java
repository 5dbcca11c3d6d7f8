package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.WriteBatch;

/** Writes that become visible and durable together. It keeps the given arrays until it is closed. Not thread-safe. */
@NullMarked
public final class Batch implements AutoCloseable {
    /** The sequence number and count that start RocksDB's batch format, which is also the format of its journal. */
    private static final int HEADER_BYTES = 12;

    private static final byte[] NOTHING = new byte[0];

    enum Kind {
        PUT(5),
        DELETE(4),
        DELETE_RANGE(14);
        private final byte tag;

        Kind(int tag) {
            this.tag = (byte) tag;
        }
    }

    /** The value of a range deletion is its exclusive end. */
    @SuppressWarnings("ArrayRecordComponent")
    record Write(Kind kind, byte[] key, byte[] value, int offset, int size) {}

    private final Map<Family, List<Write>> writes = new EnumMap<>(Family.class);
    private long bytes = HEADER_BYTES;
    private int count;
    private boolean deletesRanges;

    Batch() {}

    public void put(Family family, byte[] key, byte[] value) {
        put(family, key, value, 0, value.length);
    }

    public void put(Family family, byte[] key, byte[] source, int offset, int size) {
        add(family, new Write(Kind.PUT, key, source, offset, size));
    }

    public void delete(Family family, byte[] key) {
        add(family, new Write(Kind.DELETE, key, NOTHING, 0, 0));
    }

    /** Deletes the keys from {@code from}, inclusive, to {@code to}, exclusive. */
    public void deleteRange(Family family, byte[] from, byte[] to) {
        deletesRanges = true;
        add(family, new Write(Kind.DELETE_RANGE, from, to, 0, to.length));
    }

    private void add(Family family, Write write) {
        writes.computeIfAbsent(family, _ -> new ArrayList<>()).add(write);
        bytes += 2 + sliceBytes(write.key().length) + (write.kind() == Kind.DELETE ? 0 : sliceBytes(write.size()));
        count++;
    }

    List<Write> writes(Family family) {
        return writes.getOrDefault(family, List.of());
    }

    /** Hands all writes to RocksDB in one native call. Index keys are sorted, because a memtable inserts neighbors faster. */
    WriteBatch encode(ToIntFunction<Family> familyIds) {
        long size = bytes;
        for (Family family : writes.keySet()) {
            size += (varintBytes(familyIds.applyAsInt(family)) - 1L)
                    * writes(family).size();
        }
        ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(size))
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(0)
                .putInt(count);
        writes.forEach((family, own) -> {
            if (family == Family.INDEX && !deletesRanges) {
                own.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
            }
            int id = familyIds.applyAsInt(family);

            for (Write write : own) {
                putVarint(out.put(write.kind().tag), id);
                putSlice(out, write.key(), 0, write.key().length);
                if (write.kind() != Kind.DELETE) {
                    putSlice(out, write.value(), write.offset(), write.size());
                }
            }
        });
        return new WriteBatch(out.array());
    }

    private static void putSlice(ByteBuffer out, byte[] source, int offset, int size) {
        putVarint(out, size);
        out.put(source, offset, size);
    }

    private static void putVarint(ByteBuffer out, int value) {
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static long sliceBytes(int size) {
        return (long) size + varintBytes(size);
    }

    private static int varintBytes(int value) {
        return Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(value | 1), 7);
    }

    public long sizeBytes() {
        return bytes;
    }

    @Override
    public void close() {
        writes.clear();
    }
}
