package io.ostraka.query.date;

import static io.ostraka.core.error.ErrorCode.TIME_ZONE_INVALID;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An Olson time zone or a fixed offset. Unlike {@link ZoneOffset}, the offset may exceed 18 hours. */
@NullMarked
public final class DateZone {
    public static final DateZone UTC = ofOffset(0);
    private static final Pattern OFFSET = Pattern.compile("([+-])(\\d\\d)(?::?(\\d\\d))?");
    /** Olson names that the JDK omits. */
    private static final Map<String, String> ALIASES = Map.of(
            "EST", "Etc/GMT+5", "MST", "Etc/GMT+7", "HST", "Etc/GMT+10", "ROC", "Asia/Taipei", "Factory", "Etc/UTC");

    private final @Nullable ZoneRules rules;
    private final int fixedSeconds;

    private DateZone(@Nullable ZoneRules rules, int fixedSeconds) {
        this.rules = rules;
        this.fixedSeconds = fixedSeconds;
    }

    static DateZone ofOffset(int seconds) {
        return new DateZone(null, seconds);
    }

    /** Creates an offset from the groups sign, hours and optional minutes. */
    static DateZone ofOffset(Matcher match) {
        int minutes =
                60 * Integer.parseInt(match.group(2)) + (match.group(3) == null ? 0 : Integer.parseInt(match.group(3)));
        return ofOffset((match.group(1).equals("-") ? -60 : 60) * minutes);
    }

    /** Resolves a {@code timezone} argument. */
    public static DateZone of(String name) {
        if (name.equals("UTC") || name.equals("Z")) {
            return UTC;
        }
        Matcher offset = OFFSET.matcher(name);
        if (offset.matches()) {
            return ofOffset(offset);
        }
        try {
            return new DateZone(ZoneId.of(name, ALIASES).getRules(), 0);
        } catch (DateTimeException e) {
            throw TIME_ZONE_INVALID.because("unrecognized time zone identifier: \"%s\"", name);
        }
    }

    /** True for "UTC" and zero offsets, but not for other zones that coincide with UTC. */
    public boolean isUtc() {
        return rules == null && fixedSeconds == 0;
    }

    int offsetSeconds(long millis) {
        return rules == null
                ? fixedSeconds
                : rules.getOffset(Instant.ofEpochMilli(millis)).getTotalSeconds();
    }

    public LocalDateTime toLocal(long millis) {
        return LocalDateTime.ofEpochSecond(
                Math.floorDiv(millis, 1000) + offsetSeconds(millis),
                Math.floorMod(millis, 1000) * 1_000_000,
                ZoneOffset.UTC);
    }

    /**
     * Converts a local time. A repeated time means its second occurrence; a skipped time moves forward by the gap.
     *
     * @throws ArithmeticException if the result is out of range
     */
    public long toMillis(LocalDateTime local) {
        if (rules == null) {
            return toMillis(local, fixedSeconds);
        }
        List<ZoneOffset> valid = rules.getValidOffsets(local);
        return toMillis(local, (valid.isEmpty() ? rules.getOffset(local) : valid.getLast()).getTotalSeconds());
    }

    /** Converts a local time. A repeated time keeps the offset that applies at {@code origin}. */
    long toMillisFrom(LocalDateTime local, long origin) {
        int offset = offsetSeconds(origin);
        long millis = toMillis(local, offset);
        return offsetSeconds(millis) == offset ? millis : toMillis(local);
    }

    private static long toMillis(LocalDateTime local, int offsetSeconds) {
        return local.toInstant(ZoneOffset.UTC).minusSeconds(offsetSeconds).toEpochMilli();
    }
}
