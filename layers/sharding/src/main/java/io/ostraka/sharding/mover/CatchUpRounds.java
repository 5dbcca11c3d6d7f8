package io.ostraka.sharding.mover;

import org.jspecify.annotations.NullMarked;

/**
 * Decides when a migration enters the critical section, and for how long. A round sends the oplog as it was when the round began, so
 * rounds get shorter only if the recipient is faster than the writers. Thread-safe.
 */
@NullMarked
final class CatchUpRounds {
    /** Below this many changes per batch, repeated short critical sections throttle the writers until the backlog is gone. */
    private static final int FEW_CHANGES = 200;

    /** Writers run for about one batch between critical sections, so a section of this many throttles them enough. */
    private static final int THROTTLING_BATCHES = 8;

    private static final int MAX_DOUBLINGS = 7;

    /** Roughly the backlog that the doubling critical sections can clear together. */
    private static final long MAX_BACKLOG_NANOS = 30_000_000_000L;

    private boolean behind;
    private long target;
    private long beganNanos;
    private long previousNanos = Long.MAX_VALUE;
    private boolean clearsBacklog;
    private int batchesInSection;
    private int doublings;

    /**
     * Records a batch that ends at cluster time {@code upTo}, and returns whether to enter the critical section.
     *
     * @param changes the number of changes, scaled to a batch of the usual size
     */
    synchronized boolean afterBatch(long upTo, boolean more, int changes, long oplogEnd, long nanos) {
        batchesInSection++;
        if (!behind || upTo >= target) {
            long roundNanos = behind ? nanos - beganNanos : Long.MAX_VALUE;
            clearsBacklog |= more && roundNanos >= previousNanos && roundNanos <= MAX_BACKLOG_NANOS;
            previousNanos = roundNanos;
            target = oplogEnd;
            beganNanos = nanos;
        }
        behind = more;
        return !more || changes < FEW_CHANGES || (clearsBacklog && doublings < MAX_DOUBLINGS);
    }

    /** Starts a critical section, and returns the multiple of the usual time that it may take. */
    synchronized int beginSection() {
        batchesInSection = 0;
        return 1 << doublings;
    }

    /** Records that a critical section timed out. Returns whether the recipient was still fetching a backlog. */
    synchronized boolean sectionTimedOut() {
        if (!behind || clearsBacklog || batchesInSection < THROTTLING_BATCHES) {
            doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
        }
        return behind;
    }
}
