package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Caches the newest version of one store's records, in rings that the process shares. An entry serves only snapshots
 * that include the write that created it. Writes update the cache before they reach RocksDB. Thread-safe.
 */
@NullMarked
final class RecordCache {

    private static final int KEY_BYTES = Integer.BYTES + RecordId.NUMBER_SIZE;
    /** This many consecutive records share a ring, which keeps scans sequential in memory. */
    private static final int RUN = 256;

    private static final int STRIPES = 4_096;
    private static final int STRIPE_RECORDS = 64;

    private final RecordRing[] rings;
    private final long store;
    private final long capacity;
    /** By hash of the record: the sequence number from which no such record has changed. */
    private final AtomicLongArray lastWrites = new AtomicLongArray(STRIPES);
    /** By hash of the collection: entries before this sequence number may be covered by a range deletion. */
    private final AtomicLongArray lastDrops = new AtomicLongArray(STRIPES);

    /** The number of rings must be a power of two. */
    RecordCache(RecordRing[] rings, int store, long capacity) {
        this.rings = rings;
        this.store = (long) store << Integer.SIZE;
        this.capacity = capacity;
    }

    static boolean covers(Family family, byte[] key) {
        return family == Family.RECORDS
                && key.length >= KEY_BYTES
                && key[0] >= 0
                && RecordId.lengthAtEnd(key) == key.length - Integer.BYTES;
    }

    long capacity() {
        return capacity;
    }

    /** Returns the record in a snapshot, {@link RecordRing#ABSENT}, or null if it is not cached. */
    byte @Nullable [] get(int ident, long number, long snapshot) {
        return ring(number).get(store | ident, inRing(number), lastDrops.get(ident % STRIPES), snapshot);
    }

    /** Caches what a snapshot holds, unless the record may have changed since. */
    void fill(int ident, long number, long snapshot, byte @Nullable [] value) {
        RecordRing ring = ring(number);
        synchronized (ring) {
            long since = unchangedSince(ident, number);
            if (since <= snapshot) {
                ring.put(
                        store | ident,
                        inRing(number),
                        since,
                        value == null ? RecordRing.ABSENT : value,
                        0,
                        value == null ? -1 : value.length);
            }
        }
    }

    /** Returns a sequence number from which all snapshots hold the same version of the record. */
    private long unchangedSince(int ident, long number) {
        return Math.max(lastWrites.get(stripe(ident, number)), lastDrops.get(ident % STRIPES));
    }

    /** Applies a batch that is about to be written at {@code sequence}. One thread at a time. */
    void beforeWrite(Batch batch, long sequence, SealedIdents uncached) {
        for (Batch.Write write : batch.writes(Family.RECORDS)) {
            if (write.kind() == Batch.Kind.DELETE_RANGE) {
                long first = identOf(write.key());
                long last = identOf(write.value()) - (write.value().length == Integer.BYTES ? 1 : 0);
                Arrays.stream(rings).forEach(ring -> ring.drop(store | first));
                // One later, so that it also covers the earlier writes of this batch.
                LongStream.rangeClosed(first, last)
                        .limit(STRIPES)
                        .forEach(ident -> lastDrops.accumulateAndGet((int) (ident % STRIPES), sequence + 1, Math::max));
            } else if (covers(Family.RECORDS, write.key()) && !uncached.covers(Family.RECORDS, write.key())) {
                int ident = Keys.getInt(write.key(), 0);
                long number = RecordId.numberAtEnd(write.key());
                lastWrites.set(stripe(ident, number), sequence);
                ring(number)
                        .put(
                                store | ident,
                                inRing(number),
                                sequence,
                                write.value(),
                                write.offset(),
                                write.kind() == Batch.Kind.PUT ? write.size() : -1);
            }
        }
    }

    /** Removes the entries of records that change at {@code sequence} without passing through the cache. */
    void evict(int ident, RecordNumbers numbers, long sequence) {
        for (long number = numbers.first(); number <= numbers.last(); number += numbers.stride()) {
            lastWrites.set(stripe(ident, number), sequence);
            ring(number).put(store | ident, inRing(number), sequence, RecordRing.ABSENT, 0, Integer.MAX_VALUE);
        }
    }

    /** Stops serving entries, because the cache holds a batch that RocksDB may not have. */
    void disable() {
        for (int i = 0; i < STRIPES; i++) {
            lastDrops.set(i, Long.MAX_VALUE);
        }
    }

    private static long identOf(byte[] key) {
        return Integer.toUnsignedLong(Keys.getInt(Arrays.copyOf(key, Integer.BYTES), 0));
    }

    private RecordRing ring(long number) {
        return rings[(int) (number / RUN) & (rings.length - 1)];
    }

    private long inRing(long number) {
        return ((number / RUN) >> Integer.numberOfTrailingZeros(rings.length)) * RUN + number % RUN;
    }

    private static int stripe(int ident, long number) {
        return (int) ((ident * 1_531L + number / STRIPE_RECORDS) % STRIPES);
    }
}
