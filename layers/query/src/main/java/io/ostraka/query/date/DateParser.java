package io.ostraka.query.date;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAdjusters;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Parses a date string without a format, such as {@code 2017-02-08T12:10:40.787Z}, {@code 2/8/17} or
 * {@code Wed Feb 08 12:10:40 EST 2017}. The string is a sequence of a date, a time, a zone, a weekday and adjustments in
 * any order. Only the date is required.
 */
@NullMarked
public final class DateParser {
    private static final int MAX_LENGTH = 100;
    private static final int UNSET = Integer.MIN_VALUE;
    private static final String MONTH = "(?<m>" + DateFields.MONTH_NAME + ")";
    private static final String DAY = "(?<d>\\d\\d?+)(?:st|nd|rd|th)?";
    private static final String YEAR = "(?<y>\\d{4}|\\d\\d)(?![\\d:])";
    private static final String GAP = "[\\s,.-]*";

    private record Rule(Pattern pattern, BiConsumer<DateParser, Matcher> action) {
        Rule(String pattern, BiConsumer<DateParser, Matcher> action) {
            this(Pattern.compile(pattern), action);
        }
    }

    /** In each list, the first rule that matches applies. */
    private static final List<Rule> DATE_RULES = List.of(
            new Rule("(?<y>\\d{4}|[+-]\\d{4,8})([-/:])(?<m>\\d\\d?)\\2(?<d>\\d\\d?)", DateParser::date),
            new Rule("(?<y>\\d{4})(?<m>\\d\\d)(?<d>\\d\\d)", DateParser::date),
            new Rule("(?<m>\\d\\d?)/(?<d>\\d\\d?)/" + YEAR, DateParser::date),
            new Rule("(?<d>\\d\\d?)[.-](?<m>\\d\\d?)[.-](?<y>\\d{4})", DateParser::date),
            new Rule("(?<y>\\d\\d?)-(?<m>\\d\\d?)-(?<d>\\d\\d?)", DateParser::date),
            new Rule("(?<y>\\d{4})-(?<m>\\d\\d?)(?!\\d)", DateParser::date),
            new Rule("(?<y>\\d{4})-" + MONTH + "-" + DAY, DateParser::date),
            new Rule("(?<y>\\d{4})" + GAP + MONTH, DateParser::date),
            new Rule(MONTH + GAP + "(?<y>\\d{4})", DateParser::date),
            new Rule(MONTH + GAP + DAY + "(?:" + GAP + YEAR + ")?", DateParser::date),
            new Rule(DAY + GAP + MONTH + "(?:" + GAP + YEAR + ")?", DateParser::date),
            new Rule(DAY + "/" + MONTH + "/(?<y>\\d{4}):", DateParser::date),
            new Rule("(\\d{4})-?w(0[1-9]|[1-4]\\d|5[0-3])(?:-?([0-7]))?", DateParser::isoWeek),
            new Rule("@(-?\\d{1,15}(?:\\.\\d{1,6})?)", DateParser::epochSeconds));

    private static final List<Rule> OTHER_RULES = List.of(
            new Rule(
                    "t?(?<h>\\d\\d?)[:.](?<m>\\d\\d?)(?:[:.](?<s>\\d\\d?)(?:[.,](?<f>\\d+))?)?(?:\\s*(?<p>[ap])\\.?m\\b\\.?)?",
                    DateParser::time),
            new Rule("(?<h>\\d\\d?)\\s*(?<p>[ap])\\.?m\\b\\.?", DateParser::time),
            new Rule("t?(?<h>\\d\\d)(?<m>\\d\\d)(?<s>\\d\\d)(?:\\.(?<f>\\d+))?", DateParser::time),
            new Rule("t(?<h>\\d\\d?)(?<m>\\d\\d)?", DateParser::time),
            new Rule("noon", (parser, _) -> parser.setTime(LocalTime.NOON)),
            new Rule("midnight", (parser, _) -> parser.setTime(LocalTime.MIDNIGHT)),
            new Rule("(mon|tue|wed|thu|fri|sat|sun)[a-z]*", DateParser::weekday),
            new Rule("([+-]?\\d{1,9})\\s*(second|minute|hour|day|week|month|year)s?", DateParser::adjustment),
            new Rule("\\(?(" + DateFields.ZONE + ")\\b\\)?", DateParser::zone),
            new Rule("\\d{4}", DateParser::year));

    private final String text;
    private int position;
    private int year = UNSET;
    private int month = UNSET;
    private int day;
    private long extraMonths;
    private Duration extraTime = Duration.ZERO;
    private @Nullable LocalTime time;
    private @Nullable DayOfWeek weekday;
    private @Nullable DateZone zone;

