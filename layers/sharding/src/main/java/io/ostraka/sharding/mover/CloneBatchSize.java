package io.ostraka.sharding.mover;

import org.jspecify.annotations.NullMarked;

/**
 * Sizes the batches that a donor sends to one recipient. Each costs round trips to the donor and to the recipient's
 * secondaries, so they grow where those are long. Thread-safe.
 */
@NullMarked
public final class CloneBatchSize {
    private static final long FAST_NANOS = 80_000_000;
    private static final long GROW_BELOW_NANOS = 1_000_000_000;
    private static final long SHRINK_ABOVE_NANOS = 3_000_000_000L;
    private static final int MIN_BYTES = 64 << 10;
    private static final int MAX_BYTES = 4 << 20;

    private long requestedNanos;
    private int bytes;

    /** The first batches are requested ahead, so one fast request does not show a fast network. */
    private int fastRequests;

    /** Returns the size for a request that arrives now. {@code usual} is the size on a fast network. */
    public synchronized int next(int usual, long nanos) {
        long interval = nanos - requestedNanos;
        requestedNanos = nanos;
        if (bytes == 0 || fastRequests > 2) {
            bytes = usual;
        } else if (interval < FAST_NANOS) {
            fastRequests++;
        } else if (interval < GROW_BELOW_NANOS) {
            bytes = Math.min(MAX_BYTES, 2 * bytes);
        } else if (interval > SHRINK_ABOVE_NANOS) {
            bytes = Math.max(Math.min(usual, MIN_BYTES), bytes / 2);
        }
        return bytes;
    }
}
