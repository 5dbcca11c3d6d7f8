package io.ostraka.node.local;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.ValueTest;
import org.bson.BsonTimestamp;

/**
 * The times between which entries can match a filter on {@code ts}.
 *
 * @param low the least, inclusive; compared unsigned
 * @param high the greatest, inclusive
 */
record TimeBounds(long low, long high) {
    private static final TimeBounds ALL = new TimeBounds(0, -1);

    static TimeBounds of(Filter filter) {
        return switch (filter) {
            case Filter.And(var all) -> all.stream().map(TimeBounds::of).reduce(ALL, TimeBounds::and);
            case Filter.Field(var path, ValueTest.Compare(var comparison, BsonTimestamp time))
            when path.text().equals("ts") -> of(comparison, time.getValue());
            default -> ALL;
        };
    }

    private static TimeBounds of(ValueTest.Comparison comparison, long time) {
        return switch (comparison) {
            case EQUAL -> new TimeBounds(time, time);
            case GREATER, GREATER_OR_EQUAL -> new TimeBounds(time, -1);
            case LESS, LESS_OR_EQUAL -> new TimeBounds(0, time);
        };
    }

    private TimeBounds and(TimeBounds other) {
        return new TimeBounds(
                Long.compareUnsigned(low, other.low) > 0 ? low : other.low,
                Long.compareUnsigned(high, other.high) < 0 ? high : other.high);
    }

    /** Whether nothing lies beyond a time, in a direction. */
    boolean isBeyond(long time, boolean backwards) {
        return backwards ? Long.compareUnsigned(time, low) < 0 : Long.compareUnsigned(time, high) > 0;
    }
}