    private DateParser(String text) {
        this.text = text;
    }

    /**
     * Returns the date, or nothing if the text is invalid.
     *
     * @param zone the zone of the text; the text may name its own only if this is UTC
     */
    public static OptionalLong parse(String text, DateZone zone) {
        String stripped = text.strip();
        try {
            require(stripped.length() <= MAX_LENGTH);
            return OptionalLong.of(new DateParser(stripped.toLowerCase(Locale.ROOT)).read(zone));
        } catch (DateTimeException | ArithmeticException e) {
            return OptionalLong.empty();
        }
    }

    private long read(DateZone given) {
        while (position < text.length()) {
            char next = text.charAt(position);
            if (Character.isWhitespace(next) || next == ',' || next == '.') {
                position++;
            } else {
                require((month == UNSET && apply(DATE_RULES)) || apply(OTHER_RULES));
            }
        }
        require(year != UNSET && month != UNSET && (zone == null || given.isUtc()));
        LocalDate date = LocalDate.of(year, month, day);
        if (weekday != null) {
            date = date.with(TemporalAdjusters.nextOrSame(weekday));
        }
        date = date.withDayOfMonth(1).plusMonths(extraMonths).plusDays(date.getDayOfMonth() - 1L);
        LocalDateTime local =
                date.atTime(time == null ? LocalTime.MIDNIGHT : time).plus(extraTime);
        long millis = (zone == null ? given : zone).toMillis(local);
        // Microseconds are truncated towards the epoch.
        return millis < 0 && local.get(ChronoField.NANO_OF_SECOND) % 1_000_000 != 0 ? millis + 1 : millis;
    }

    private boolean apply(List<Rule> rules) {
        for (Rule rule : rules) {
            Matcher match = rule.pattern.matcher(text).region(position, text.length());
            if (match.lookingAt()) {
                rule.action.accept(this, match);
                position = match.end();
                return true;
            }
        }
        return false;
    }

    private void date(Matcher match) {
        String digits = group(match, "y", "");
        if (!digits.isEmpty()) {
            require(year == UNSET);
            year = Integer.parseInt(digits);
            if (digits.length() <= 2) {
                year += year < 70 ? 2000 : 1900;
            }
        }
        month = DateFields.month(match.group("m"));
        day = Integer.parseInt(group(match, "d", "1"));
    }

    private void year(Matcher match) {
        require(year == UNSET);
        year = Integer.parseInt(match.group());
    }

    private void isoWeek(Matcher match) {
        setDate(DateFields.isoWeekDate(
                Integer.parseInt(match.group(1)),
                Integer.parseInt(match.group(2)),
                match.group(3) == null ? 1 : Integer.parseInt(match.group(3))));
    }

    private void epochSeconds(Matcher match) {
        setDate(LocalDate.EPOCH);
        zone = DateZone.UTC;
        extraTime = extraTime.plusMillis(
                new BigDecimal(match.group(1)).movePointRight(3).longValue());
    }

    private void setDate(LocalDate date) {
        year = date.getYear();
        month = date.getMonthValue();
        day = date.getDayOfMonth();
    }

    private void time(Matcher match) {
        int hour = Integer.parseInt(match.group("h"));
        String halfDay = group(match, "p", "");
        if (!halfDay.isEmpty()) {
            require(hour >= 1 && hour <= 12);
            hour = hour % 12 + (halfDay.equals("p") ? 12 : 0);
        }
        setTime(LocalTime.of(
                hour,
                Integer.parseInt(group(match, "m", "0")),
                Integer.parseInt(group(match, "s", "0")),
                DateFields.fractionMicros(group(match, "f", "0")) * 1000));
    }

    private void setTime(LocalTime value) {
        require(time == null);
        time = value;
    }

    private void weekday(Matcher match) {
        for (DayOfWeek each : DayOfWeek.values()) {
            if (each.name().regionMatches(true, 0, match.group(1), 0, 3)) {
                weekday = each;
            }
        }
    }

    private void adjustment(Matcher match) {
        long amount = Long.parseLong(match.group(1));
        switch (match.group(2)) {
            case "year" -> extraMonths += 12 * amount;
            case "month" -> extraMonths += amount;
            default ->
                extraTime = extraTime.plusMillis(
                        amount * DateUnit.of(match.group(2)).millis());
        }
    }

    private void zone(Matcher match) {
        require(zone == null);
        zone = DateFields.zone(match.group(1));
    }

    private static String group(Matcher match, String name, String fallback) {
        String value = match.namedGroups().containsKey(name) ? match.group(name) : null;
        return value == null ? fallback : value;
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw new DateTimeException("invalid date string");
        }
    }
}
