package io.ostraka.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where slow seeks found only tombstones, so that the next seek starts behind them. Queues, TTL indexes and
 * capped collections seek to the same deleted keys again and again. One instance per column family. Thread-safe.
 */
@NullMarked
final class EmptyRanges {
    private static final int MAX_IDENTS = 128;
    private static final int MAX_WATCHES = 16;
    private static final int MAX_KEY_BYTES = 512;
    /** Older ranges serve readers whose snapshots precede the newest one. */
    private static final int MAX_RANGES = 4;

    private static final int WRITES_BETWEEN_RANGES = 64;
    private static final int MIN_DELETES = 64;

    /** From this sequence number on, there is no key from the watch's start up to, but excluding, {@code end}. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Range(long sequence, byte[] end) {}

    /** Follows the writes beyond a seek target. */
    private static final class Watch {
        private final byte[] start;
        private final boolean backwards;
        private final List<Range> ranges = new ArrayList<>();
        private long since;
        /** The nearest key written after the batch at {@code since}. */
        private byte @Nullable [] nearestPut;

        Watch(byte[] start, boolean backwards, long since) {
            this.start = start;
            this.backwards = backwards;
            this.since = since;
        }

        boolean precedes(byte[] one, byte[] other) {
            return (backwards ? Arrays.compareUnsigned(other, one) : Arrays.compareUnsigned(one, other)) < 0;
        }

        byte[] end(long snapshot) {
            for (Range range : ranges) {
                if (range.sequence() <= snapshot) {
                    return range.end();
                }
            }
            return start;
        }

        void put(byte[] key) {
            if (!precedes(key, start) && (nearestPut == null || precedes(key, nearestPut))) {
                byte[] limit = bounded(key);
                nearestPut = limit;
                ranges.replaceAll(range -> precedes(limit, range.end()) ? new Range(range.sequence(), limit) : range);
            }
        }

        void extend(byte[] found, long snapshot, long newest) {
            if (snapshot >= since + (ranges.isEmpty() ? 0 : WRITES_BETWEEN_RANGES) && precedes(end(snapshot), found)) {
                boolean written = nearestPut != null && snapshot < newest && precedes(nearestPut, found);
                ranges.addFirst(new Range(snapshot, written ? Objects.requireNonNull(nearestPut) : bounded(found)));
                if (ranges.size() > MAX_RANGES) {
                    ranges.removeLast();
                }
                since = newest;
                nearestPut = null;
            }
        }

        /** Gives up on long keys instead of retaining them. */
        private byte[] bounded(byte[] key) {
            return key.length <= MAX_KEY_BYTES ? key : start;
        }
    }

    private final Map<Integer, List<Watch>> watches = new LinkedHashMap<>(16, 0.75f, true);
    /** By hash of the ident. Only seeks where something was deleted are timed. */
    private final AtomicIntegerArray deletes = new AtomicIntegerArray(1_024);

    private long newest;

    boolean hasTombstones(int ident) {
        return deletes.get(Math.floorMod(ident, deletes.length())) >= MIN_DELETES;
    }

    /** Returns a seek target that finds the same row in the snapshot. */
    synchronized byte[] skip(int ident, byte[] target, boolean backwards, long snapshot) {
        Watch watch = covering(ident, target, backwards, snapshot);
        return watch == null ? target : watch.end(snapshot);
    }

    /** Records that a slow seek found no row before {@code found}. */
    synchronized void learn(int ident, byte[] target, boolean backwards, long snapshot, byte[] found) {
        Watch watch = covering(ident, target, backwards, snapshot);
        if (watch == null) {
            if (target.length > MAX_KEY_BYTES) {
                return;
            }
            watch = new Watch(target, backwards, newest);
            List<Watch> own = watches.computeIfAbsent(ident, _ -> new ArrayList<>());
            if (own.size() == MAX_WATCHES) {
                own.removeLast();
            }
            own.add(watch);
            if (watches.size() > MAX_IDENTS) {
                watches.remove(watches.keySet().iterator().next());
            }
        }
        watch.extend(found, snapshot, newest);
    }

    private @Nullable Watch covering(int ident, byte[] target, boolean backwards, long snapshot) {
        List<Watch> own = watches.getOrDefault(ident, List.of());
        for (int i = 0; i < own.size(); i++) {
            Watch watch = own.get(i);
            if (watch.backwards == backwards
                    && !watch.precedes(target, watch.start)
                    && !watch.precedes(watch.end(snapshot), target)) {
                own.addFirst(own.remove(i));
                return watch;
            }
        }
        return null;
    }

    /** Discards the ranges of an ident that gains unknown keys at {@code sequence}. */
    synchronized void forget(int ident, long sequence) {
        newest = sequence;
        watches.remove(ident);
    }

    /** Shrinks the ranges that a batch is about to write into. */
    synchronized void beforeWrite(List<Batch.Write> writes, long sequence) {
        int previous = -1;
        boolean counted = false;
        List<Watch> own = List.of();
        for (Batch.Write write : writes) {
            if (write.key().length < Integer.BYTES) {
                continue;
            }
            newest = sequence;
            int ident = Keys.getInt(write.key(), 0);
            if (ident != previous) {
                previous = ident;
                counted = hasTombstones(ident);
                own = watches.getOrDefault(ident, List.of());
            }
            if (write.kind() == Batch.Kind.PUT) {
                for (int i = 0; i < own.size(); i++) {
                    own.get(i).put(write.key());
                }
            } else if (write.kind() == Batch.Kind.DELETE && !counted) {
                counted = deletes.incrementAndGet(Math.floorMod(ident, deletes.length())) >= MIN_DELETES;
            }
        }
    }
}
