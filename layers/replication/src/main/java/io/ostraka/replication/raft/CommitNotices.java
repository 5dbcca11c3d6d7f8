package io.ostraka.replication.raft;

import org.jspecify.annotations.NullMarked;

/**
 * Decides how long the news of a commit waits for the next entries, which carry it for free. It waits only during a stream of writes,
 * so a secondary applies a single write at once. Not thread-safe.
 */
@NullMarked
final class CommitNotices {
    /** The most by which waiting delays a secondary. */
    static final long MAX_HOLD_NANOS = 25_000_000;

    /** A stream needs this many appends in a row, each soon after the one before. */
    private static final int STREAM_APPENDS = 3;

    /** A longer gap between two appends ends a stream. */
    private static final long STREAM_GAP_NANOS = 4 * MAX_HOLD_NANOS;

    private int appendsInRow;
    private long lastAppendNanos;
    private boolean holding;
    private long dueNanos;

    /** Returns how much longer a commit without entries waits. An urgent one does not, because a request is waiting for it. */
    long holdNanos(long nowNanos, boolean urgent) {
        if (urgent || !holding) {
            dueNanos = nowNanos + (urgent || appendsInRow < STREAM_APPENDS ? 0 : MAX_HOLD_NANOS);
            holding = true;
        }
        return Math.max(0, dueNanos - nowNanos);
    }

    /** Records a request, which has carried the commit index. */
    void sent(long nowNanos, boolean hasEntries) {
        holding = false;
        if (hasEntries) {
            boolean follows = appendsInRow > 0 && nowNanos - lastAppendNanos <= STREAM_GAP_NANOS;
            appendsInRow = follows ? Math.min(appendsInRow + 1, STREAM_APPENDS) : 1;
            lastAppendNanos = nowNanos;
        }
    }
}
