package io.ostraka.storage;

import org.jspecify.annotations.Nullable;
import java.util.Objects;
import java.util.HashMap;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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

/** The last write of each key, for the families that {@link #get} has read. */
private final Map<Family, Map<StoredKey, Write>> latest = new EnumMap<>(Family.class);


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

    /** Returns the value that a key has once the puts and deletes so far are applied to a snapshot. Ignores range deletions. */
public byte @Nullable [] get(ReadView snapshot, Family family, byte[] key) {
if (latest.putIfAbsent(family, new HashMap<>()) == null) { writes(family).forEach(write -> index(family, write)); }
Write write = Objects.requireNonNull(latest.get(family)).get(new StoredKey(key));
if (write == null) { return snapshot.get(family, key); }
return write.kind() == Kind.PUT ? Arrays.copyOfRange(write.value(), write.offset(), write.offset() + write.size()) : null; }

private void index(Family family, Write write) { Map<StoredKey, Write> byKey = latest.get(family);
if (byKey != null && write.kind() != Kind.DELETE_RANGE) { byKey.put(new StoredKey(write.key()), write); } }

public boolean isEmpty() { return count == 0; }

private void add(Family family, Write write) { index(family, write);
        writes.computeIfAbsent(family, _ -> new ArrayList<>()).add(write);
        bytes += 2 + sliceBytes(write.key().length) + (write.kind() == Kind.DELETE ? 0 : sliceBytes(write.size()));
        count++;
    }

    List<Write> writes(Family family) {
        return writes.getOrDefault(family, List.of());
    }

    /** Hands all writes to RocksDB in one native call. */
    WriteBatch encode(ToIntFunction<Family> familyIds) {
        long size = bytes;
        for (Family family : writes.keySet()) {
            size += (varintBytes(familyIds.applyAsInt(family)) - 1L)
                    * writes(family).size();
        }
        byte[] out = new byte[Math.toIntExact(size)];
        ByteBuffer.wrap(out).order(ByteOrder.LITTLE_ENDIAN).putInt(Long.BYTES, count);
        sortIndexEntries();
        int at = HEADER_BYTES;
        for (Family family : writes.keySet()) {
            int id = familyIds.applyAsInt(family);
            for (Write write : writes(family)) {
                out[at] = write.kind().tag;
                at = putSlice(out, putVarint(out, at + 1, id), write.key(), 0, write.key().length);
                if (write.kind() != Kind.DELETE) {
                    at = putSlice(out, at, write.value(), write.offset(), write.size());
                }
            }
        }
        return new WriteBatch(out);
    }

    /** A memtable inserts neighbors faster. A range deletion makes the order significant. */
    void sortIndexEntries() {
        if (!deletesRanges) {
            writes.computeIfPresent(Family.INDEX, (_, own) -> sorted(own));
        }
    }

    /** Sorts each index separately, which takes one pass where its keys ascend. Writes of one key keep their order. */
    private static List<Write> sorted(List<Write> entries) {
        Map<Integer, List<Write>> byIndex = new TreeMap<>();
        for (Write write : entries) {
            int index = write.key().length < Integer.BYTES ? 0 : Keys.getInt(write.key(), 0);
            byIndex.computeIfAbsent(index, _ -> new ArrayList<>()).add(write);
        }
        List<Write> all = new ArrayList<>(entries.size());
        for (List<Write> own : byIndex.values()) {
            own.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
            all.addAll(own);
        }
        return all;
    }

    /** Returns the position after the slice. */
    private static int putSlice(byte[] out, int position, byte[] source, int offset, int size) {
        int at = putVarint(out, position, size);
        System.arraycopy(source, offset, out, at, size);
        return at + size;
    }

    private static int putVarint(byte[] out, int position, int value) {
        int at = position;
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out[at++] = (byte) (rest | 0x80);
        }
        out[at] = (byte) rest;
        return at + 1;
    }

    private static long sliceBytes(int size) {
        return (long) size + varintBytes(size);
    }

    private static int varintBytes(int value) {
        return Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(value | 1), 7);
    }

    int count() {
        return count;
    }

    public long sizeBytes() {
        return bytes;
    }

    @Override
    public void close() {
        writes.clear(); latest.clear();
    }
}
