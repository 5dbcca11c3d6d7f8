package io.ostraka.backup.archive;

import io.ostraka.core.operation.HybridClock;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** An inclusive range of cluster times. */
@NullMarked
public record TimeRange(BsonTimestamp first, BsonTimestamp last) {
    /** The bits of a cluster time below its millisecond. */
    private static final int COUNTER_BITS = 22;

    /** Parses one cluster time as {@code SECONDS:INCREMENT}, or an ISO 8601 time as all of its millisecond. */
    public static TimeRange parse(String text) {
        try {
            if (text.matches("\\d+:\\d+")) {
                String[] parts = text.split(":", -1);
                BsonTimestamp time =
                        new BsonTimestamp(Integer.parseUnsignedInt(parts[0]), Integer.parseUnsignedInt(parts[1]));
                return new TimeRange(time, time);
            }
            long start = HybridClock.ofWall(
                    Math.clamp(OffsetDateTime.parse(text).toInstant().toEpochMilli(), 0, 0xFFFF_FFFFL * 1000));
            return new TimeRange(new BsonTimestamp(start), new BsonTimestamp(start + (1L << COUNTER_BITS) - 1));
        } catch (DateTimeException | NumberFormatException | ArithmeticException e) {
            throw new BackupException(
                    "'" + text + "' is neither a time such as 2030-01-31T12:00:00Z nor SECONDS:INCREMENT", e);
        }
    }

    /** Shows a time in both forms that {@link #parse} accepts. */
    public static String describe(BsonTimestamp time) {
        long seconds = Integer.toUnsignedLong(time.getTime());
        return Instant.ofEpochSecond(seconds).plusMillis(time.getInc() >>> COUNTER_BITS) + " (" + seconds + ":"
                + Integer.toUnsignedString(time.getInc()) + ")";
    }

    public boolean overlaps(TimeRange other) {
        return first.compareTo(other.last) <= 0 && other.first.compareTo(last) <= 0;
    }

    @Override
    public String toString() {
        return describe(first) + " to " + describe(last);
    }
}
