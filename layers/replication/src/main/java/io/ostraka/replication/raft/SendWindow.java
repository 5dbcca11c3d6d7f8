package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the requests that await a reply. On a fast link few are in flight, so that writes share them. On a distant one more
 * are spread over the round trip, so that no write waits for an earlier reply. Thread-safe.
 */
@NullMarked
final class SendWindow {
    /** Fills 1 Gbit/s at 130 ms. */
    private static final long MAX_BYTES = 16 << 20;

    private static final long LARGE_BYTES = 32 << 10;
    private static final int MAX_REQUESTS = 32;
    private static final int REQUESTS_PER_ROUND_TRIP = 16;
    private static final long MIN_INTERVAL_NANOS = 1_000_000;
    private static final long DISTANT_NANOS = 3_000_000;

    private final int minRequests;
    private final LongSupplier roundTripNanos;
    private final Clock clock;
    private int requests;
    private long bytes;
    private long sentNanos;

    SendWindow(int minRequests, LongSupplier roundTripNanos, Clock clock) {
        this.minRequests = minRequests;
        this.roundTripNanos = roundTripNanos;
        this.clock = clock;
    }

    /** Returns how long the next request must wait, or {@code Long.MAX_VALUE} if it needs a reply first. */
    synchronized long delayNanos() {
        // Small writes gain more from sharing the next request than from overlapping with this one.
        if (requests == 0 || (requests < minRequests && bytes >= LARGE_BYTES)) {
            return 0;
        }
        long roundTrip = roundTripNanos.getAsLong();
        if (roundTrip < DISTANT_NANOS || requests >= MAX_REQUESTS || bytes >= MAX_BYTES) {
            return Long.MAX_VALUE;
        }
        // An empty append follows each commit, and must not delay the next write.
        return requests < 3
                ? 0
                : Math.max(
                        0,
                        Math.max(MIN_INTERVAL_NANOS, roundTrip / REQUESTS_PER_ROUND_TRIP)
                                - (clock.nanos() - sentNanos));
    }

    /** Waits until a request may be sent. Each request ends, with a reply or with its term. */
    synchronized void await() {
        try {
            for (long delay = delayNanos(); delay > 0; delay = delayNanos()) {
                TimeUnit.NANOSECONDS.timedWait(this, delay);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized void sent(int size) {
        requests++;
        bytes += size;
        sentNanos = clock.nanos();
    }

    synchronized void ended(int size) {
        requests--;
        bytes -= size;
        notifyAll();
    }
}
