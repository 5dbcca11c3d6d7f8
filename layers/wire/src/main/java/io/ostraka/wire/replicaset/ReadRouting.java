package io.ostraka.wire.replicaset;

import org.jspecify.annotations.NullMarked;

/** A router's settings for choosing among the members that satisfy a read preference. Thread-safe. */
@NullMarked
public final class ReadRouting {
    private final HedgedReads hedging = new HedgedReads();
    private volatile long latencyWindowMillis = 15;

    public HedgedReads hedging() {
        return hedging;
    }

    /** Members within this much of the shortest round trip are equally near. */
    public long latencyWindowMillis() {
        return latencyWindowMillis;
    }

    public void setLatencyWindowMillis(long millis) {
        latencyWindowMillis = millis;
    }
}
