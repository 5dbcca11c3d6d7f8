package io.ostraka.query.date;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.location;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalAdjusters;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The units of date operators and windows. Units from a day upwards follow the local calendar. */
@NullMarked
public enum DateUnit {
    MILLISECOND(ChronoUnit.MILLIS),
    SECOND(ChronoUnit.SECONDS),
    MINUTE(ChronoUnit.MINUTES),
    HOUR(ChronoUnit.HOURS),
    DAY(ChronoUnit.DAYS),
    WEEK(ChronoUnit.WEEKS),
    MONTH(ChronoUnit.MONTHS),
    QUARTER(ChronoUnit.MONTHS),
    YEAR(ChronoUnit.YEARS);

    private static final Map<String, DateUnit> BY_NAME = Arrays.stream(values())
            .collect(Collectors.toUnmodifiableMap(unit -> unit.name().toLowerCase(Locale.ROOT), unit -> unit));
    private static final long MAX_CALENDAR_BIN = 100_000_000_000L;
    private static final LocalDate BIN_ORIGIN = LocalDate.of(2000, 1, 1);

    private static final long UTC_BIN_ORIGIN = DateZone.UTC.toMillis(BIN_ORIGIN.atStartOfDay());

    private final ChronoUnit base;
    private final long baseMillis;

    DateUnit(ChronoUnit base) {
        this.base = base;
        baseMillis = base.getDuration().toMillis();
    }

    public static DateUnit of(String name) {
        DateUnit unit = BY_NAME.get(name);
        if (unit == null) {
            throw FAILED_TO_PARSE.because("unknown time unit value: %s", name);
        }
        return unit;
    }

    /** The length of the unit; an average for months, quarters and years. */
    public long millis() {
        return inBaseUnits(baseMillis);
    }

    private long inBaseUnits(long amount) {
        return this == QUARTER ? Math.multiplyExact(amount, 3) : amount;
    }

    public long add(long date, long amount, DateZone zone) {
        if (Math.abs((double) amount * millis()) > 0x1p64) {
            throw location(5976500, "invalid dateAdd 'amount' parameter value: %d", amount);
        }
        try {
            return base.isTimeBased()
                    ? Math.addExact(date, Math.multiplyExact(amount, millis()))
                    : zone.toMillisFrom(zone.toLocal(date).plus(inBaseUnits(amount), base), date);
        } catch (ArithmeticException | DateTimeException e) {
            throw location(5166406, "dateAdd overflowed");
        }
    }

    /** Counts the unit boundaries that lie between two dates. */
    public long between(long from, long to, DateZone zone, DayOfWeek weekStart) {
        if (base.isDateBased()) {
            return base.between(firstDay(from, zone, weekStart), firstDay(to, zone, weekStart)) / inBaseUnits(1);
        }
        try {
            long phase = this == HOUR ? zone.offsetSeconds(from) / 60 % 60 * MINUTE.millis() : 0;
            return Math.subtractExact(
                    Math.floorDiv(Math.addExact(to, phase), millis()),
                    Math.floorDiv(Math.addExact(from, phase), millis()));
        } catch (ArithmeticException e) {
            throw location(5166308, "dateDiff overflowed");
        }
    }

    /** Returns the start of the date's bin. Bins are counted from the start of the year 2000 in the zone. */
    public long truncate(long date, long binSize, DateZone zone, DayOfWeek weekStart) {
        try {
            if (base.isTimeBased()) {
                long distance = Math.subtractExact(
                        date, zone.isUtc() ? UTC_BIN_ORIGIN : zone.toMillis(BIN_ORIGIN.atStartOfDay()));
                return Math.subtractExact(date, Math.floorMod(distance, Math.multiplyExact(binSize, millis())));
            }
            if (binSize > MAX_CALENDAR_BIN) {
                throw location(5439006, "dateTrunc unsupported binSize value: %d", binSize);
            }
            LocalDate origin = this == WEEK ? BIN_ORIGIN.with(TemporalAdjusters.nextOrSame(weekStart)) : BIN_ORIGIN;
            LocalDate day = firstDay(date, zone, weekStart);
            return zone.toMillisFrom(
                    day.minus(Math.floorMod(base.between(origin, day), inBaseUnits(binSize)), base)
                            .atStartOfDay(),
                    date);
        } catch (ArithmeticException | DateTimeException e) {
            throw location(5439002, "dateTrunc overflowed");
        }
    }

    private LocalDate firstDay(long date, DateZone zone, DayOfWeek weekStart) {
        LocalDate day = zone.toLocal(date).toLocalDate();
        return switch (this) {
            case WEEK -> day.with(TemporalAdjusters.previousOrSame(weekStart));
            case MONTH -> day.withDayOfMonth(1);
            case QUARTER -> day.with(IsoFields.DAY_OF_QUARTER, 1);
            case YEAR -> day.withDayOfYear(1);
            default -> day;
        };
    }
}
