package io.ostraka.storage;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One partition of the record cache: a FIFO ring outside the heap, with a four-way associative index. Thread-safe. */
@NullMarked
final class RecordRing implements AutoCloseable {
    /** The cached value of a record that does not exist. Compared by identity. */
    static final byte[] ABSENT = new byte[0];

    static final int MAX_VALUE_BYTES = 32 << 10;

    // An entry is its collection (8 bytes), record number (8), first valid sequence number (8), size (4) and value.
    private static final int NUMBER = 8;
    private static final int SEQUENCE = 16;
    private static final int SIZE = 24;
    static final int HEADER = 28;

    private static final int CHUNK_BITS = 18;
    private static final int CHUNK_BYTES = 1 << CHUNK_BITS;
    private static final int WAYS = 4;
    /** An index slot holds an entry's position and, in these bits, a hash that avoids reading most other entries. */
    private static final int TAG_BITS = 8;

    private static final int TAG_MASK = (1 << TAG_BITS) - 1;

    private final ByteBuffer[] chunks;
    /** The positions in one turn: the capacity rounded up to a power of two. */
    private final long turn;

    private final long maxSlots;
    private @Nullable Arena arena;
    private long[] slots = new long[16 * WAYS];
    private int usedSlots;
    /** The next position. It starts one turn in, so that an empty slot refers to an overwritten position. */
    private long head;

    RecordRing(long bytes, long maxIndexBytes) {
        chunks = new ByteBuffer[(int) Math.max(1, bytes >> CHUNK_BITS)];
        turn = Long.highestOneBit(2L * chunks.length - 1) << CHUNK_BITS;
        maxSlots = maxIndexBytes / Long.BYTES;
        head = turn;
    }

    /** Returns the value if it became valid between the two sequence numbers, inclusive; otherwise null. */
    synchronized byte @Nullable [] get(long collection, long number, long oldest, long newest) {
        int slot = find(collection, number);
        if (slot < 0) {
            return null;
        }
        ByteBuffer chunk = chunk(position(slot));
        int at = offset(position(slot));
        long sequence = chunk.getLong(at + SEQUENCE);
        if (sequence < oldest || sequence > newest) {
            return null;
        }
        int size = chunk.getInt(at + SIZE);
        if (size < 0) {
            return ABSENT;
        }
        byte[] value = new byte[size];
        chunk.get(at + HEADER, value);
        return value;
    }

    /** Replaces a record's entry. A negative size marks the record absent; an oversized value only removes the entry. */
    synchronized void put(long collection, long number, long sequence, byte[] source, int from, int size) {
        int slot = find(collection, number);
        if (size > MAX_VALUE_BYTES) {
            if (slot >= 0) {
                slots[slot] = 0;
                usedSlots--;
            }
            return;
        }
        if (slot < 0 || size > chunk(position(slot)).getInt(offset(position(slot)) + SIZE)) {
            if (slot < 0) {
                growIfCrowded();
                slot = claim(collection, number);
            }
            slots[slot] = allocate(HEADER + Math.max(0, size)) << TAG_BITS | tag(collection);
        }
        int at = offset(position(slot));
        chunk(position(slot))
                .putLong(at, collection)
                .putLong(at + NUMBER, number)
                .putLong(at + SEQUENCE, sequence)
                .putInt(at + SIZE, size)
                .put(at + HEADER, source, from, Math.max(0, size));
    }

    private int find(long collection, long number) {
        int first = bucket(collection, number);
        for (int slot = first; slot < first + WAYS; slot++) {
            long position = position(slot);
            if ((slots[slot] & TAG_MASK) == tag(collection) && isIntact(position)) {
                ByteBuffer chunk = chunk(position);
                if (chunk.getLong(offset(position) + NUMBER) == number
                        && chunk.getLong(offset(position)) == collection) {
                    return slot;
                }
            }
        }
        return -1;
    }

    /** Returns the bucket's oldest slot. */
    private int claim(long collection, long number) {
        int first = bucket(collection, number);
        int oldest = first;
        for (int slot = first + 1; slot < first + WAYS; slot++) {
            oldest = slots[slot] < slots[oldest] ? slot : oldest;
        }
        usedSlots += slots[oldest] == 0 ? 1 : 0;
        return oldest;
    }

    private void growIfCrowded() {
        if (usedSlots < slots.length / 2 || 2L * slots.length > maxSlots) {
            return;
        }
        long[] previous = slots;
        slots = new long[2 * previous.length];
        usedSlots = 0;
        for (long entry : previous) {
            long position = entry >>> TAG_BITS;
            if (isIntact(position)) {
                ByteBuffer chunk = chunk(position);
                slots[claim(chunk.getLong(offset(position)), chunk.getLong(offset(position) + NUMBER))] = entry;
            }
        }
    }

    @SuppressWarnings("MustBeClosedChecker") // The arena is closed with the ring.
    private long allocate(int size) {
        if (offset(head) + size > CHUNK_BYTES) {
            head += CHUNK_BYTES - offset(head);
        }
        if (chunkIndex(head) == chunks.length) {
            head = (head | (turn - 1)) + 1;
        }
        if (chunks[chunkIndex(head)] == null) {
            if (arena == null) {
                arena = Arena.ofShared();
            }
            chunks[chunkIndex(head)] =
                    arena.allocate(CHUNK_BYTES).asByteBuffer().order(ByteOrder.nativeOrder());
        }
        head += size;
        return head - size;
    }

    /** Consecutive records use consecutive buckets, so a collection rarely collides with itself. */
    private int bucket(long collection, long number) {
        return (int) ((number + ((collection * 0x9E3779B97F4A7C15L) >>> 32)) * WAYS) & (slots.length - 1);
    }

    private static long tag(long collection) {
        return (collection + 37 * (collection >>> 32)) & TAG_MASK;
    }

    private boolean isIntact(long position) {
        return position > head - turn;
    }

    private long position(int slot) {
        return slots[slot] >>> TAG_BITS;
    }

    private ByteBuffer chunk(long position) {
        return chunks[chunkIndex(position)];
    }

    private int chunkIndex(long position) {
        return (int) ((position & (turn - 1)) >> CHUNK_BITS);
    }

    private static int offset(long position) {
        return (int) position & (CHUNK_BYTES - 1);
    }

    synchronized long usedBytes() {
        return Math.min((long) chunks.length << CHUNK_BITS, head - turn);
    }

    @Override
    public synchronized void close() {
        Arrays.fill(slots, 0);
        if (arena != null) {
            arena.close();
            arena = null;
        }
    }

    @SuppressWarnings("ReferenceEquality")
    static boolean isAbsent(byte @Nullable [] value) {
        return value == ABSENT;
    }
}
