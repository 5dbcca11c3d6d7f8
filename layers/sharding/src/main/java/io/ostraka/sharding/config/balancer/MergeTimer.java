package io.ostraka.sharding.config.balancer;

import io.ostraka.core.time.Clock;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Schedules the automatic merges. The interval can change at any time. Not thread-safe. */
@NullMarked
final class MergeTimer {
    private final Clock clock;
    private final Supplier<Balancer.Limits> limits;
    private long lastNanos;

    MergeTimer(Clock clock, Supplier<Balancer.Limits> limits) {
        this.clock = clock;
        this.limits = limits;
        lastNanos = clock.nanos();
    }

    /** Returns whether the interval has passed, and starts the next one if so. */
    boolean restartIfDue() {
        boolean due = clock.nanos() - lastNanos >= limits.get().merges().toNanos();
        if (due) {
            lastNanos = clock.nanos();
        }
        return due;
    }
}
