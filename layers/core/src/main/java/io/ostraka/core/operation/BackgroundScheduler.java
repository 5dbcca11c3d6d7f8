package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Paces a member's background work by its effect on client latency; see decision 69. Thread-safe.
 *
 * <p>A task works on its own threads in short steps, and calls {@code pace} between two steps, while it holds no lock
 * that a client may need. While clients are active, all tasks pause together now and then. The latency during such a
 * probe is the baseline. The share of time in which tasks may work shrinks while latency exceeds the baseline by more
 * than the allowed slowdown, and grows otherwise. The slowdown is relative to the baseline, or to the interval between
 * requests if that is longer.
 */
@NullMarked
public final class BackgroundScheduler {
    public static final int DEFAULT_SLOWDOWN_PERCENT = 25;

    private static final double MIN_SHARE = 0.2;
    private static final double SHARE_FACTOR = 1.4;

    /** Small steps cost more in total, so they begin only after two slow windows. */
    private static final double YIELDING_SHARE = 0.6;

    /** Limits the delay that rare requests must accept. */
    private static final long MAX_INTERVAL_NANOS = 20_000_000;

    private static final long WINDOW_NANOS = 250_000_000;
    private static final long PROBE_NANOS = 100_000_000;
    private static final long PROBE_INTERVAL_NANOS = 2_000_000_000;
    private static final long MAX_PAUSE_NANOS = 500_000_000;

    /** Measurements are discarded after this time without background work. */
    private static final long EXPIRY_NANOS = 5_000_000_000L;

    /** Running totals. Averaging square roots notices stalls, but keeps a single slow query from deciding. */
    private record Reading(long nanos, long requests, long latencyRoots) {
        /** Returns 0 if no request finished in between. */
        double latencySince(Reading earlier) {
            long count = requests - earlier.requests;
            double root = count == 0 ? 0 : (double) (latencyRoots - earlier.latencyRoots) / count;
            return root * root;
        }
    }

    private final Clock clock;
    private final LongAdder requests = new LongAdder();
    private final LongAdder latencyRoots = new LongAdder();
    private volatile long slowdownPercent = DEFAULT_SLOWDOWN_PERCENT;

    private Reading windowStart;
    private long lastStepEnd;
    private long probeEnd;
    private boolean probing;
    private double baseline;
    private double share = 1;

    public BackgroundScheduler(Clock clock) {
        this.clock = clock;
        lastStepEnd = clock.nanos();
        windowStart = new Reading(lastStepEnd, 0, 0);
        probeEnd = lastStepEnd - PROBE_INTERVAL_NANOS;
    }

    /** The clock from which callers of {@link #pace} read the start of a step. */
    public Clock clock() {
        return clock;
    }

    /** Sets by how much background work may raise client latency before it yields. */
    public void allowSlowdown(long percent) {
        slowdownPercent = percent;
    }

    /** Records the duration of a client's read or write. Never blocks. */
    public void recordLatency(long nanos) {
        latencyRoots.add((long) Math.sqrt((double) nanos));
        requests.increment();
    }

    /** Whether background work is being slowed for clients, so that tasks should prefer small steps. */
    public synchronized boolean isYielding() {
        return share < YIELDING_SHARE && clock.nanos() - lastStepEnd < EXPIRY_NANOS;
    }

    /** Ends a step that began at a {@link Clock#nanos} time, and pauses for up to half a second if clients need it. */
    public void pace(long beganNanos) {
        pace(beganNanos, clock::pause);
    }

    /** Ends a step of an operation. Throws if it is killed or times out during the pause. */
    public void pace(long beganNanos, Operation operation) {
        pace(beganNanos, nanos -> operation.sleep(Duration.ofNanos(nanos)));
    }

    /** Ends a step. If a pause is due, {@code pause} must release the task's locks and wait that many nanoseconds. */
    public void pace(long beganNanos, LongConsumer pause) {
        long nanos = endStep(beganNanos);
        if (nanos > 0) {
            pause.accept(nanos);
            endProbeIfDue();
        }
    }

    private synchronized long endStep(long beganNanos) {
        endProbeIfDue();
        Reading now = read();
        if (beganNanos - lastStepEnd > EXPIRY_NANOS) {
            share = 1;
            baseline = 0;
            windowStart = now;
        }
        lastStepEnd = now.nanos();
        if (!probing && now.nanos() - windowStart.nanos() >= WINDOW_NANOS) {
            endWindow(now);
        }
        long pause = Math.clamp((long) ((now.nanos() - beganNanos) * (1 / share - 1)), 0, MAX_PAUSE_NANOS);
        if (probing) {
            windowStart = now; // The baseline excludes the time in which this task still worked.
            return Math.max(pause, probeEnd - now.nanos());
        }
        return pause;
    }

    private void endWindow(Reading now) {
        double latency = now.latencySince(windowStart);
        // A delay that is short beside the interval between requests builds no queue, even if it doubles a cached read.
        long interval = Math.min(
                MAX_INTERVAL_NANOS,
                (now.nanos() - windowStart.nanos()) / Math.max(1, now.requests() - windowStart.requests()));
        double allowedDelay = Math.max(baseline, (double) interval) * slowdownPercent / 100.0;
        boolean slowed = baseline > 0 && latency > baseline + allowedDelay;
        share = Math.clamp(slowed ? share / SHARE_FACTOR : share * SHARE_FACTOR, MIN_SHARE, 1);
        windowStart = now;
        if (latency > allowedDelay && now.nanos() - probeEnd >= PROBE_INTERVAL_NANOS) {
            probing = true;
            probeEnd = now.nanos() + PROBE_NANOS;
        }
    }

    private synchronized void endProbeIfDue() {
        if (!probing || clock.nanos() - probeEnd < 0) {
            return;
        }
        Reading now = read();
        double latency = now.latencySince(windowStart);
        if (latency > 0) {
            // One stall during a probe must not excuse slow requests for many seconds.
            baseline = baseline == 0 ? latency : Math.min(2 * baseline, (baseline + latency) / 2);
        }
        probing = false;
        windowStart = now;
    }

    private Reading read() {
        return new Reading(clock.nanos(), requests.sum(), latencyRoots.sum());
    }
}
