package io.ostraka.sharding.reshard;

import io.ostraka.core.time.Clock;
import org.jspecify.annotations.NullMarked;

/** Measures the progress and the speed of one step of a resharding. Thread-safe. */
@NullMarked
final class StepMeter {
    private final Clock clock;
    private boolean started;
    private long startNanos;
    private long lastNanos;
    private long documents;
    private long bytes;

    StepMeter(Clock clock) {
        this.clock = clock;
    }

    /** Starts the step, unless it has started. */
    synchronized void start() {
        if (!started) {
            started = true;
            startNanos = clock.nanos();
            lastNanos = startNanos;
        }
    }

    synchronized void add(long moreDocuments, long moreBytes) {
        start();
        documents += moreDocuments;
        bytes += moreBytes;
        lastNanos = clock.nanos();
    }

    synchronized long documents() {
        return documents;
    }

    synchronized long bytes() {
        return bytes;
    }

    /** Returns the time from the start to the last progress. */
    synchronized double seconds() {
        return (double) (lastNanos - startNanos) / 1e9;
    }

    /** Returns the time since the last progress. */
    synchronized double idleSeconds() {
        return started ? (double) (clock.nanos() - lastNanos) / 1e9 : 0;
    }
}
