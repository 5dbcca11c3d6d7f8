package io.ostraka.node.apply;

import io.ostraka.storage.ReadView;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Retains a storage snapshot of each applied batch for one minute, or less under heavy writes. Thread-safe. */
@NullMarked
public final class SnapshotHistory {
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(60);
    /** Estimates of the heap and native memory that a snapshot keeps alive. */
    private static final int SNAPSHOT_BYTES = 640;

    private static final int COLLECTION_BYTES = 200;
    private static final int PREPARED_BYTES = 64;

    /** Compactions rewrite whatever a snapshot keeps alive, so a long history would slow bulk writes. */
    private static final long MAX_WRITTEN_BYTES = 64 << 20;

    private static final int MAX_PINS = 1_000;

    /** A reference-counted snapshot. */
    public static final class Snapshot {
        private final ReadView store;
        private final AppliedState state;
        private final long bytes;
        private final AtomicInteger references = new AtomicInteger(1);

        private Snapshot(ReadView store, AppliedState state, long bytes) {
            this.store = store;
            this.state = state;
            this.bytes = bytes;
        }

        public ReadView store() {
            return store;
        }

        public AppliedState state() {
            return state;
        }

        public void release() {
            if (references.decrementAndGet() == 0) {
                store.close();
            }
        }
    }

    /** The newest cluster time at one call of {@link #expire}. */
    private record Tick(long nanos, long time, long writtenBytes) {}

    private record Pin(Snapshot snapshot, long nanos) {}

    private final LinkedHashMap<Long, Pin> pins = new LinkedHashMap<>();

    private final TreeMap<Long, Snapshot> snapshots = new TreeMap<>(Long::compareUnsigned);
    private final Deque<Tick> ticks = new ArrayDeque<>();
    private final long maxBytes;
    private long bytes;

    SnapshotHistory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Adds the newest state. Takes ownership of {@code store}.
     *
     * @param visibleFrom the earliest time at which reads get this state
     */
    synchronized void add(ReadView store, AppliedState state, long visibleFrom) {
        if (state.time() == 0
                || (!snapshots.isEmpty()
                        && snapshots.lastEntry().getValue().state.time() == state.time())) {
            store.close();
            return;
        }
        long size = SNAPSHOT_BYTES + (long) PREPARED_BYTES * state.prepared().size();
        if (!snapshots.isEmpty()
                && !snapshots.lastEntry().getValue().state.catalog().equals(state.catalog())) {
            size += (long) COLLECTION_BYTES * state.catalog().all().size();
        }
        snapshots.put(visibleFrom, new Snapshot(store, state, size));
        bytes += size;
        while (bytes > maxBytes && snapshots.size() > 1) {
            removeOldest();
        }
    }

    /**
     * Returns the state at a time, or empty if it has expired. The caller releases it, and must know that no write can
     * still be applied at or before that time.
     */
    public synchronized Optional<Snapshot> acquire(long time) {
        Optional<Snapshot> found = Optional.ofNullable(snapshots.floorEntry(time))
                .map(Map.Entry::getValue)
                .or(() -> Optional.ofNullable(pins.get(time)).map(Pin::snapshot));
        found.ifPresent(snapshot -> snapshot.references.incrementAndGet());
        return found;
    }

    /** Keeps the state at a time for a whole window, whatever is written. */
    public synchronized void pin(long time, long nowNanos) {
        if (!pins.containsKey(time)) {
            acquire(time).ifPresent(snapshot -> pins.put(time, new Pin(snapshot, nowNanos)));
        }
        if (pins.size() > MAX_PINS) {
            unpinOldest();
        }
    }

    private void unpinOldest() {
        pins.pollFirstEntry().getValue().snapshot().release();
    }

    /** Releases the snapshots that were outdated at a call one window, or too many written bytes, ago. */
    synchronized void expire(long nowNanos, long writtenBytes) {
        while (!pins.isEmpty() && nowNanos - pins.firstEntry().getValue().nanos() >= WINDOW_NANOS) {
            unpinOldest();
        }
        if (!snapshots.isEmpty()) {
            ticks.addLast(new Tick(nowNanos, snapshots.lastKey(), writtenBytes));
        }
        while (!ticks.isEmpty()
                && (nowNanos - ticks.getFirst().nanos() >= WINDOW_NANOS
                        || writtenBytes - ticks.getFirst().writtenBytes() > MAX_WRITTEN_BYTES)) {
            long time = ticks.removeFirst().time();
            while (Long.compareUnsigned(snapshots.firstKey(), time) < 0) {
                removeOldest();
            }
        }
    }

    /** Releases all but the current state, so that a compaction can free deleted data. */
    public synchronized void discardPast() {
        while (snapshots.size() > 1) {
            removeOldest();
        }
    }

    synchronized void clear() {
        ticks.clear();
        while (!pins.isEmpty()) {
            unpinOldest();
        }
        while (!snapshots.isEmpty()) {
            removeOldest();
        }
    }

    public synchronized int size() {
        return snapshots.size();
    }

    private void removeOldest() {
        Snapshot oldest = snapshots.pollFirstEntry().getValue();
        bytes -= oldest.bytes;
        oldest.release();
    }
}
