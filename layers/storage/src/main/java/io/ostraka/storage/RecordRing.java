package io.ostraka.storage;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One partition of the record cache: a FIFO ring outside the heap, with a four-way associative index. Thread-safe. */
@NullMarked
final class RecordRing implements AutoCloseable {
    /** The cached value of a record that does not exist. Compared by identity. */
    static final byte[] ABSENT = new byte[0];

    static final int MAX_VALUE_BYTES = 32 << 10;

    // An entry is its collection (8 bytes), record number (8), first valid sequence number (8), size (4),
    // allocated length (4) and value.
    private static final int NUMBER = 8;
    private static final int SEQUENCE = 16;
    private static final int SIZE = 24;
    private static final int LENGTH = 28;
    static final int HEADER = 32;

    private static final int CHUNK_BITS = 18;
    private static final int CHUNK_BYTES = 1 << CHUNK_BITS;
    private static final int WAYS = 4;
    /** An index slot holds an entry's position and, in these bits, a hash that avoids reading most other entries. */
    private static final int TAG_BITS = 8;

    private static final int TAG_MASK = (1 << TAG_BITS) - 1;

    private static final int MAX_DROPPED = 256;
    /** The chunks examined for reuse before a new one is allocated. */
    private static final int SWEEP_CHUNKS = 4;

    private final @Nullable ByteBuffer[] chunks;
    /** The end of each chunk's last entry. */
    private final int[] ends;

    private final SequencedSet<Long> dropped = new LinkedHashSet<>();
    private int allocatedChunks;
    private int sweep;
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
        ends = new int[chunks.length];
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
            long position = allocate(HEADER + Math.max(0, size));
            usedSlots += slots[slot] == 0 ? 1 : 0;
            slots[slot] = position << TAG_BITS | tag(collection);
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
                int slot = claim(chunk.getLong(offset(position)), chunk.getLong(offset(position) + NUMBER));
                usedSlots += slots[slot] == 0 ? 1 : 0;
                slots[slot] = entry;
            }
        }
    }

    private long allocate(int size) {
        if (offset(head) + size > CHUNK_BYTES) {
            head += CHUNK_BYTES - offset(head);
        }
        if (chunkIndex(head) == chunks.length) {
            head = (head | (turn - 1)) + 1;
        }
        if (chunks[chunkIndex(head)] == null) {
            chunks[chunkIndex(head)] = obtainChunk();
        }
        chunk(head).putInt(offset(head) + LENGTH, size);
        ends[chunkIndex(head)] = offset(head) + size;
        head += size;
        return head - size;
    }

    /** Reuses a chunk of mostly obsolete entries, so that memory grows with the live records and not with the writes. */
    @SuppressWarnings("MustBeClosedChecker") // The arena is closed with the ring.
    private ByteBuffer obtainChunk() {
        for (int examined = 0; examined < Math.min(SWEEP_CHUNKS, allocatedChunks); ) {
            sweep = (sweep + 1) % chunks.length;
            ByteBuffer chunk = chunks[sweep];
            if (chunk != null) {
                examined++;
                if (evictIfObsolete(chunk, sweep)) {
                    chunks[sweep] = null;
                    return chunk;
                }
            }
        }
        if (arena == null) {
            arena = Arena.ofShared();
        }
        ByteBuffer fresh = arena.allocate(CHUNK_BYTES).asByteBuffer().order(ByteOrder.nativeOrder());
        allocatedChunks++;
        return fresh;
    }

    private boolean evictIfObsolete(ByteBuffer chunk, int index) {
        IntStream.Builder referring = IntStream.builder();
        int liveBytes = 0;
        for (int at = 0; at < ends[index]; at += chunk.getInt(at + LENGTH)) {
            int slot = find(chunk.getLong(at), chunk.getLong(at + NUMBER));
            if (slot >= 0 && chunkIndex(position(slot)) == index && offset(position(slot)) == at) {
                referring.add(slot);
                liveBytes += dropped.contains(chunk.getLong(at)) ? 0 : Math.max(0, chunk.getInt(at + SIZE));
                if (liveBytes > CHUNK_BYTES / 16) {
                    return false;
                }
            }
        }
        referring.build().forEach(slot -> {
            slots[slot] = 0;
            usedSlots--;
        });
        return true;
    }

    /** Hints that a collection's entries are obsolete. */
    synchronized void drop(long collection) {
        if (dropped.add(collection) && dropped.size() > MAX_DROPPED) {
            dropped.removeFirst();
        }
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
        return Objects.requireNonNull(chunks[chunkIndex(position)]);
    }

    private int chunkIndex(long position) {
        return (int) ((position & (turn - 1)) >> CHUNK_BITS);
    }

    private static int offset(long position) {
        return (int) position & (CHUNK_BYTES - 1);
    }

    synchronized long usedBytes() {
        return Math.min((long) allocatedChunks << CHUNK_BITS, head - turn);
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
