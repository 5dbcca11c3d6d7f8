package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.util.Arrays;
import java.util.function.Supplier;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * A walk over the rows of a range, forwards or backwards. One thread at a time; another may close it, and then its
 * user is told 11600 InterruptedAtShutdown.
 */
public final class Rows implements AutoCloseable {
    private static final long SLOW_SEEK_NANOS = 20_000;
    private static final int KEY_BUFFER_BYTES = 64;
    private static final byte[] EMPTY = new byte[0];

    private final ReadView view;
    private final Family family;
    private Walk walk;
    private RocksIterator iterator;

    /** Opens an equivalent iterator; null if the iterator cannot be released while idle. */
    private final Supplier<Walk> reopen;

    private boolean released;
    private boolean recentlyUsed = true;

    private final byte[] from;
    private final LaidOver laid;
    /** The key it stands on, once it was asked for: each question to RocksDB makes a new copy. */
    private byte[] key;

    private boolean closed;

    /** Null unless all rows belong to one collection or index. */
    private final EmptyRanges emptyRanges;

    private final byte[] keyBuffer = new byte[KEY_BUFFER_BYTES];
    private byte[] to;
    private boolean narrowed;

    /** Opens a range; {@code overlay} may be null. */
    Rows(ReadView view, Family family, byte[] from, byte[] to, Overlay overlay, Supplier<Walk> opener) {
        this.view = view;
        this.family = family;
        this.from = from;
        this.to = to;
        walk = opener.get();
        iterator = walk.iterator();
        reopen = overlay == null ? opener : null;
        laid = overlay == null ? null : new LaidOver(iterator, this::position, overlay.range(family, from, to), from);
        emptyRanges = from.length == Integer.BYTES && Arrays.equals(to, Keys.ofInt(Keys.getInt(from, 0) + 1))
                ? view.emptyRanges(family)
                : null;
    }

    /** Seeks the iterator, skipping known tombstones. Timing affects only what is remembered, never the result. */
    private void position(byte[] target, boolean backwards) {
        if (emptyRanges == null
                || !emptyRanges.hasTombstones(Keys.getInt(from, 0))
                || Arrays.compareUnsigned(target, to) > 0) {
            seekIterator(target, backwards);
            return;
        }
        int ident = Keys.getInt(from, 0);
        byte[] start = emptyRanges.skip(ident, target, backwards, view.sequence());
        long began = Clock.SYSTEM.nanos();
        seekIterator(start, backwards);
        if (Clock.SYSTEM.nanos() - began > SLOW_SEEK_NANOS) {
            byte[] found = checked(iterator.isValid()) ? iterator.key() : backwards ? from : to;
            emptyRanges.learn(
                    ident, target, backwards, view.sequence(), Arrays.compareUnsigned(found, from) < 0 ? from : found);
        }
    }

    private void seekIterator(byte[] target, boolean backwards) {
        view.countSeek(family);
        if (backwards) {
            iterator.seekForPrev(target);
        } else {
            iterator.seek(target);
        }
    }

    /**
     * Moves to one end of a subrange, whose bounds are not keys themselves. Only for {@link IndexStore#ranges}. The caller must detect the other end.
     */
    public synchronized boolean seekRange(byte[] low, byte[] high, boolean backwards) {
        check();
        to = high;
        narrowed = true;
        walk.endBefore(high);
        return backwards ? seekBack(high) : seek(low);
    }

    /** Moves to the first row; false if there is none. */
    public boolean first() {
        return seek(from);
    }

    /** Moves to the first row at or after a key. */
    public synchronized boolean seek(byte[] at) {
        check();
        byte[] wanted = Arrays.compareUnsigned(at, from) < 0 ? from : at;
        if (laid != null) {
            return checked(laid.seek(wanted));
        }
        position(wanted, false);
        return isOn(true);
    }

    /**
     * Moves to the first row whose key begins with a prefix, and ends at or soon after the last such row. For rows of {@link ReadView#near}
     * alone, which are walked in no other way.
     */
    synchronized boolean find(byte[] prefix) {
        return seekRange(prefix, Keys.after(prefix), false);
    }

    /** Moves to the last row. */
    public synchronized boolean last() {
        check();
        if (laid != null) {
            return checked(laid.last());
        }
        position(to, true);
        return isOn(false);
    }

    /** Moves to the last row at or before a key. */
    public synchronized boolean seekBack(byte[] wanted) {
        check();
        if (laid != null) {
            return checked(laid.seekBack(wanted));
        }
        position(wanted, true);
        return isOn(false);
    }

    public synchronized boolean next() {
        check();
        if (laid != null) {
            return checked(laid.next());
        }
        iterator.next();
        return isOn(true);
    }

    /** Whether forward steps stop at the end of the range, so that the caller need not compare keys. */
    public boolean endsExactly() {
        return laid == null && to.length <= Walk.BOUND_BYTES;
    }

    /** Takes up to {@code count} forward steps and returns how many reached a row. Requires {@link #endsExactly}. */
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

    public synchronized boolean previous() {
        check();
        if (laid != null) {
            return checked(laid.previous());
        }
        iterator.prev();
        return isOn(false);
    }

    /** The key of the row it stands on. Nobody writes to it. */
    public synchronized byte[] key() {
        check();
        if (laid != null) {
            return laid.key();
        }
        if (key == null) {
            int size = iterator.key(keyBuffer);
            key = size <= keyBuffer.length ? Arrays.copyOf(keyBuffer, size) : iterator.key();
        }
        return key;
    }

    /** The value of the row it stands on. */
    public byte[] value() {
        return laid != null && laid.value() != null
                ? laid.value()
                : view.values().read(this::copyValue);
    }

    /** Returns the current value, or null if it would need a memory reservation. Not for views with an overlay. */
    byte[] smallValue() {
        return view.values().readSmall(this::copyValue);
    }

    /** Returns the current value. Faster than {@link #value} for values that are mostly empty, as those of indexes are. */
    public synchronized byte[] shortValue() {
        check();
        return laid == null && iterator.value(keyBuffer) == 0 ? EMPTY : value();
    }

    private synchronized int copyValue(byte[] buffer) {
        check();
        return iterator.value(buffer);
    }

    /** @param forwards whether it came from a row, or a place, that is not below the range */
    private boolean isOn(boolean forwards) {
        key = null;
        if (!iterator.isValid()) {
            return checked(false);
        }
        // Only the upper bound is RocksDB's; walking backwards the lower one is ours.
        return forwards || Arrays.compareUnsigned(key(), from) >= 0;
    }

    /** Says false only where the iterator has not failed. */
    private boolean checked(boolean on) {
        if (!on) {
            try {
                iterator.status();
            } catch (RocksDBException e) {
                throw new StorageFailure("A storage scan failed", e);
            }
        }
        return on;
    }

    private void check() {
        if (closed) {
            throw view.endedError();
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
        boolean idle = !recentlyUsed && !released && !closed && reopen != null;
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
        view.closed(this, walk);
    }

    /** Whether many of these rows were deleted recently, so that reading beyond a range may be slow. */
    public boolean hasTombstones() {
        return emptyRanges != null && emptyRanges.hasTombstones(Keys.getInt(from, 0));
    }
}
