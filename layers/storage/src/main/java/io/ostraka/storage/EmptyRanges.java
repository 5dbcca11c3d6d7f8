package io.ostraka.storage;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the key ranges of one column family in which scans found only tombstones, so that later scans jump over them; see
 * decision 110. Queues, TTL indexes and indexed counters read across the same deleted keys again and again.
 *
 * <p>A scan knows nothing of the writes after its snapshot. If there were any, its range is only watched, and serves reads once a
 * scan with a later snapshot has found it empty too. Each put removes its key from the ranges before it becomes visible, so reads
 * need no lock. Thread-safe.
 */
@NullMarked
final class EmptyRanges {
    static final int MAX_RANGES = 2_048;
    /** A range counts as at least this many bytes, which also limits the number of ranges. */
    private static final int RANGE_BYTES = 1_024;

    private static final long MAX_BYTES = (long) MAX_RANGES * RANGE_BYTES;

    /** A range that is being refilled is forgotten after this many splits. */
    private static final int MAX_SPLITS = 8;

    /** A merged range serves only the snapshots that all its parts served, so parts first age by this many written keys. */
    static final int MERGE_AGE = 1_024;

    /**
     * No key from {@code start} up to, but excluding, {@code end} has been put after the sequence number {@code since}.
     *
     * @param confirmed whether the range was empty then
     * @param used whether it was added or has served a read since the last {@link #forgetUnused}
     */
    @SuppressWarnings("ArrayRecordComponent")
    private record Range(byte[] start, byte[] end, long since, boolean confirmed, int splits, AtomicBoolean used) {
        Range(byte[] start, byte[] end, long since, boolean confirmed, int splits) {
            this(start, end, since, confirmed, splits, new AtomicBoolean(true));
        }

        void markUsed() {
            if (!used.get()) {
                used.set(true);
            }
        }

        long bytes() {
            return Math.max(RANGE_BYTES, (long) start.length + end.length);
        }

        boolean serves(long snapshot) {
            return confirmed && since <= snapshot;
        }
    }

    /** Disjoint ranges by their start. */
    private final NavigableMap<byte[], Range> ranges = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    /** The first sequence number of the latest batch for this column family. */
    private long newest;

    /** An upper bound of the ranges' size: removals are subtracted only by {@link #evictIfFull}. */
    private long bytes;

    /** Returns the first key from {@code key} on that the snapshot may have. */
    byte[] skipFrom(byte[] key, long snapshot) {
        byte[] reached = key;
        for (Range range = containing(reached); range != null && range.serves(snapshot); range = containing(reached)) {
            range.markUsed();
            reached = range.end();
        }
        return reached;
    }

    /** Returns the lowest key from which the snapshot is known to have nothing below {@code end}. */
    byte[] skipBelow(byte[] end, long snapshot) {
        byte[] reached = end;
        for (Range range = reaching(reached); range != null && range.serves(snapshot); range = reaching(reached)) {
            range.markUsed();
            reached = range.start();
        }
        return reached;
    }

    private @Nullable Range containing(byte[] key) {
        Map.Entry<byte[], Range> floor = ranges.floorEntry(key);
        return floor != null && precedes(key, floor.getValue().end()) ? floor.getValue() : null;
    }

    private @Nullable Range reaching(byte[] end) {
        Map.Entry<byte[], Range> lower = ranges.lowerEntry(end);
        return lower != null && !precedes(lower.getValue().end(), end) ? lower.getValue() : null;
    }

    /** Records that a snapshot has no key from {@code start} up to, but excluding, {@code end}. */
    synchronized void learn(byte[] start, byte[] end, long snapshot) {
        if (!precedes(start, end)) {
            return;
        }
        byte[] reached = start;
        for (Range known : overlapping(start, end)) {
            addUnknown(reached, known.start(), snapshot);
            reached = known.end();
            if (!known.confirmed() && known.since() <= snapshot) {
                ranges.remove(known.start());
                add(new Range(
                        precedes(known.start(), start) ? start : known.start(),
                        precedes(end, known.end()) ? end : known.end(),
                        snapshot,
                        true,
                        0));
            }
        }
        addUnknown(reached, end, snapshot);
        mergeAged(overlapping(start, end), snapshot - MERGE_AGE);
        evictIfFull();
    }

    private void addUnknown(byte[] start, byte[] end, long snapshot) {
        add(new Range(start, end, Math.max(snapshot, newest), snapshot >= newest, 0));
    }

    private void add(Range range) {
        if (precedes(range.start(), range.end()) && range.splits() <= MAX_SPLITS) {

            ranges.put(range.start(), range);
            bytes += range.bytes();
        }
    }

    private void mergeAged(List<Range> sorted, long oldSnapshot) {
        Range previous = null;
        for (Range range : sorted) {
            if (previous != null
                    && previous.serves(oldSnapshot)
                    && range.serves(oldSnapshot)
                    && Arrays.equals(previous.end(), range.start())) {
                previous = new Range(previous.start(), range.end(), Math.max(previous.since(), range.since()), true, 0);
                ranges.put(previous.start(), previous);
                ranges.remove(range.start());
            } else {
                previous = range;
            }
        }
    }

    /** Keeps the newest ranges that fit into half of the limit. A range that is still needed costs two more scans. */
    private void evictIfFull() {
        if (bytes <= MAX_BYTES) {
            return;
        }
        bytes = 0;
        for (Range range : ranges.values().stream()
                .sorted(Comparator.comparingLong(Range::since).reversed())
                .toList()) {
            if (bytes + range.bytes() <= MAX_BYTES / 2) {
                bytes += range.bytes();
            } else {
                ranges.remove(range.start());
            }
        }
    }

    /** Forgets the ranges that no read has used since the previous call, and merges the others. */
    synchronized void forgetUnused() {
        ranges.values().removeIf(range -> !range.used().get());
        mergeAged(List.copyOf(ranges.values()), newest);
        ranges.values().forEach(range -> range.used().set(false));
    }

    private List<Range> overlapping(byte[] start, byte[] end) {
        Range first = containing(start);
        return List.copyOf(
                ranges.subMap(first == null ? start : first.start(), end).values());
    }

    /** Discards the ranges that may gain keys of an ingested file at {@code sequence}. Both bounds are keys of the file. */
    synchronized void forget(byte[] first, byte[] last, long sequence) {
        newest = sequence;
        overlapping(first, Keys.successor(last)).forEach(range -> ranges.remove(range.start()));
    }

    /** Splits the ranges that a batch is about to write into, and discards those of dropped collections and indexes. */
    synchronized void beforeWrite(List<Batch.Write> writes, long sequence) {
        if (writes.isEmpty()) {
            return;
        }
        newest = sequence;
        if (ranges.isEmpty()) {
            return;
        }
        for (Batch.Write write : writes) {
            if (write.kind() == Batch.Kind.PUT) {
                split(write.key());
            } else if (write.kind() == Batch.Kind.DELETE_RANGE && precedes(write.key(), write.value())) {
                ranges.subMap(write.key(), write.value())
                        .values()
                        .removeIf(range -> !precedes(write.value(), range.end()));
            }
        }
    }

    private void split(byte[] key) {
        Range range = containing(key);
        if (range != null) {
            ranges.remove(range.start());
            add(new Range(range.start(), key, range.since(), range.confirmed(), range.splits() + 1));
            add(new Range(Keys.successor(key), range.end(), range.since(), range.confirmed(), range.splits() + 1));
            evictIfFull();
        }
    }

    int size() {
        return ranges.size();
    }

    private static boolean precedes(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) < 0;
    }
}
