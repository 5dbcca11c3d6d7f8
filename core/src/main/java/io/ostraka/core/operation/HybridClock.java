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

    private final Clock clock;
    private final AtomicLong highest = new AtomicLong();
    private final AtomicLong applied = new AtomicLong();
    private final AtomicLong config = new AtomicLong();

    public HybridClock(Clock clock) {
        this.clock = clock;
    }

    public Clock source() { return clock; }

/** The wall clock as a cluster time. */
    public static long ofWall(long wallMillis) {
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
        long limit = clock.wallMillis() / 1000 + BELIEVED_AHEAD_SECONDS;
        if (trusted || Integer.toUnsignedLong(time.getTime()) <= limit) {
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
