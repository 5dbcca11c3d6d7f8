package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.time.Cancellation;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * A cursor over a RocksDB snapshot. RocksDB stops a move after {@link StoreIterator#MAX_SKIPPED_KEYS}, and the cursor resumes it
 * beyond the {@link EmptyRanges} that it knows. In between it holds no lock, and its request can yield or be killed.
 */
@NullMarked
final class SnapshotRows implements Rows {
    /** A short move always finishes, as the cleanup of a killed request expects. */
    private static final int UNINTERRUPTED_KEYS = 4_096;

    private static final int KEY_BUFFER_BYTES = 64;
    private static final byte[] EMPTY = new byte[0];

    private enum Outcome {
        ROW,
        END,
        STOPPED
    }

    private final StoreSnapshot snapshot;
    private final Family family;
    private StoreIterator walk;
    private RocksIterator iterator;

    private final Supplier<StoreIterator> reopen;

    private boolean released;
    private boolean onRow;
    private boolean recentlyUsed = true;

    private final byte[] from;

    /** Caches the current key, which RocksDB would copy on each call. */
    private byte @Nullable [] key;

    private boolean closed;

    private final EmptyRanges emptyRanges;

    /** The key at which the last stopped move must resume. */
    private byte[] stop = EMPTY;

    private final byte[] keyBuffer = new byte[KEY_BUFFER_BYTES];
    private byte[] to;
    private boolean narrowed;

    SnapshotRows(StoreSnapshot snapshot, Family family, byte[] from, byte[] to, Supplier<StoreIterator> opener) {
        this.snapshot = snapshot;
        this.family = family;
        this.from = from;
        this.to = to;
        walk = opener.get();
        iterator = walk.iterator();
        reopen = opener;
        emptyRanges = snapshot.emptyRanges(family);
    }

    /** Lets a request yield or be killed during a move that has skipped this many keys. */
    static void checkLongMove(long skippedKeys) {
        if (skippedKeys > UNINTERRUPTED_KEYS && skippedKeys % StoreIterator.MAX_SKIPPED_KEYS == 0) {
            Cancellation.check();
        }
    }

    private boolean position(byte[] target, boolean backwards) {
        Outcome outcome = jump(target, backwards);
        boolean found = outcome == Outcome.STOPPED ? resume(target, backwards) : outcome == Outcome.ROW;
        if (CheckedMode.ENABLED && CheckedMode.samples(Arrays.hashCode(target) + snapshot.sequence())) {
            checkPosition(target, backwards, found);
        }
        return found;
    }

    /** Repeats a seek without the remembered empty ranges, the iterator pool and the Bloom filter. */
    private synchronized void checkPosition(byte[] target, boolean backwards, boolean found) {
        check();
        try (StoreIterator fresh = snapshot.openUnpooled(family, to)) {
            if (backwards) {
                fresh.iterator().seekForPrev(target);
            } else {
                fresh.iterator().seek(target);
            }
            StoreChecks.checkAnswer(
                    "an iterator", target, found ? keyInRange(iterator) : null, keyInRange(fresh.iterator()));
        }
    }

    private byte @Nullable [] keyInRange(RocksIterator positioned) {
        byte[] found = positioned.isValid() ? positioned.key() : null;
        return found != null && !Keys.precedes(found, from, false) && Keys.precedes(found, to, false) ? found : null;
    }

    /** Seeks to a key, or beyond the known tombstones from there on. */
    private synchronized Outcome jump(byte[] target, boolean backwards) {
        check();
        snapshot.countSeek(family);
        if (!backwards) {
            iterator.seek(emptyRanges.skipFrom(target, snapshot.sequence()));
            return outcome(false);
        }
        byte[] emptyFrom = emptyRanges.skipBelow(endAbove(target), snapshot.sequence());
        if (Arrays.compareUnsigned(emptyFrom, from) <= 0) {
            onRow = false;
            return Outcome.END;
        }
        iterator.seekForPrev(Arrays.compareUnsigned(emptyFrom, target) < 0 ? emptyFrom : target);
        return outcome(true);
    }

    /** Returns the exclusive end of the keys that a backward seek can reach. */
    private byte[] endAbove(byte[] target) {
        return Arrays.compareUnsigned(target, to) < 0 ? Keys.successor(target) : to;
    }

    /** Continues a stopped move, and remembers that there was no row from {@code origin} on. */
    private boolean resume(byte[] origin, boolean backwards) {
        Outcome outcome = Outcome.STOPPED;
        for (long stops = 1; outcome == Outcome.STOPPED; stops++) {
            checkLongMove(stops * StoreIterator.MAX_SKIPPED_KEYS);
            outcome = jump(stop, backwards);
        }
        boolean found = outcome == Outcome.ROW;
        if (backwards) {
            emptyRanges.learn(found ? Keys.successor(key()) : from, endAbove(origin), snapshot.sequence());
        } else {
            emptyRanges.learn(origin, found ? key() : to, snapshot.sequence());
        }
        return found;
    }

    @Override
    public boolean seekRange(byte[] low, byte[] high, boolean backwards) {
        narrow(high);
        return backwards ? seekBack(high) : seek(low);
    }

    private synchronized void narrow(byte[] high) {
        check();
        to = high;
        narrowed = true;
        onRow = false;
        walk.endBefore(high);
    }

    @Override
    public boolean first() {
        return seek(from);
    }

    @Override
    public boolean seek(byte[] at) {
        return position(Arrays.compareUnsigned(at, from) < 0 ? from : at, false);
    }

    @Override
    public boolean last() {
        return position(to, true);
    }

    @Override
    public boolean seekBack(byte[] wanted) {
        return position(wanted, true);
    }

    @Override
    public boolean next() {
        return finish(step(false), false);
    }

    @Override
    public boolean previous() {
        return finish(step(true), true);
    }

    private synchronized Outcome step(boolean backwards) {
        check();
        if (backwards) {
            iterator.prev();
        } else {
            iterator.next();
        }
        return outcome(backwards);
    }

    private boolean finish(Outcome outcome, boolean backwards) {
        if (outcome != Outcome.STOPPED) {
            return outcome == Outcome.ROW;
        }
        byte[] origin = stop;
        boolean found = resume(origin, backwards);
        if (CheckedMode.ENABLED && CheckedMode.samples(Arrays.hashCode(origin) + snapshot.sequence())) {
            checkPosition(origin, backwards, found);
        }
        return found;
    }

    @Override
    public boolean endsExactly() {
        return to.length <= StoreIterator.BOUND_BYTES;
    }

    @Override
    public long skip(long count) {
        for (long steps = 0; steps < count; steps++) {
            if (!next()) {
                return steps;
            }
        }
        return count;
    }

    @Override
    public synchronized byte[] key() {
        check();

        if (key == null) {
            int size = iterator.key(keyBuffer);
            key = size <= keyBuffer.length ? Arrays.copyOf(keyBuffer, size) : iterator.key();
        }
        return key;
    }

    @Override
    public byte[] value() {
        return Objects.requireNonNull(snapshot.values().read(this::copyValue));
    }

    @Override
    public synchronized byte[] shortValue() {
        check();
        return iterator.value(keyBuffer) == 0 ? EMPTY : value();
    }

    private synchronized int copyValue(byte[] buffer) {
        check();
        return iterator.value(buffer);
    }

    /** RocksDB knows only the upper bound, so a backward move checks the lower one. Throws if the move failed. */
    private Outcome outcome(boolean backwards) {
        key = null;
        onRow = false;
        if (iterator.isValid()) {
            onRow = !backwards || Arrays.compareUnsigned(key(), from) >= 0;
            return onRow ? Outcome.ROW : Outcome.END;
        }
        try {
            iterator.status();
            return Outcome.END;
        } catch (RocksDBException e) {
            if (!ManualCompaction.isIncomplete(e)) {
                throw snapshot.scanFailed(e);
            }
            stop = walk.stoppedAt();
            return Outcome.STOPPED;
        }
    }

    private void check() {
        if (closed) {
            throw snapshot.endedError();
        }
        recentlyUsed = true;
        if (released) {
            walk = reopen.get();
            iterator = walk.iterator();
            released = false;
            if (narrowed) {
                walk.endBefore(to);
            }
            if (key != null) {
                iterator.seek(key);
                Check.that(outcome(false) == Outcome.ROW, "a snapshot keeps its rows");
            }
        }
    }

    /**
     * Closes the iterator if it was not used since the previous call, because it pins memtables and table files. The next
     * use reopens it at the same key of the same snapshot.
     */
    synchronized boolean releaseIfIdle() {
        boolean idle = !recentlyUsed && !released && !closed;
        recentlyUsed = false;
        if (idle) {
            key = onRow ? iterator.key() : null;
            walk.close();
            released = true;
        }
        return idle;
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        snapshot.closed(this, walk);
    }
}
