package io.ostraka.lab.model;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.NullMarked;

/** A period in milliseconds since the epoch, including both ends. */
@NullMarked
public record TimeSpan(long first, long last) {
    /** Parses the form that {@link #toString} writes. */
    public static TimeSpan parse(String text) {
        String[] ends = text.split("/", -1);
        String expected = "'" + text + "' is not a period such as 2026-01-01T10:00:00Z/2026-01-01T10:05:00Z";
        try {
            if (ends.length != 2 || millis(ends[0]) > millis(ends[1])) {
                throw new LabException(expected);
            }
            return new TimeSpan(millis(ends[0]), millis(ends[1]));
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new LabException(expected, e);
        }
    }

    private static long millis(String time) {
        return OffsetDateTime.parse(time).toInstant().toEpochMilli();
    }

    public boolean contains(long millis) {
        return first <= millis && millis <= last;
    }

    @Override
    public String toString() {
        return Instant.ofEpochMilli(first) + "/" + Instant.ofEpochMilli(last);
    }
}
