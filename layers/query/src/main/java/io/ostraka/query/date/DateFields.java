package io.ostraka.query.date;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.Month;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Interprets the fields of date strings: month names, fractions, zone abbreviations and ISO weeks. */
@NullMarked
public final class DateFields {
    /** Matches the text of a zone or offset within a date string. */
    static final String ZONE = "(?:(?:utc|gmt)?[+-]\\d{1,2}:?\\d\\d|(?:utc|gmt)?[+-]\\d{1,2}|[a-z]{1,4})";

    static final String MONTH_NAME = "(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*+";

    private static final Pattern OFFSET = Pattern.compile("(?:UTC|GMT)?([+-])(\\d{1,2})(?::?(\\d\\d))?");
    /** The military zones from UTC-12 to UTC+12. */
    private static final String ZONE_LETTERS = "YXWVUTSRQPONZABCDEFGHIKLM";

    private DateFields() {}

    /** Resolves an ISO week date. Weeks and days out of range carry over. */
    public static LocalDate isoWeekDate(int year, long week, long day) {
        // January 4 is always in the first week.
        return LocalDate.of(year, 1, 4)
                .with(DayOfWeek.MONDAY)
                .plusWeeks(week - 1)
                .plusDays(day - 1);
    }

    static int month(String text) {
        for (Month month : Month.values()) {
            if (month.name().regionMatches(true, 0, text, 0, 3)) {
                return month.getValue();
            }
        }
        return Integer.parseInt(text);
    }

    /** Converts the digits after the decimal point of a second. */
    static int fractionMicros(String digits) {
        return Integer.parseInt(digits + "00000", 0, 6, 10);
    }

    static DateZone zone(String text) {
        String name = text.toUpperCase(Locale.ROOT);
        Matcher offset = OFFSET.matcher(name);
        if (offset.matches()) {
            return DateZone.ofOffset(offset);
        }
        boolean military = name.length() == 1 && ZONE_LETTERS.contains(name);
        return DateZone.ofOffset((int) (3600 * (military ? ZONE_LETTERS.indexOf(name) - 12 : offsetHours(name))));
    }

    private static double offsetHours(String abbreviation) {
        return switch (abbreviation) {
            case "SST" -> -11;
            case "HST" -> -10;
            case "AKST", "HDT" -> -9;
            case "PST", "AKDT" -> -8;
            case "MST", "PDT" -> -7;
            case "CST", "MDT" -> -6;
            case "EST", "CDT" -> -5;
            case "AST", "EDT" -> -4;
            case "NST" -> -3.5;
            case "ADT" -> -3;
            case "NDT" -> -2.5;
            case "UTC", "UCT", "GMT", "WET" -> 0;
            case "CET", "MET", "WEST", "BST", "WAT" -> 1;
            case "CEST", "MEST", "EET", "IST", "SAST", "CAT" -> 2;
            case "EEST", "MSK", "EAT", "IDT" -> 3;
            case "MSD" -> 4;
            case "PKT" -> 5;
            case "WIB" -> 7;
            case "WITA", "HKT", "AWST" -> 8;
            case "WIT", "JST", "KST" -> 9;
            case "ACST" -> 9.5;
            case "AEST" -> 10;
            case "ACDT" -> 10.5;
            case "AEDT" -> 11;
            case "NZST" -> 12;
            case "NZDT" -> 13;

            default -> throw new DateTimeException("unknown time zone abbreviation");
        };
    }
}
