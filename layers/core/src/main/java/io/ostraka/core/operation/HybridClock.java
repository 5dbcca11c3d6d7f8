package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonTimestamp;

/**
 * A monotonic hybrid logical clock: the maximum of the wall clock and all received and applied times. The increment's
 * top 10 bits are the millisecond. Thread-safe.
 */
public final class HybridClock implements ClusterTimeSource {
    /** How far a client's time may advance this clock beyond the wall clock. */
    private static final long BELIEVED_AHEAD_SECONDS = 10;

    /** While this clock is ahead of the wall clock, the cluster's time advances by one per write. A client may add this many. */
    private static final long BELIEVED_TICKS = 1 << 20;

    /** The year 2100. Following a wall clock beyond it could exhaust the cluster time, which ends in 2106. */
    private static final long MAX_WALL_MILLIS = 4_102_444_800_000L;

    private final Clock clock;
    private final AtomicLong highest = new AtomicLong();
    private final AtomicLong applied = new AtomicLong();
    private final AtomicLong config = new AtomicLong();

    public HybridClock(Clock clock) {
        this.clock = clock;
    }

    public Clock source() {
        return clock;
    }

    /** Returns the wall clock as a cluster time, or 0 if it is implausible. */
    public static long ofWall(long wallMillis) {
        if (wallMillis < 0 || wallMillis > MAX_WALL_MILLIS) {
            return 0;
        }
        return wallMillis / 1000 << 32 | wallMillis % 1000 << 22;
    }

    /** Returns a time for a new write, no earlier than the wall clock or any received time. */
    public BsonTimestamp reading() {
        return new BsonTimestamp(raise(highest, ofWall(clock.wallMillis())));
    }

    @Override
    public BsonTimestamp clusterTime() {
        return new BsonTimestamp(highest.get());
    }

    @Override
    public BsonTimestamp operationTime() {
        return new BsonTimestamp(applied.get());
    }

    /** Records a time that was applied here or seen in a reply. */
    public void applied(BsonTimestamp time) {
        raise(applied, time.getValue());
        raise(highest, time.getValue());
    }

    @Override
    public void heard(BsonTimestamp time, boolean trusted) {
        long limit = (ofWall(clock.wallMillis()) >>> 32) + BELIEVED_AHEAD_SECONDS;
        if (trusted
                || Integer.toUnsignedLong(time.getTime()) <= limit
                || Long.compareUnsigned(time.getValue(), highest.get() + BELIEVED_TICKS) <= 0) {
            raise(highest, time.getValue());
        }
    }

    @Override
    public BsonTimestamp configTime() {
        return new BsonTimestamp(config.get());
    }

    @Override
    public void configHeard(BsonTimestamp time) {
        raise(config, time.getValue());
    }

    private static long raise(AtomicLong to, long value) {
        return to.accumulateAndGet(value, (a, b) -> Long.compareUnsigned(a, b) >= 0 ? a : b);
    }
}
