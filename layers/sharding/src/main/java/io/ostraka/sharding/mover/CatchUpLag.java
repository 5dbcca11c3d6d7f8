package io.ostraka.sharding.mover;

import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Detects a recipient that keeps falling behind its donor. The lag is sampled by oplog position, not by the clock, so a short burst
 * of writes counts at most twice, however long it takes to apply. Thread-safe.
 */
@NullMarked
public final class CatchUpLag {
    private static final long SAMPLE_SECONDS = 600;

    /** An hour of writes affects at most seven samples. */
    private static final int MAX_PEAKS = 7;

    private boolean behind;
    private long nextSample;
    private long initialLag;
    private long peakLag;
    private int peaks;

    /** Records a batch that ends at cluster time {@code upTo}, and whether more entries follow it. */
    public synchronized void afterBatch(long upTo, boolean more, long oplogEnd) {
        if (isDiverging()) {
            return;
        }
        long position = seconds(upTo);
        long lag = seconds(oplogEnd) - position;
        if (!behind || !more || lag < peakLag / 2) {
            behind = more;
            nextSample = seconds(oplogEnd) + SAMPLE_SECONDS;
            initialLag = lag;
            peakLag = lag;
            peaks = 0;
        } else if (position >= nextSample) {
            nextSample = position + SAMPLE_SECONDS;
            if (lag > peakLag) {
                peakLag = lag;
                peaks++;
            }
        }
    }

    /** Whether the copy must fail. Stays true, so that a restarted recipient gets the same error. */
    public synchronized boolean isDiverging() {
        return peaks > MAX_PEAKS && peakLag > 2 * initialLag;
    }

    private static long seconds(long clusterTime) {
        return Integer.toUnsignedLong(new BsonTimestamp(clusterTime).getTime());
    }
}
