package io.ostraka.storage.undo;

import io.ostraka.core.key.RecordId;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Layer;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the values that keys had at a past cluster time. It lives as long as its snapshot. Thread-safe. */
@NullMarked
public final class UndoReader {

    private record Section(long bucket, Family family) {}

    /** No undo record has a key from {@code from} to just before {@code until}, which is null at the end of all records. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Gap(byte[] from, byte @Nullable [] until) {}

    private final StoreSnapshot snapshot;
    private final List<Long> buckets;
    private final long time;
    private final Rows records;

    /** The result of the last seek in each bucket. Reads in key order then seek only in the buckets that have their key. */
    private final Map<Section, Gap> gaps = new HashMap<>();

    /** Opens the {@code buckets} that hold the writes applied after {@code time}, oldest first. */
    public UndoReader(StoreSnapshot snapshot, List<Long> buckets, long time) {
        this.snapshot = snapshot;
        this.buckets = buckets;
        this.time = time;
        records = snapshot.rows(Family.UNDO, UndoRecords.start(0), UndoRecords.start(-1));
    }

    /** Whether a key that existed at the time has been written since. */
    public synchronized boolean changed(Family family, byte[] key) {
        return buckets.stream().anyMatch(bucket -> seek(bucket, family, key, time + 1));
    }

    /** Returns a key's value at the time, or null. */
    public byte @Nullable [] get(Family family, byte[] key) {
        return get(family, key, () -> snapshot.get(family, key));
    }

    private synchronized byte @Nullable [] get(Family family, byte[] key, Layer.Below current) {
        // Holds keys, not values: a chain of large deltas may not fit in memory.
        Deque<byte[]> deltas = new ArrayDeque<>();
        for (long bucket : buckets) {
            for (boolean found = seek(bucket, family, key, time + 1);
                    found;
                    found = records.next() && isOn(bucket, family, key)) {
                byte[] stored = records.value();
                if (!UndoRecords.isDelta(stored)) {
                    return undo(deltas, UndoRecords.undo(stored, null));
                }
                deltas.push(records.key());
            }
        }
        return undo(deltas, current.value());
    }

    private byte @Nullable [] undo(Deque<byte[]> newestFirst, byte @Nullable [] latest) {
        byte[] value = latest;
        for (byte[] key : newestFirst) {
            value = UndoRecords.undo(snapshot.stored(Family.UNDO, key), value);
        }
        return value;
    }

    /** Whether a transaction that committed by the time wrote a key, although this member applied it later. */
    private synchronized boolean wasBackdated(Family family, byte[] key) {
        return buckets.stream()
                .anyMatch(bucket -> seek(bucket, family, key, 0)
                        && Long.compareUnsigned(UndoRecords.time(records.key()), time) <= 0);
    }

    private boolean seek(long bucket, Family family, byte[] key, long from) {
        byte[] target = UndoRecords.key(bucket, family, key, from);
        Section section = new Section(bucket, family);
        Gap gap = gaps.get(section);
        if (gap != null
                && Arrays.compareUnsigned(gap.from(), target) <= 0
                && isAfter(gap.until(), UndoRecords.key(bucket, family, key, -1))) {
            return false;
        }
        boolean found = records.seek(target);
        gaps.put(section, new Gap(target, found ? records.key() : null));
        return found && isOn(bucket, family, key);
    }

    private static boolean isAfter(byte @Nullable [] undoKey, byte[] other) {
        return undoKey == null || Arrays.compareUnsigned(undoKey, other) > 0;
    }

    private boolean isOn(long bucket, Family family, byte[] key) {
        return Arrays.equals(records.key(), UndoRecords.key(bucket, family, key, UndoRecords.time(records.key())));
    }

    /** Returns the values in a key's undo records since the time. None may be a delta or absent. */
    public synchronized List<byte[]> laterVersions(Family family, byte[] key) {
        List<byte[]> values = new ArrayList<>();
        for (long bucket : buckets) {
            for (boolean found = seek(bucket, family, key, time + 1);
                    found;
                    found = records.next() && isOn(bucket, family, key)) {
                values.add(Objects.requireNonNull(UndoRecords.undo(records.value(), null)));
            }
        }
        return values;
    }

    /** Lists the keys of a range that have been written since the time. */
    public List<byte[]> changedKeys(Family family, byte[] from, byte[] to) {
        List<byte[]> keys = new ArrayList<>();
        try (UndoKeys cursor = new UndoKeys(snapshot, buckets, family, from, to)) {
            for (byte[] key = cursor.nearest(from, true, false); key != null; key = cursor.nearest(key, false, false)) {
                if (changed(family, key)) {
                    keys.add(key);
                }
            }
        }
        return keys;
    }

    /**
     * Returns the store as it was at the time.
     *
     * @param addedLater maps the ident of a collection or index to a test for the record numbers that were added after the time, or to
     *     empty if the collection is unchanged. Appended records and their index entries have no undo records, and are hidden by their number.
     */
    public StoreSnapshot view(IntFunction<Optional<LongPredicate>> addedLater) {
        Map<Integer, Optional<LongPredicate>> known = new ConcurrentHashMap<>();
        return snapshot.under(new Layer() {
            private Optional<LongPredicate> addedTo(byte[] key) {
                return known.computeIfAbsent(Keys.getInt(key, 0), addedLater::apply);
            }

            @Override
            public boolean covers(Family family, byte[] key) {
                return switch (family) {
                    case RECORDS, INDEX -> addedTo(key).isPresent();
                    case META -> true;
                    case OPLOG, UNDO -> false;
                };
            }

            @Override
            public boolean hides(Family family, byte[] key) {
                return family != Family.META && addedTo(key).orElseThrow().test(RecordId.numberAtEnd(key));
            }

            @Override
            public byte @Nullable [] get(Family family, byte[] key, Below below) {
                return hides(family, key) && !wasBackdated(family, key)
                        ? null
                        : UndoReader.this.get(family, key, below);
            }

            @Override
            public KeyCursor keys(Family family, byte[] from, byte[] to) {
                return new UndoKeys(snapshot, buckets, family, from, to);
            }
        });
    }
}
