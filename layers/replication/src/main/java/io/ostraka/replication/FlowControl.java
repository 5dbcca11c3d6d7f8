package io.ostraka.replication;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/**
 * Slows a primary's writes to the rate at which its secondaries apply them; see decision 68. A write takes a ticket for each
 * document or each kilobyte, whichever is more. Thread-safe.
 */
@NullMarked
public final class FlowControl {
    public static final long DEFAULT_TARGET_LAG_SECONDS = 4;
    public static final long DEFAULT_MIN_TICKETS_PER_SECOND = 100;

    private static final int UNLIMITED = 1_000_000_000;
    private static final long POLL_NANOS = 100_000_000;

    /** Unused tickets stay available for this long. */
    private static final double BURST_SECONDS = 0.05;

    /** A secondary's applied cluster time, with the clock and the primary's applied time when it was requested. */
    public record Report(String member, long appliedTime, long nanos, long primaryTime) {}

    private final Clock clock;
    private final LongAdder appliedTickets = new LongAdder();
    private final LongAdder waitedNanos = new LongAdder();
    private volatile boolean enabled = true;
    private volatile long targetLagSeconds = DEFAULT_TARGET_LAG_SECONDS;
    private volatile long minTicketsPerSecond = DEFAULT_MIN_TICKETS_PER_SECOND;
    private volatile boolean lagged;

    private ApplyLag lag = new ApplyLag();
    private double limit;
    private double sustainerRate;
    private long requested;
    private double granted;
    private long grantedNanos;
    private int laggedCount;
    private long laggedNanos;

    public FlowControl(Clock clock) {
        this.clock = clock;
    }

    public void setEnabled(boolean on) {
        enabled = on;
    }

    public void setTargetLagSeconds(long seconds) {
        targetLagSeconds = seconds;
    }

    public void setMinTicketsPerSecond(long tickets) {
        minTicketsPerSecond = tickets;
    }

    /** Waits until the earlier writes have been paid for. Throws only if the operation is killed or times out. */
    public void acquire(long tickets, Operation operation) {
        if (!lagged || tickets == 0) {
            return;
        }
        long began = clock.nanos();
        long turn = request(tickets);
        try {
            for (long wait = waitNanos(turn, began); wait > 0; wait = waitNanos(turn, began)) {
                operation.sleep(Duration.ofNanos(Math.min(wait, POLL_NANOS)));
            }
        } finally {
            waitedNanos.add(clock.nanos() - began);
        }
    }

    /** Takes tickets without waiting, and returns their turn. */
    public synchronized long request(long tickets) {
        grant();
        requested += tickets;
        return requested - tickets;
    }

    synchronized long waitNanos(long turn, long beganNanos) {
        grant();
        if (clock.nanos() - beganNanos >= Timeouts.FLOW_CONTROL.nanos()) {
            granted = Math.max(granted, (double) turn);
        }
        return lagged ? (long) ((turn - granted) / limit * 1e9) : 0;
    }

    private void grant() {
        long now = clock.nanos();
        if (lagged) {
            granted = Math.min(granted + limit * (now - grantedNanos) / 1e9, requested + limit * BURST_SECONDS);
            laggedNanos += now - grantedNanos;
        } else {
            granted = requested;
        }
        grantedNanos = now;
    }

    /** Whether writes are being slowed. */
    public boolean isLagged() {
        return lagged;
    }

    public void applied(long tickets) {
        appliedTickets.add(tickets);
    }

    /** Adjusts the rate. A majority consists of the primary and {@code needed} of the reporting voters. */
    public synchronized void update(long appliedTime, List<Report> reports, int needed) {
        grant();
        lag.recordPrimary(clock.nanos(), appliedTime, appliedTickets.sum());
        ApplyLag.Estimate slowest = lag.slowest(reports, needed, 4.0 * targetLagSeconds)
                .orElseGet(() -> new ApplyLag.Estimate(0, 0, false));
        // As in MongoDB, throttling starts at half of the target. The lag settles there.
        double excess = slowest.seconds() / (targetLagSeconds / 2.0);
        boolean throttles = enabled && (lagged ? excess > 0.25 : excess > 1 && slowest.overdue());
        laggedCount += throttles && !lagged ? 1 : 0;
        lagged = throttles;
        sustainerRate = slowest.rate();
        limit = Math.max((double) minTicketsPerSecond, slowest.rate() * Math.max(0.25, 1.5 - excess / 2));
    }

    /** Releases all writers after a step-down. */
    public synchronized void reset() {
        grant();
        lagged = false;
        sustainerRate = 0;
        lag = new ApplyLag();
    }

    /** Returns {@code serverStatus().flowControl}. */
    public synchronized BsonDocument status() {
        return new BsonDocument("enabled", BsonBoolean.valueOf(enabled))
                .append("targetRateLimit", new BsonInt32(lagged ? (int) limit : UNLIMITED))
                .append("timeAcquiringMicros", new BsonInt64(waitedNanos.sum() / 1000))
                .append("sustainerRate", new BsonInt32((int) sustainerRate))
                .append("isLagged", BsonBoolean.valueOf(lagged))
                .append("isLaggedCount", new BsonInt32(laggedCount))
                .append("isLaggedTimeMicros", new BsonInt64(laggedNanos / 1000));
    }
}
