package io.ostraka.query.date;

import static io.ostraka.core.error.ErrorCode.DATE_FORMAT_INVALID;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalAdjusters;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** A text that is read by a pattern of percent signs. Once, by one thread. */
@NullMarked
public final class DateFormatParser {
    private static final int UNKNOWN = -1;
    private static final Pattern ZONE = Pattern.compile(DateFields.ZONE, Pattern.CASE_INSENSITIVE);
    private static final Pattern MONTH = Pattern.compile(
            "jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?"
                    + "|sep(?:tember|t)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?",
            Pattern.CASE_INSENSITIVE);
    private static final Pattern FRACTION = Pattern.compile("\\d{1,3}");

    private final String text;
    private final boolean zoned;
    private int at;
    private int year = 1970;
    private boolean hasMonthOrDay;
    private int month = 1;
    private int day = 1;
    private int dayOfYear = UNKNOWN;
    private int week = UNKNOWN;
    private int weekday = 1;
    private int isoYear = UNKNOWN;
    private int isoWeek = UNKNOWN;
    private int isoDay = UNKNOWN;
    private int hour;
    private int minute;
    private int second;
    private int millis;
    private DateZone zone;

    private DateFormatParser(String text, DateZone zone) {
        this.text = text;
        this.zone = zone;
        this.zoned = !zone.isUtc();
    }

    /**
     * The milliseconds of a text, or nothing where it does not follow the pattern.
     *
     * @throws io.ostraka.core.error.CommandException 18535 or 18536 for a pattern that is none
     */
    public static OptionalLong parse(String pattern, String text, DateZone zone) {
        DateFormat.check(pattern);
        try {
            return new DateFormatParser(text, zone).read(pattern);
        } catch (DateTimeException | NumberFormatException | StringIndexOutOfBoundsException e) {
            return OptionalLong.empty();
        }
    }

    private OptionalLong read(String pattern) {
        for (int i = 0; i < pattern.length(); i++) {
            char c = pattern.charAt(i);
            if (c != '%') {
                if (text.charAt(at++) != c) {
                    return OptionalLong.empty();
                }
            } else if (!field(pattern.charAt(++i))) {
                return OptionalLong.empty();
            }
        }
        return at == text.length()
                ? OptionalLong.of(zone.toMillis(date().atTime(hour, minute, second, millis * 1_000_000)))
                : OptionalLong.empty();
    }

    private LocalDate date() {
        if (isoYear != UNKNOWN || isoWeek != UNKNOWN || isoDay != UNKNOWN) {
            if (hasMonthOrDay) {
                throw new DateTimeException("the format mixes ISO week dates with calendar dates");
            }
            return LocalDate.of(isoYear == UNKNOWN ? year : isoYear, 1, 4)
                    .with(IsoFields.WEEK_OF_WEEK_BASED_YEAR, isoWeek == UNKNOWN ? 1 : isoWeek)
                    .with(DayOfWeek.of(isoDay == UNKNOWN ? 1 : isoDay));
        }
        if (week != UNKNOWN) {
            LocalDate firstSunday = LocalDate.of(year, 1, 1).with(TemporalAdjusters.firstInMonth(DayOfWeek.SUNDAY));
            return firstSunday.plus(week - 1L, ChronoUnit.WEEKS).plusDays(weekday - 1L);
        }
        return dayOfYear == UNKNOWN ? LocalDate.of(year, month, day) : LocalDate.ofYearDay(year, dayOfYear);
    }

    /** @return whether the text has it here */
    private boolean field(char specifier) {
        hasMonthOrDay |= "mbBd".indexOf(specifier) >= 0;
        switch (specifier) {
            case '%' -> {
                return text.charAt(at++) == '%';
            }
            case 'Y' -> year = digits(4);
            case 'm' -> month = digits(2);
            case 'b', 'B' -> month = DateFields.month(token(MONTH));
            case 'd' -> day = digits(2);
            case 'H' -> hour = digits(2);
            case 'M' -> minute = digits(2);
            case 'S' -> second = digits(2);
            case 'L' -> millis = DateFields.fractionMicros(token(FRACTION)) / 1000;
            case 'j' -> dayOfYear = digits(3);
            case 'U' -> week = digits(2);
            case 'w' -> weekday = digits(1);
            case 'G' -> isoYear = digits(4);
            case 'V' -> isoWeek = digits(2);
            case 'u' -> isoDay = digits(1);
            case 'z' -> {
                return offset();
            }
            case 'Z' -> {
                return minutes();
            }
            default -> throw DATE_FORMAT_INVALID.because("Invalid format character '%%%s' in format string", specifier);
        }
        return true;
    }

    private int digits(int most) {
        int end = at;
        while (end < text.length() && end < at + most && text.charAt(end) >= '0' && text.charAt(end) <= '9') {
            end++;
        }
        int number = Integer.parseInt(text, at, end, 10);
        at = end;
        return number;
    }

    private String token(Pattern pattern) {
        Matcher match = pattern.matcher(text).region(at, text.length());
        if (!match.lookingAt()) {
            throw new DateTimeException("the text does not match the format");
        }
        at = match.end();
        return match.group();
    }

    private boolean offset() {
        zone = DateFields.zone(token(ZONE));
        return !zoned;
    }

    private boolean minutes() {
        char sign = text.charAt(at);
        at += sign == '+' || sign == '-' ? 1 : 0;
        int minutes = digits(6);
        zone = DateZone.ofOffset(60 * (sign == '-' ? -minutes : minutes));
        return !zoned;
    }
}
