package io.ostraka.router;

import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonTimestamp;

/** Time as a router knows it: the greatest heard, and the greatest operation time in an answer of a shard. */
public final class RouterTime implements ClusterTimeSource {
    private final HybridClock clock;
    private final AtomicLong answered = new AtomicLong();
    private volatile Runnable refresher = () -> {};

    public RouterTime(Clock clock) {
        this.clock = new HybridClock(clock);
    }

    @Override
    public BsonTimestamp clusterTime() {
        return clock.clusterTime();
    }

    @Override
    public BsonTimestamp operationTime() {
        return new BsonTimestamp(answered.get());
    }

    @Override
    public void heard(BsonTimestamp time, boolean trusted) {
        clock.heard(time, trusted);
    }

    @Override
    public BsonTimestamp configTime() {
        return clock.configTime();
    }

    @Override
    public void configHeard(BsonTimestamp time) {
        clock.configHeard(time);
    }

    @Override
    public void answered(BsonTimestamp operationTime, BsonTimestamp writeTime, Operation operation) {
        operation.writes().advanceTime(writeTime.getValue());
        answered.accumulateAndGet(operationTime.getValue(), (a, b) -> Long.compareUnsigned(a, b) >= 0 ? a : b);
        clock.heard(operationTime, true);
    }

    void refreshWith(Runnable fetch) {
        refresher = fetch;
    }

    @Override
    public void refresh() {
        refresher.run();
    }
}
