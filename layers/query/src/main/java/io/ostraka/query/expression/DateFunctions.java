package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.CONVERSION_FAILURE;
import static io.ostraka.core.error.ErrorCode.DATE_ADD_AMOUNT_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.DATE_ADD_NEEDS_DATE;
import static io.ostraka.core.error.ErrorCode.DATE_DIFF_NEEDS_DATES;
import static io.ostraka.core.error.ErrorCode.DATE_FROM_PARTS_NEEDS_YEAR;
import static io.ostraka.core.error.ErrorCode.DATE_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.DATE_PARTS_MIXED;
import static io.ostraka.core.error.ErrorCode.DATE_PART_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_NEEDS_A_DATE;
import static io.ostraka.core.error.ErrorCode.INCREMENT_OF_TIMESTAMP;
import static io.ostraka.core.error.ErrorCode.ISO_DATE_PARTS_MIXED;
import static io.ostraka.core.error.ErrorCode.ISO_NOT_BOOLEAN;
import static io.ostraka.core.error.ErrorCode.ISO_WEEK_YEAR_OUT_OF_RANGE;
import static io.ostraka.core.error.ErrorCode.SECOND_OF_TIMESTAMP;
import static io.ostraka.core.error.ErrorCode.YEAR_OUT_OF_RANGE;
import static io.ostraka.core.error.ErrorCode.location;
import static io.ostraka.query.expression.DateArguments.anyNull;
import static io.ostraka.query.expression.DateArguments.millis;
import static io.ostraka.query.expression.DateArguments.unit;
import static io.ostraka.query.expression.DateArguments.weekStart;
import static io.ostraka.query.expression.DateArguments.zone;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.date.DateFields;
import io.ostraka.query.date.DateFormat;
import io.ostraka.query.date.DateFormatParser;
import io.ostraka.query.date.DateParser;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.value.Values;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Functions of dates, in UTC or a given time zone. */
final class DateFunctions {
    /** What a part of a date is asked with. */
    static final List<String> PART_ARGUMENTS = List.of("date", "timezone");

