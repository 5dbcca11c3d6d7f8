package io.ostraka.replication.raft;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The delays of the latest heartbeats to one follower, and the time of its last reply. Thread-safe. */
@NullMarked
final class LinkDelay {
    private static final int SAMPLES = 64;

    /** Leaves time for several TCP retransmissions, and for the queue that a transfer builds. */
    private static final int ROUND_TRIPS = 30;

    private static final int PEAK_FACTOR = 3;

    private final long[] samples = new long[SAMPLES];
    private final long[] roundTrips = new long[SAMPLES];
    private long count;
    private volatile long roundTripNanos;
    private volatile long peakNanos;
    private volatile long repliedNanos;

    void replied(long nanos) {
        repliedNanos = nanos;
    }

    long silenceMillis(long nowNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos - repliedNanos);
    }

    /** Records a heartbeat's delay since it was due, and the part of it since it was sent. */
    synchronized void add(long nanos, long sinceSentNanos) {
        roundTrips[(int) (count % SAMPLES)] = sinceSentNanos;
        samples[(int) (count++ % SAMPLES)] = nanos;
        long shortest = Long.MAX_VALUE;
        long longest = 0;
        long second = 0;
        for (int i = 0; i < Math.min(count, SAMPLES); i++) {
            shortest = Math.min(shortest, roundTrips[i]);
            second = Math.max(second, Math.min(longest, samples[i]));
            longest = Math.max(longest, samples[i]);
        }
        roundTripNanos = shortest;
        // One late reply was an outage, which must not delay the next failover.
        peakNanos = count == 1 ? longest : second;
    }

    /** Returns the round trip without queueing, or 0 before the first reply. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    /** Returns how long a working link of this kind can be silent. */
    long toleranceMillis() {
        return TimeUnit.NANOSECONDS.toMillis(ROUND_TRIPS * roundTripNanos + PEAK_FACTOR * peakNanos);
    }
}
