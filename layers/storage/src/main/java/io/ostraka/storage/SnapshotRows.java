package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.time.Clock;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** A cursor over a RocksDB snapshot. */
@NullMarked
final class SnapshotRows implements Rows {
    private static final long SLOW_SEEK_NANOS = 20_000;
    private static final int KEY_BUFFER_BYTES = 64;
    private static final byte[] EMPTY = new byte[0];

    private final StoreSnapshot snapshot;
    private final Family family;
    private StoreIterator walk;
    private RocksIterator iterator;

    private final Supplier<StoreIterator> reopen;

    private boolean released;
    private boolean recentlyUsed = true;

    private final byte[] from;

    /** Caches the current key, which RocksDB would copy on each call. */
    private byte @Nullable [] key;

    private boolean closed;

    /** Null unless all rows belong to one collection or index. */
    private final @Nullable EmptyRanges emptyRanges;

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
        emptyRanges = from.length == Integer.BYTES && Arrays.equals(to, Keys.ofInt(Keys.getInt(from, 0) + 1))
                ? snapshot.emptyRanges(family)
                : null;
    }

    private void position(byte[] target, boolean backwards) {
        seekPastTombstones(target, backwards);
        if (CheckedMode.ENABLED && CheckedMode.samples(Arrays.hashCode(target) + snapshot.sequence())) {
            checkPosition(target, backwards);
        }
    }

    /** Repeats a seek without the remembered empty ranges, the iterator pool and the Bloom filter. */
    private void checkPosition(byte[] target, boolean backwards) {
        try (StoreIterator fresh = snapshot.openUnpooled(family, to)) {
            if (backwards) {
                fresh.iterator().seekForPrev(target);
            } else {
                fresh.iterator().seek(target);
            }
            StoreChecks.checkAnswer("an iterator", target, keyInRange(iterator), keyInRange(fresh.iterator()));
        }
    }

    private byte @Nullable [] keyInRange(RocksIterator positioned) {
        byte[] found = positioned.isValid() ? positioned.key() : null;
        return found != null && !Keys.precedes(found, from, false) && Keys.precedes(found, to, false) ? found : null;
    }

    /** Seeks the iterator, skipping known tombstones. Timing affects only what is remembered, never the result. */
    private void seekPastTombstones(byte[] target, boolean backwards) {
        if (emptyRanges == null
                || !emptyRanges.hasTombstones(Keys.getInt(from, 0))
                || Arrays.compareUnsigned(target, to) > 0) {
            seekIterator(target, backwards);
            return;
        }
        int ident = Keys.getInt(from, 0);
        byte[] start = emptyRanges.skip(ident, target, backwards, snapshot.sequence());
        long began = Clock.SYSTEM.nanos();
        seekIterator(start, backwards);
        if (Clock.SYSTEM.nanos() - began > SLOW_SEEK_NANOS) {
            byte[] found = checked(iterator.isValid()) ? iterator.key() : backwards ? from : to;
            emptyRanges.learn(
                    ident,
                    target,
                    backwards,
                    snapshot.sequence(),
                    Arrays.compareUnsigned(found, from) < 0 ? from : found);
        }
    }

    private void seekIterator(byte[] target, boolean backwards) {
        snapshot.countSeek(family);
        if (backwards) {
            iterator.seekForPrev(target);
        } else {
            iterator.seek(target);
        }
    }

    @Override
    public synchronized boolean seekRange(byte[] low, byte[] high, boolean backwards) {
        check();
        to = high;
        narrowed = true;
        walk.endBefore(high);
        return backwards ? seekBack(high) : seek(low);
    }

    @Override
    public boolean first() {
        return seek(from);
    }

    @Override
    public synchronized boolean seek(byte[] at) {
        check();
        byte[] wanted = Arrays.compareUnsigned(at, from) < 0 ? from : at;

        position(wanted, false);
        return isOn(true);
    }

    @Override
    public synchronized boolean last() {
        check();

        position(to, true);
        return isOn(false);
    }

    @Override
    public synchronized boolean seekBack(byte[] wanted) {
        check();

        position(wanted, true);
        return isOn(false);
    }

    @Override
    public synchronized boolean next() {
        check();

        iterator.next();
        return isOn(true);
    }

    @Override
    public boolean endsExactly() {
        return to.length <= StoreIterator.BOUND_BYTES;
    }

    @Override
    public synchronized long skip(long count) {
        check();
        for (long steps = 0; steps < count; steps++) {
            iterator.next();
            if (!isOn(true)) {
                return steps;
            }
        }
        return count;
    }

    @Override
    public synchronized boolean previous() {
        check();

        iterator.prev();
        return isOn(false);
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

    /** A forward move cannot leave the range at its lower end. */
    private boolean isOn(boolean forwards) {
        key = null;
        if (!iterator.isValid()) {
            return checked(false);
        }
        // Only the upper bound is RocksDB's; walking backwards the lower one is ours.
        return forwards || Arrays.compareUnsigned(key(), from) >= 0;
    }

    /** Throws if the iterator ended because of an error. */
    private boolean checked(boolean on) {
        if (!on) {
            try {
                iterator.status();
            } catch (RocksDBException e) {
                throw snapshot.scanFailed(e);
            }
        }
        return on;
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
                Check.that(checked(iterator.isValid()), "a snapshot keeps its rows");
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
            key = iterator.isValid() ? iterator.key() : null;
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

    @Override
    public boolean hasTombstones() {
        return emptyRanges != null && emptyRanges.hasTombstones(Keys.getInt(from, 0));
    }
}
