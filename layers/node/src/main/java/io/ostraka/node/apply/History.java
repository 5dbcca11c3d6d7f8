package io.ostraka.node.apply;

import io.ostraka.core.time.Clock;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import io.ostraka.storage.undo.UndoReader;
import io.ostraka.storage.undo.UndoRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decides how long undo records, and the data of dropped collections and indexes, stay on disk; see decision 50. Undo
 * records are grouped in buckets, which expire whole. Each member keeps its own history. Not thread-safe.
 */
@NullMarked
final class History {
    private static final byte[] BUCKETS_KEY = {'h'};
    private static final byte DROPPED = 'x';
    private static final int BUCKET_BYTES = 2 * Long.BYTES;
    private static final int MIN_BUCKETS = 8;
    private static final int MAX_BUCKETS = 96;

    /** Deletions must not fill a disk that is below its reserve with their own history. */
    private static final long LOW_DISK_BYTES = 4 << 20;

    /** The writes that were applied after cluster time {@code id}, until a wall-clock time. */
    private record Bucket(long id, long endMillis) {}

    private final List<Bucket> buckets;
    private final Clock clock;

    /** The cluster time at which each retained collection or index was dropped, by ident. */
    private final Map<Integer, Long> dropped = new HashMap<>();

    private long bucketMillis = bucketMillis(HistoryLimits.BASE_WINDOW_MILLIS);
    private long lastWriteMillis;
    private boolean diskLow;
    private long lowDiskBytes;

    History(StoreSnapshot store, Clock clock) {
        this.clock = clock;
        buckets = load(store);
        lastWriteMillis = clock.wallMillis();
        try (Rows rows = store.rows(Family.META, new byte[] {DROPPED}, new byte[] {DROPPED + 1})) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                dropped.put(Keys.getInt(rows.key(), 1), Keys.getLong(rows.value(), 0));
            }
        }
    }

    /**
     * A transaction's scan steps over the undo records of the newest bucket, so a longer window has more buckets instead
     * of longer ones. An old read seeks in each later bucket, which limits their number.
     */
    private static long bucketMillis(long windowMillis) {
        return Math.max(
                Math.clamp(windowMillis, HistoryLimits.MIN_WINDOW_MILLIS, HistoryLimits.BASE_WINDOW_MILLIS)
                        / MIN_BUCKETS,
                windowMillis / MAX_BUCKETS);
    }

    private static byte[] stored(StoreSnapshot store) {
        return Objects.requireNonNullElse(store.get(Family.META, BUCKETS_KEY), new byte[0]);
    }

    private static List<Bucket> load(StoreSnapshot store) {
        ByteBuffer in = ByteBuffer.wrap(stored(store));
        List<Bucket> all = new ArrayList<>();
        while (in.hasRemaining()) {
            all.add(new Bucket(in.getLong(), in.getLong()));
        }
        return all;
    }

    /** Opens the undo records of a snapshot's writes after an earlier time, unless some have expired. */
    static Optional<UndoReader> since(StoreSnapshot store, long time) {
        List<Long> needed = new ArrayList<>();
        byte[] stored = stored(store);
        for (int offset = stored.length - BUCKET_BYTES; offset >= 0; offset -= BUCKET_BYTES) {
            long id = Keys.getLong(stored, offset);
            needed.addFirst(id);
            if (Long.compareUnsigned(id, time) <= 0) {
                return Optional.of(new UndoReader(store, needed, time));
            }
        }
        return Optional.empty();
    }

    /** Returns the earliest time that a snapshot at {@code now} can be read at. */
    static long start(StoreSnapshot store, long now) {
        byte[] stored = stored(store);
        return stored.length == 0 ? now : Keys.getLong(stored, 0);
    }

    /** Returns the cluster time at which each bucket starts, oldest first. */
    static List<Long> bucketStarts(StoreSnapshot store) {
        return load(store).stream().map(Bucket::id).toList();
    }

    /** Returns the bucket for the writes that follow a cluster time. */
    long bucketAfter(long time, Batch batch) {
        long now = clock.wallMillis();
        long left = buckets.isEmpty() ? 0 : buckets.getLast().endMillis() - now;
        if (left <= 0 || left > bucketMillis) {
            if (!buckets.isEmpty()) {
                Bucket last = buckets.removeLast();
                if (last.id() != time) {
                    buckets.add(new Bucket(last.id(), Math.min(last.endMillis(), lastWriteMillis)));
                }
            }
            buckets.add(new Bucket(time, now + bucketMillis));
            store(batch);
        }
        lastWriteMillis = now;
        return buckets.getLast().id();
    }

    /** Counts new undo records, and returns false if the disk has no room for more. */
    boolean admit(long bytes) {
        lowDiskBytes = diskLow ? lowDiskBytes + bytes : 0;
        return lowDiskBytes <= LOW_DISK_BYTES;
    }

    /** Keeps a dropped collection or index until the history before the drop expires. */
    void retain(int ident, long time, Batch batch) {
        dropped.put(ident, time);
        batch.put(
                Family.META,
                droppedKey(ident),
                ByteBuffer.allocate(Long.BYTES).putLong(time).array());
    }

    /** Returns the time of each drop whose data is still stored, by ident. */
    Map<Integer, Long> retained() {
        return dropped;
    }

    /** Deletes the buckets that are older than the limits. */
    void expire(HistoryLimits limits, long time, Batch batch) {
        diskLow = limits.diskLow();
        bucketMillis = bucketMillis(limits.windowMillis());
        int expired = 0;
        for (; expired < buckets.size(); expired++) {
            boolean last = expired == buckets.size() - 1;
            // A bucket from the future was written under a wrong clock.
            long age = Math.abs(clock.wallMillis()
                    - (last ? lastWriteMillis : buckets.get(expired).endMillis()));
            if (age < limits.windowMillisOf(buckets.get(expired).id())
                    || Long.compareUnsigned(
                                    last ? time : buckets.get(expired + 1).id(), limits.neededFrom())
                            > 0) {
                break;
            }
        }
        removeOldest(expired, batch);
    }

    /** Deletes all undo records, including those that the batch already has. */
    void discard(Batch batch) {
        removeOldest(buckets.size(), batch);
    }

    private void removeOldest(int count, Batch batch) {
        if (count > 0) {
            batch.deleteRange(
                    Family.UNDO,
                    UndoRecords.start(buckets.getFirst().id()),
                    UndoRecords.start(buckets.get(count - 1).id() + 1));
            buckets.subList(0, count).clear();
            lowDiskBytes = 0;
            store(batch);
        }
    }

    /** Removes and returns the idents of dropped data that no readable time needs. */
    List<Integer> releaseDropped(Batch batch) {
        long start = buckets.isEmpty() ? -1 : buckets.getFirst().id();
        List<Integer> released = dropped.entrySet().stream()
                .filter(drop -> Long.compareUnsigned(drop.getValue(), start) <= 0)
                .map(Map.Entry::getKey)
                .toList();
        for (int ident : released) {
            dropped.remove(ident);
            batch.delete(Family.META, droppedKey(ident));
            batch.delete(Family.META, MetaRows.purgeHorizonKey(ident));
        }
        return released;
    }

    private void store(Batch batch) {
        ByteBuffer out = ByteBuffer.allocate(BUCKET_BYTES * buckets.size());
        buckets.forEach(bucket -> out.putLong(bucket.id()).putLong(bucket.endMillis()));
        batch.put(Family.META, BUCKETS_KEY, out.array());
    }

    private static byte[] droppedKey(int ident) {
        return ByteBuffer.allocate(1 + Integer.BYTES).put(DROPPED).putInt(ident).array();
    }
}