    static final List<Function> ALL = List.of(
            part("$dayOfMonth", date -> date.getDayOfMonth()),
            part("$dayOfWeek", date -> date.getDayOfWeek().getValue() % 7 + 1),
            part("$dayOfYear", date -> date.getDayOfYear()),
            part("$hour", date -> date.getHour()),
            part("$isoDayOfWeek", date -> date.getDayOfWeek().getValue()),
            part("$isoWeek", date -> date.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR)),
            part("$isoWeekYear", date -> date.get(IsoFields.WEEK_BASED_YEAR), BsonInt64::new),
            part("$millisecond", date -> date.get(ChronoField.MILLI_OF_SECOND)),
            part("$minute", date -> date.getMinute()),
            part("$month", date -> date.getMonthValue()),
            part("$second", date -> date.getSecond()),
            part("$week", date -> DateFormat.week(date)),
            part("$year", date -> date.getYear()),
            Function.named(
                    "$dateAdd",
                    3,
                    List.of("startDate", "unit", "amount", "timezone"),
                    (arguments, _) -> add("$dateAdd", arguments, 1)),
            Function.named(
                    "$dateSubtract",
                    3,
                    List.of("startDate", "unit", "amount", "timezone"),
                    (arguments, _) -> add("$dateSubtract", arguments, -1)),
            Function.named(
                    "$dateDiff",
                    3,
                    List.of("startDate", "endDate", "unit", "timezone", "startOfWeek"),
                    (arguments, _) -> difference(arguments)),
            Function.named(
                    "$dateFromParts",
                    0,
                    List.of(
                            "year",
                            "month",
                            "day",
                            "hour",
                            "minute",
                            "second",
                            "millisecond",
                            "timezone",
                            "isoWeekYear",
                            "isoWeek",
                            "isoDayOfWeek"),
                    (arguments, _) -> fromParts(arguments)),
            Function.named(
                    "$dateFromString",
                    1,
                    List.of("dateString", "format", "timezone", "onError", "onNull"),
                    (arguments, _) -> fromString(arguments)),
            Function.named(
                    "$dateToParts", 1, List.of("date", "timezone", "iso8601"), (arguments, _) -> toParts(arguments)),
            Function.named(
                    "$dateToString",
                    1,
                    List.of("date", "format", "timezone", "onNull"),
                    (arguments, _) -> toText(arguments)),
            Function.named(
                    "$dateTrunc",
                    2,
                    List.of("date", "unit", "binSize", "timezone", "startOfWeek"),
                    (arguments, _) -> truncate(arguments)),
            Function.unary(
                    "$tsIncrement",
                    value -> Values.isNullish(value)
                            ? BsonNull.VALUE
                            : new BsonInt64(timestamp("$tsIncrement", INCREMENT_OF_TIMESTAMP, value)
                                            .getInc()
                                    & 0xFFFFFFFFL)),
            Function.unary(
                    "$tsSecond",
                    value -> Values.isNullish(value)
                            ? BsonNull.VALUE
                            : new BsonInt64(timestamp("$tsSecond", SECOND_OF_TIMESTAMP, value)
                                            .getTime()
                                    & 0xFFFFFFFFL)));

    private DateFunctions() {}

    private static org.bson.BsonTimestamp timestamp(String name, ErrorCode code, BsonValue value) {
        if (!value.isTimestamp()) {
            throw code.because("%s needs a timestamp, found %s", name, Values.typeName(value));
        }
        return value.asTimestamp();
    }

    private static Function part(String name, ToLongFunction<LocalDateTime> part) {
        return part(name, part, Values::integer);
    }

    private static Function part(
            String name, ToLongFunction<LocalDateTime> part, LongFunction<? extends BsonValue> type) {
        return Function.named(name, 1, PART_ARGUMENTS, (arguments, _) -> {
            if (Values.isNullish(arguments[0]) || arguments[1].isNull()) {
                return BsonNull.VALUE;
            }
            if (!Values.isMissing(arguments[1]) && !arguments[1].isString()) {
                throw location(
                        40533,
                        "%s requires a string for the timezone argument, but was given %s",
                        name,
                        Values.typeName(arguments[1]));
            }
            return type.apply(part.applyAsLong(zone(arguments[1]).toLocal(millis(arguments[0]))));
        });
    }

    private static BsonValue add(String name, BsonValue[] arguments, int sign) {
        if (anyNull(arguments, 4)) {
            return BsonNull.VALUE;
        }
        DateZone zone = zone(arguments[3]);
        DateUnit unit = unit(name, arguments[1]);
        long start = millis(arguments[0], DATE_ADD_NEEDS_DATE);
        if (!Values.isWhole(arguments[2])) {
            throw DATE_ADD_AMOUNT_NOT_WHOLE.because("%s expects integer amount of time units", name);
        }
        long amount = Values.toLong(arguments[2]);
        if (sign < 0 && amount == Long.MIN_VALUE) {
            throw location(6045000, "invalid %s 'amount' parameter value: %d", name, amount);
        }
        return new BsonDateTime(unit.add(start, sign * amount, zone));
    }

    private static BsonValue difference(BsonValue[] arguments) {
        if (anyNull(arguments, 4)) {
            return BsonNull.VALUE;
        }
        DateZone zone = zone(arguments[3]);
        DateUnit unit = unit("$dateDiff", arguments[2]);
        if (unit == DateUnit.WEEK && arguments[4].isNull()) {
            return BsonNull.VALUE;
        }
        DayOfWeek week = weekStart(unit, arguments[4]);
        return new BsonInt64(unit.between(
                millis(arguments[0], DATE_DIFF_NEEDS_DATES), millis(arguments[1], DATE_DIFF_NEEDS_DATES), zone, week));
    }

    private static BsonValue truncate(BsonValue[] arguments) {
        if (anyNull(arguments, 4)) {
            return BsonNull.VALUE;
        }
        DateZone zone = zone(arguments[3]);
        DateUnit unit = unit("$dateTrunc", arguments[1]);
        if (unit == DateUnit.WEEK && arguments[4].isNull()) {
            return BsonNull.VALUE;
        }
        long binSize = DateArguments.binSize(arguments[2]);
        DayOfWeek week = weekStart(unit, arguments[4]);
        return new BsonDateTime(unit.truncate(millis(arguments[0], DATE_TRUNC_NEEDS_A_DATE), binSize, zone, week));
    }

    /** By the calendar's months, or by weeks where {@code isoWeekYear} is given. Parts may be too large or too small. */
    private static BsonValue fromParts(BsonValue[] arguments) {
        checkMix(arguments);
        boolean weeks = !Values.isMissing(arguments[8]);
        long[] parts = new long[7];
        // As in MongoDB, the first null or invalid part decides: the time of day, then the zone, then the date.
        for (int i : new int[] {3, 4, 5, 6, 7, 0, 1, 2}) {
            BsonValue given = arguments[weeks && i < 3 ? i + 8 : i];
            if (given.isNull()) {
                return BsonNull.VALUE;
            }
            if (i == parts.length) {
                var _ = zone(given);
            } else {
                parts[i] = Values.isMissing(given) ? i < 3 ? 1 : 0 : wholePart(given);
            }
        }
        if (parts[0] < 1 || parts[0] > 9_999) {
            throw (weeks ? ISO_WEEK_YEAR_OUT_OF_RANGE : YEAR_OUT_OF_RANGE)
                    .because(
                            "'%s' must evaluate to an integer in the range 1 to 9999, found %d",
                            weeks ? "isoWeekYear" : "year", parts[0]);
        }
        try {
            LocalDate day = weeks
                    ? DateFields.isoWeekDate((int) parts[0], parts[1], parts[2])
                    : LocalDate.of((int) parts[0], 1, 1)
                            .plusMonths(parts[1] - 1)
                            .plusDays(parts[2] - 1);
            LocalDateTime local = day.atStartOfDay()
                    .plusHours(parts[3])
                    .plusMinutes(parts[4])
                    .plusSeconds(parts[5])
                    .plus(parts[6], ChronoUnit.MILLIS);
            return new BsonDateTime(zone(arguments[7]).toMillis(local));
        } catch (DateTimeException | ArithmeticException e) {
            boolean largePart = IntStream.range(1, 5).anyMatch(i -> parts[i] != (short) parts[i]);
            throw location(largePart ? 31034 : 159, "$dateFromParts gives a date out of range");
        }
    }

    private static void checkMix(BsonValue[] arguments) {
        boolean calendar = IntStream.range(0, 3).anyMatch(i -> !Values.isMissing(arguments[i]));
        boolean weeks = IntStream.range(8, 11).anyMatch(i -> !Values.isMissing(arguments[i]));
        if (Values.isMissing(arguments[0]) && Values.isMissing(arguments[8])) {
            throw DATE_FROM_PARTS_NEEDS_YEAR.because("$dateFromParts requires 'year' or 'isoWeekYear'");
        }
        if (calendar && weeks) {
            throw (Values.isMissing(arguments[0]) ? ISO_DATE_PARTS_MIXED : DATE_PARTS_MIXED)
                    .because("$dateFromParts does not allow mixing calendar and ISO week date parts");
        }
    }

    private static long wholePart(BsonValue value) {
        if (!Values.isNumber(value) || !Values.isWhole(value)) {
            throw DATE_PART_NOT_WHOLE.because("$dateFromParts needs integers, found %s", Values.show(value));
        }
        return Values.toLong(value);
    }

    private static BsonValue fromString(BsonValue[] arguments) {
        BsonValue input = arguments[0];
        BsonValue format = arguments[1];
        if (!Values.isNullish(format) && !format.isString()) {
            throw location(
                    40684, "$dateFromString requires that 'format' be a string, found: %s", Values.typeName(format));
        }
        DateZone zone = zone(arguments[2]);
        if (input.isNull()) {
            return Function.isOmitted(arguments[4]) ? BsonNull.VALUE : arguments[4];
        }
        if (input.isString()) {
            if (anyNull(arguments, 3)) {
                return BsonNull.VALUE;
            }
            String text = input.asString().getValue();
            OptionalLong millis = format.isString()
                    ? DateFormatParser.parse(format.asString().getValue(), text, zone)
                    : DateParser.parse(text, zone);
            if (millis.isPresent()) {
                return new BsonDateTime(millis.getAsLong());
            }
        }
        if (Function.isOmitted(arguments[3])) {
            throw CONVERSION_FAILURE.because("Error parsing date string %s", Values.show(input));
        }
        return arguments[3];
    }

    private static BsonValue toParts(BsonValue[] arguments) {
        if (anyNull(arguments, 2)) {
            return BsonNull.VALUE;
        }
        if (!Values.isMissing(arguments[2]) && !arguments[2].isBoolean()) {
            if (arguments[2].isNull()) {
                return BsonNull.VALUE;
            }
            throw ISO_NOT_BOOLEAN.because("iso8601 must evaluate to a bool, found %s", Values.typeName(arguments[2]));
        }
        LocalDateTime date = zone(arguments[1]).toLocal(millis(arguments[0]));
        BsonDocument parts = Values.isTrue(arguments[2])
                ? new BsonDocument("isoWeekYear", new BsonInt32(date.get(IsoFields.WEEK_BASED_YEAR)))
                        .append("isoWeek", new BsonInt32(date.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR)))
                        .append(
                                "isoDayOfWeek",
                                new BsonInt32(date.getDayOfWeek().getValue()))
                : new BsonDocument("year", new BsonInt32(date.getYear()))
                        .append("month", new BsonInt32(date.getMonthValue()))
                        .append("day", new BsonInt32(date.getDayOfMonth()));
        return parts.append("hour", new BsonInt32(date.getHour()))
                .append("minute", new BsonInt32(date.getMinute()))
                .append("second", new BsonInt32(date.getSecond()))
                .append("millisecond", new BsonInt32(date.get(ChronoField.MILLI_OF_SECOND)));
    }

    private static BsonValue toText(BsonValue[] arguments) {
        BsonValue pattern = arguments[1];
        if (!Values.isNullish(pattern) && !pattern.isString()) {
            throw DATE_NEEDS_STRING.because(
                    "$dateToString requires that 'format' be a string, found: %s", Values.typeName(pattern));
        }
        DateZone zone = zone(arguments[2]);
        DateFormat standard = zone.isUtc() ? DateFormat.ISO : DateFormat.LOCAL;
        DateFormat format =
                pattern.isString() ? DateFormat.of(pattern.asString().getValue()) : standard;
        if (arguments[0].isNull() && !Function.isOmitted(arguments[3])) {
            return arguments[3];
        }
        return anyNull(arguments, 3) ? BsonNull.VALUE : new BsonString(format.format(millis(arguments[0]), zone));
    }
}
