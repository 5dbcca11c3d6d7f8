package io.ostraka.sharding.reshard;

import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when a stream is close enough to its donor for the critical section. If single documents fill a batch, a stream can keep
 * pace with the writers without ever reaching the end of the oplog. Not thread-safe.
 */
@NullMarked
final class CatchUpPace {
    /** Half of the longest critical section. */
    private static final long MAX_LAG_SECONDS = 4;

    /** Longer than the lag, so that the start of a large backlog does not count. */
    private static final long STEADY_SECONDS = 10;

    private long steadySince = Long.MAX_VALUE;

    /** Records a batch that ends at cluster time {@code upTo}, and returns whether the stream has caught up. */
    boolean afterBatch(long upTo, boolean more, long requestedSeconds) {
        long position = seconds(upTo);
        steadySince = more && requestedSeconds - position <= MAX_LAG_SECONDS
                ? Math.min(steadySince, position)
                : Long.MAX_VALUE;
        return !more || position - steadySince >= STEADY_SECONDS;
    }

    static long seconds(long clusterTime) {
        return Integer.toUnsignedLong(new BsonTimestamp(clusterTime).getTime());
    }
}
