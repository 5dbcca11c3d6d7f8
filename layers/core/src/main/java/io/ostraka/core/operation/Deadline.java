package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;

/**
 * The time by which an operation must finish.
 *
 * @param atNanos a {@link Clock#nanos} value, or {@link Long#MAX_VALUE} for no deadline
 */
public record Deadline(Clock clock, long atNanos) {
    public static Deadline never(Clock clock) {
        return new Deadline(clock, Long.MAX_VALUE);
    }

    /** Creates a deadline relative to now. As with {@code maxTimeMS}, 0 means none. */
    public static Deadline in(Clock clock, long millis) {
        return millis <= 0 ? never(clock) : new Deadline(clock, clock.nanos() + millis * 1_000_000);
    }

    public boolean isNever() {
        return atNanos == Long.MAX_VALUE;
    }

    public boolean hasPassed() {
        return !isNever() && clock.nanos() - atNanos >= 0;
    }

    /** Nanoseconds left, at least 0; {@link Long#MAX_VALUE} for never. */
    public long nanosLeft() {
        return isNever() ? Long.MAX_VALUE : Math.max(0, atNanos - clock.nanos());
    }

    /** Returns the earlier of this deadline and {@code millis} from now. */
    public Deadline atMost(long millis) {
        Deadline other = new Deadline(clock, clock.nanos() + millis * 1_000_000);
        return isNever() || other.atNanos - atNanos < 0 ? other : this;
    }
}
