package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_BIN_NOT_POSITIVE;
import static io.ostraka.core.error.ErrorCode.DATE_TRUNC_BIN_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.TIME_ZONE_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.WRONG_DATE_ARGUMENT;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.value.Values;
import java.time.DayOfWeek;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Validates and converts the evaluated arguments of date operators. */
@NullMarked
final class DateArguments {
    private DateArguments() {}

    static long millis(BsonValue value) {
        return millis(value, WRONG_DATE_ARGUMENT);
    }

    static long millis(BsonValue value, ErrorCode code) {
        return switch (value.getBsonType()) {
            case DATE_TIME -> value.asDateTime().getValue();
            case TIMESTAMP -> Integer.toUnsignedLong(value.asTimestamp().getTime()) * 1000;
            case OBJECT_ID ->
                Integer.toUnsignedLong(value.asObjectId().getValue().getTimestamp()) * 1000;
            default -> throw code.because("can't convert from BSON type %s to Date", Values.typeName(value));
        };
    }

    /** Returns UTC for an omitted zone, and also for null, for which the caller returns null. */
    static DateZone zone(BsonValue zone) {
        if (Values.isNullish(zone)) {
            return DateZone.UTC;
        }
        if (!zone.isString()) {
            throw TIME_ZONE_NOT_STRING.because("timezone must evaluate to a string, found %s", Values.typeName(zone));
        }
        return DateZone.of(zone.asString().getValue());
    }

    static DateUnit unit(String operator, BsonValue unit) {
        if (!unit.isString()) {
            throw location(5439013, "%s requires 'unit' to be a string, but got %s", operator, Values.typeName(unit));
        }
        return DateUnit.of(unit.asString().getValue());
    }

    /** The first day of the week, which is only examined if the unit is a week. */
    static DayOfWeek weekStart(DateUnit unit, BsonValue value) {
        if (unit != DateUnit.WEEK || Values.isNullish(value)) {
            return DayOfWeek.SUNDAY;
        }
        if (!value.isString()) {
            throw location(5439015, "'startOfWeek' must be a string, but got %s", Values.typeName(value));
        }
        String text = value.asString().getValue();
        for (DayOfWeek day : DayOfWeek.values()) {
            if (day.name().equalsIgnoreCase(text) || day.name().substring(0, 3).equalsIgnoreCase(text)) {
                return day;
            }
        }
        throw location(5439016, "'startOfWeek' cannot be recognized as a day of a week: %s", Values.show(value));
    }

    static long binSize(BsonValue value) {
        if (Values.isNullish(value)) {
            return 1;
        }
        if (!Values.isWhole(value)) {
            throw DATE_TRUNC_BIN_NOT_WHOLE.because(
                    "$dateTrunc requires 'binSize' to be a 64-bit integer, but got %s", Values.show(value));
        }
        if (Values.toLong(value) <= 0) {
            throw DATE_TRUNC_BIN_NOT_POSITIVE.because(
                    "$dateTrunc requires 'binSize' to be greater than 0, but got %s", Values.show(value));
        }
        return Values.toLong(value);
    }

    /** Whether one of the first {@code count} arguments is null. Omitted arguments are not. */
    static boolean anyNull(BsonValue[] arguments, int count) {
        for (int i = 0; i < count; i++) {
            if (arguments[i].isNull()) {
                return true;
            }
        }
        return false;
    }
}
