package io.ostraka.sharding.mover;

import org.jspecify.annotations.NullMarked;

/**
 * Decides when a migration stops catching up. A round sends the oplog as it was when the round began, so rounds get shorter only
 * if the recipient is faster than the writers. Thread-safe.
 */
@NullMarked
final class CatchUpRounds {
    enum Action {
        CONTINUE,
        ENTER_CRITICAL_SECTION,
        ABORT
    }

    /** A burst of writes makes one round longer. */
    private static final int MAX_LONGER_ROUNDS = 2;

    /** Roughly the backlog that all critical sections together can clear. */
    private static final long MAX_BACKLOG_NANOS = 30_000_000_000L;

    private boolean inRound;
    private long target;
    private long beganNanos;
    private long previousNanos = Long.MAX_VALUE;
    private int longerRounds;
    private Action whileBehind = Action.CONTINUE;

    /** Records a batch that ends at cluster time {@code upTo}, and whether more entries follow it. */
    synchronized Action afterBatch(long upTo, boolean more, long oplogEnd, long nanos) {
        if (!more) {
            inRound = false;
            previousNanos = Long.MAX_VALUE;
            return Action.ENTER_CRITICAL_SECTION;
        }
        if (inRound && upTo >= target) {
            endRound(nanos - beganNanos);
        }
        if (!inRound) {
            inRound = true;
            target = oplogEnd;
            beganNanos = nanos;
        }
        return whileBehind;
    }

    private void endRound(long nanos) {
        inRound = false;
        longerRounds = nanos < previousNanos ? 0 : longerRounds + 1;
        previousNanos = nanos;
        if (longerRounds > 0 && nanos <= MAX_BACKLOG_NANOS) {
            whileBehind = Action.ENTER_CRITICAL_SECTION;
        } else if (longerRounds >= MAX_LONGER_ROUNDS) {
            whileBehind = Action.ABORT;
        }
    }
}
