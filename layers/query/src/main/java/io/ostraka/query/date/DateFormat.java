package io.ostraka.query.date;

import static io.ostraka.core.error.ErrorCode.DATE_FORMAT_ENDS_IN_PERCENT;
import static io.ostraka.core.error.ErrorCode.DATE_FORMAT_INVALID;
import static io.ostraka.core.error.ErrorCode.location;

import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.util.Locale;

/** Dates as text by a pattern of percent signs ({@code %Y-%m-%d}). */
public final class DateFormat {
    /** The form dates take without a pattern. */
    public static final DateFormat ISO = new DateFormat("%Y-%m-%dT%H:%M:%S.%LZ");

    /** The same for a time zone of its own, in which a Z would say what is not true. */
    public static final DateFormat LOCAL = new DateFormat("%Y-%m-%dT%H:%M:%S.%L");

    private final String pattern;

    private DateFormat(String pattern) {
        this.pattern = pattern;
    }

    public static DateFormat of(String pattern) {
        check(pattern);
        return new DateFormat(pattern);
    }

    /** Rejects a format with an incomplete or unknown specifier. */
    public static void check(String pattern) {
        for (int i = pattern.indexOf('%'); i >= 0; i = pattern.indexOf('%', i + 2)) {
            if (i + 1 == pattern.length()) {
                throw DATE_FORMAT_ENDS_IN_PERCENT.because("Unmatched '%%' at end of format string");
            }
            if ("%YmdHMSLjwuUVGbBzZ".indexOf(pattern.charAt(i + 1)) < 0) {
                throw DATE_FORMAT_INVALID.because(
                        "Invalid format character '%%%s' in format string", pattern.charAt(i + 1));
            }
        }
    }

    public String format(long millis, DateZone zone) {
        LocalDateTime date = zone.toLocal(millis);
        int offsetMinutes = zone.offsetSeconds(millis) / 60;
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < pattern.length(); i++) {
            char c = pattern.charAt(i);
            if (c != '%') {
                text.append(c);
            } else {
                part(pattern.charAt(++i), date, offsetMinutes, text);
            }
        }
        return text.toString();
    }

    private static void part(char specifier, LocalDateTime date, int offsetMinutes, StringBuilder text) {
        switch (specifier) {
            case '%' -> text.append('%');
            case 'Y' -> text.append(padded(date.getYear(), 4));
            case 'm' -> text.append(padded(date.getMonthValue(), 2));
            case 'd' -> text.append(padded(date.getDayOfMonth(), 2));
            case 'H' -> text.append(padded(date.getHour(), 2));
            case 'M' -> text.append(padded(date.getMinute(), 2));
            case 'S' -> text.append(padded(date.getSecond(), 2));
            case 'L' -> text.append(padded(date.get(ChronoField.MILLI_OF_SECOND), 3));
            case 'j' -> text.append(padded(date.getDayOfYear(), 3));
            case 'w' -> text.append(date.getDayOfWeek().getValue() % 7 + 1);
            case 'u' -> text.append(date.getDayOfWeek().getValue());
            case 'U' -> text.append(padded(week(date), 2));
            case 'V' -> text.append(padded(date.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR), 2));
            case 'G' -> text.append(padded(date.get(IsoFields.WEEK_BASED_YEAR), 4));
            case 'b' ->
                text.append(DateTimeFormatter.ofPattern("MMM", Locale.ENGLISH).format(date));
            case 'B' ->
                text.append(DateTimeFormatter.ofPattern("MMMM", Locale.ENGLISH).format(date));
            case 'z' ->
                text.append(offsetMinutes < 0 ? '-' : '+')
                        .append(padded(Math.abs(offsetMinutes) / 60, 2))
                        .append(padded(Math.abs(offsetMinutes) % 60, 2));
            case 'Z' -> text.append(offsetMinutes);
            default -> throw new IllegalStateException("unchecked format specifier " + specifier);
        }
    }

    /** Weeks begin on Sunday; days before the first one are in week 0. */
    public static int week(LocalDateTime date) {
        return (date.getDayOfYear() + 6 - date.getDayOfWeek().getValue() % 7) / 7;
    }

    private static String padded(int number, int width) {
        if (number < 0) {
            throw location(18537, "Could not convert date to string: the year %d is negative", number);
        }
        String digits = Integer.toString(number);
        return "0".repeat(Math.max(0, width - digits.length())) + digits;
    }
}
