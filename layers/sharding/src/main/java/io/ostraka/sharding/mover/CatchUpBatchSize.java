package io.ostraka.sharding.mover;

import org.jspecify.annotations.NullMarked;

/**
 * Sizes the oplog batches for one recipient. Each costs several round trips, so with a fixed size a distant recipient would fall
 * behind writes that its link could carry. Thread-safe.
 */
@NullMarked
public final class CatchUpBatchSize {
    private static final long FAST_NANOS = 80_000_000;
    private static final long GROW_BELOW_NANOS = 2_000_000_000;
    private static final long SHRINK_ABOVE_NANOS = 5_000_000_000L;
    private static final int MAX_FACTOR = 4;

    private int factor = 1;
    private boolean full;
    private long sentNanos;
    private long lastAfter;
    private int lastSkip;

    /** Returns the size for a request that arrives now. {@code usual} is the size on a fast network. */
    public synchronized int next(int usual, long after, int skip, long nanos) {
        long interval = nanos - sentNanos;
        // A recipient that repeats a request may have lacked the memory for the batch.
        if (interval > SHRINK_ABOVE_NANOS || (after == lastAfter && skip == lastSkip)) {
            factor = Math.max(1, factor / 2);
        } else if (full && interval >= FAST_NANOS && interval < GROW_BELOW_NANOS) {
            factor = Math.min(MAX_FACTOR, 2 * factor);
        }
        lastAfter = after;
        lastSkip = skip;
        return factor * usual;
    }

    /** Returns the current multiple of the usual size. */
    synchronized int factor() {
        return factor;
    }

    public synchronized void sent(boolean full, long nanos) {
        this.full = full;
        sentNanos = nanos;
    }
}
