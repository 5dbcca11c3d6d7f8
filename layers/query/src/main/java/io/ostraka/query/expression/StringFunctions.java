package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.BYTE_INDEX_OF_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.CODE_POINTS_NEED_STRING;
import static io.ostraka.core.error.ErrorCode.CONCAT_NEEDS_STRINGS;
import static io.ostraka.core.error.ErrorCode.INDEX_IN_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.INDEX_OF_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.INDEX_OF_TEXT_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.INDEX_POSITION_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.INDEX_POSITION_NOT_WHOLE;
import static io.ostraka.core.error.ErrorCode.NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.REPLACEMENT_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.REPLACE_FIND_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.REPLACE_NEEDS_STRINGS;
import static io.ostraka.core.error.ErrorCode.SPLIT_BY_NOTHING;
import static io.ostraka.core.error.ErrorCode.SPLIT_NEEDS_STRINGS;
import static io.ostraka.core.error.ErrorCode.SPLIT_SEPARATOR_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.STRING_LENGTH_NEEDS_STRING;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_COUNT_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_COUNT_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_ENDS_IN_CHARACTER;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_INVALID;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_LENGTH_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_STARTS_IN_CHARACTER;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_START_BELOW_ZERO;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_START_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.SUBSTRING_START_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.TRIM_CHARS_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.TRIM_NEEDS_STRINGS;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.date.DateFormat;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Substrings;
import io.ostraka.query.value.Values;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Functions of strings. Positions count code points or UTF-8 bytes, as the name says. */
final class StringFunctions {
    private static final int MANY = Integer.MAX_VALUE;
    private static final int MAX_LENGTH = (16 << 20) - 1;
    private static final Set<Integer> WHITESPACE =
            "\0\t\n\u000B\f\r \u00A0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200A"
                    .codePoints()
                    .boxed()
                    .collect(Collectors.toSet());

    static final List<Function> ALL = List.of(
            Function.of("$concat", 0, MANY, (arguments, _) -> concat(arguments)),
            Function.of("$indexOfBytes", 2, 4, (arguments, _) -> indexOf(arguments, true)),
            Function.of("$indexOfCP", 2, 4, (arguments, _) -> indexOf(arguments, false)),
            trim("$ltrim", true, false),
            trim("$rtrim", false, true),
            trim("$trim", true, true),
            replace("$replaceAll", true),
            replace("$replaceOne", false),
            Function.of("$split", 2, 2, (both, context) -> split(both[0], both[1], context)),
            Function.binary("$strcasecmp", StringFunctions::compareIgnoringCase),
            length("$strLenBytes", text -> text.getBytes(StandardCharsets.UTF_8).length),
            length("$strLenCP", text -> text.codePointCount(0, text.length())),
            Function.of("$substr", 3, 3, (arguments, _) -> substringOfBytes(arguments)),
            Function.of("$substrBytes", 3, 3, (arguments, _) -> substringOfBytes(arguments)),
            Function.of("$substrCP", 3, 3, (arguments, _) -> substring(arguments)),
            Function.unary("$toLower", value -> new BsonString(cased(text(value), 'A', 32))),
            Function.unary("$toUpper", value -> new BsonString(cased(text(value), 'a', -32))));

    private static final DateTimeFormatter TIMESTAMP_SECONDS =
            DateTimeFormatter.ofPattern("MMM ppd HH:mm:ss", Locale.ENGLISH).withZone(ZoneOffset.UTC);

    private StringFunctions() {}

    /** Only letters of ASCII have a case here: the 26 from {@code first} become others. */
    private static String cased(String text, char first, int by) {
        char[] letters = text.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            if (letters[i] >= first && letters[i] < first + 26) {
                letters[i] = (char) (letters[i] + by);
            }
        }
        return new String(letters);
    }

    /** Null is empty; numbers, dates and timestamps become text. */
    static String text(BsonValue value) {
        return switch (value.getBsonType()) {
            case NULL, UNDEFINED -> "";
            case STRING -> value.asString().getValue();
            case SYMBOL -> value.asSymbol().getSymbol();
            case INT32, INT64, DOUBLE, DECIMAL128 -> NumberText.coerced(value);
            case DATE_TIME -> DateFormat.ISO.format(value.asDateTime().getValue(), DateZone.UTC);
            case TIMESTAMP ->
                TIMESTAMP_SECONDS.format(Instant.ofEpochSecond(
                                Integer.toUnsignedLong(value.asTimestamp().getTime()))) + ":"
                        + Integer.toUnsignedString(value.asTimestamp().getInc());
            case JAVASCRIPT -> value.asJavaScript().getCode();
            default -> throw NEEDS_STRING.because("can't convert from BSON type %s to String", Values.typeName(value));
        };
    }

    private static BsonValue concat(BsonValue[] arguments) {
        String[] parts = new String[arguments.length];
        long length = 0;
        for (int i = 0; i < parts.length; i++) {
            BsonValue value = arguments[i];
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            if (!value.isString()) {
                throw CONCAT_NEEDS_STRINGS.because("$concat only supports strings, not %s", Values.typeName(value));
            }
            parts[i] = value.asString().getValue();
            length += parts[i].length();
            checkLength("$concat", length);
        }
        // This copies each character once, which matters to a $reduce that appends to a long string.
        return new BsonString(String.join("", parts));
    }

    private static BsonValue indexOf(BsonValue[] arguments, boolean inBytes) {
        if (Values.isNullish(arguments[0])) {
            return BsonNull.VALUE;
        }
        String name = inBytes ? "$indexOfBytes" : "$indexOfCP";
        if (!arguments[0].isString()) {
            throw (inBytes ? INDEX_OF_NEEDS_STRING : INDEX_IN_NEEDS_STRING)
                    .because(
                            "%s requires a string as the first argument, found: %s",
                            name, Values.typeName(arguments[0]));
        }
        if (!arguments[1].isString()) {
            throw (inBytes ? BYTE_INDEX_OF_NEEDS_STRING : INDEX_OF_TEXT_NEEDS_STRING)
                    .because(
                            "%s requires a string as the second argument, found: %s",
                            name, Values.typeName(arguments[1]));
        }
        String text = arguments[0].asString().getValue();
        String wanted = arguments[1].asString().getValue();
        // Latin-1 lets every byte be a character, so that positions in bytes are positions in the string.
        String in = inBytes ? latin(text) : text;
        String what = inBytes ? latin(wanted) : wanted;
        int length = in.codePointCount(0, in.length());
        long from = arguments.length > 2 ? position(name, arguments[2]) : 0;
        long to = arguments.length > 3 ? Math.min(length, position(name, arguments[3])) : length;
        if (from > to) {
            return new BsonInt32(-1);
        }
        int start = in.offsetByCodePoints(0, (int) from);
        int end = in.offsetByCodePoints(0, (int) to);
        // $indexOfBytes needs the whole match before the end, and $indexOfCP only its start.
        int found = Substrings.indexOf(inBytes ? in.substring(0, end) : in, what, start);
        if (!inBytes && found >= end && length > 0) {
            return new BsonInt32(-1);
        }
        return new BsonInt32(found < 0 ? -1 : in.codePointCount(0, found));
    }

    private static String latin(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** A bound of a search, from 0. */
    static long position(String name, BsonValue value) {
        if (!Values.isWholeInt(value)) {
            throw INDEX_POSITION_NOT_WHOLE.because("%s requires an integer index, found: %s", name, Values.show(value));
        }
        if (Values.toLong(value) < 0) {
            throw INDEX_POSITION_NEGATIVE.because(
                    "%s requires a nonnegative index, found: %s", name, Values.show(value));
        }
        return Values.toLong(value);
    }

    private static Function trim(String name, boolean left, boolean right) {
        return Function.named(name, 1, List.of("input", "chars"), (arguments, _) -> {
            BsonValue input = arguments[0];
            boolean given = !Values.isMissing(arguments[1]);
            if (Values.isNullish(input) || given && arguments[1].isNull()) {
                return BsonNull.VALUE;
            }
            if (!input.isString()) {
                throw TRIM_NEEDS_STRINGS.because(
                        "%s requires its input to be a string, got %s", name, Values.typeName(input));
            }
            if (given && !arguments[1].isString()) {
                throw TRIM_CHARS_NOT_STRING.because(
                        "%s requires 'chars' to be a string, got %s", name, Values.typeName(arguments[1]));
            }
            Set<Integer> out = given
                    ? arguments[1].asString().getValue().codePoints().boxed().collect(Collectors.toSet())
                    : WHITESPACE;
            String text = input.asString().getValue();
            int from = 0;
            int to = text.length();
            while (left && from < to && out.contains(text.codePointAt(from))) {
                from = text.offsetByCodePoints(from, 1);
            }
            while (right && to > from && out.contains(text.codePointBefore(to))) {
                to = text.offsetByCodePoints(to, -1);
            }
            return new BsonString(text.substring(from, to));
        });
    }

    private static Function replace(String name, boolean all) {
        return Function.named(name, 3, List.of("input", "find", "replacement"), (arguments, context) -> {
            ErrorCode[] codes = {REPLACE_NEEDS_STRINGS, REPLACE_FIND_NOT_STRING, REPLACEMENT_NOT_STRING};
            for (int i = 0; i < arguments.length; i++) {
                if (!Values.isNullish(arguments[i]) && !arguments[i].isString()) {
                    throw codes[i].because(
                            "%s requires that its arguments be strings, found: %s", name, Values.show(arguments[i]));
                }
            }
            if (Arrays.stream(arguments).anyMatch(Values::isNullish)) {
                return BsonNull.VALUE;
            }
            String text = arguments[0].asString().getValue();
            String find = arguments[1].asString().getValue();
            String replacement = arguments[2].asString().getValue();
            long count = 0;
            for (int at = Substrings.indexOf(text, find, 0); at >= 0; at = all ? nextMatch(text, find, at) : -1) {
                count++;
            }
            long length = text.length() + count * (replacement.length() - find.length());
            checkLength(name, length);
            try (OperatorMemory memory = new OperatorMemory(name, context)) {
                memory.hold(2 * length);
                StringBuilder result = new StringBuilder((int) length);
                int copied = 0;
                for (int at = Substrings.indexOf(text, find, 0); at >= 0; at = all ? nextMatch(text, find, at) : -1) {
                    result.append(text, copied, at).append(replacement);
                    copied = at + find.length();
                }
                return new BsonString(result.append(text, copied, text.length()).toString());
            }
        });
    }

    /** The empty string matches between code points. */
    private static int nextMatch(String text, String find, int previous) {
        if (find.isEmpty()) {
            return previous < text.length() ? text.offsetByCodePoints(previous, 1) : -1;
        }
        return Substrings.indexOf(text, find, previous + find.length());
    }

    private static void checkLength(String name, long length) {
        if (length > MAX_LENGTH) {
            throw location(16493, "%s would create a string longer than %d characters", name, MAX_LENGTH);
        }
    }

    private static BsonValue split(BsonValue text, BsonValue by, RunContext context) {
        if (Values.isNullish(text) || Values.isNullish(by)) {
            return BsonNull.VALUE;
        }
        if (!text.isString() || !by.isString()) {
            throw (text.isString() ? SPLIT_SEPARATOR_NOT_STRING : SPLIT_NEEDS_STRINGS)
                    .because("$split requires strings, found: %s and %s", Values.show(text), Values.show(by));
        }
        if (by.asString().getValue().isEmpty()) {
            throw SPLIT_BY_NOTHING.because("$split requires a non-empty separator");
        }
        String whole = text.asString().getValue();
        String separator = by.asString().getValue();
        try (BoundedArray parts = new BoundedArray("$split", context)) {
            int start = 0;
            for (int at = Substrings.indexOf(whole, separator, 0);
                    at >= 0;
                    at = Substrings.indexOf(whole, separator, start)) {
                parts.add(new BsonString(whole.substring(start, at)));
                start = at + separator.length();
            }
            parts.add(new BsonString(whole.substring(start)));
            return parts.values();
        }
    }

    private static BsonValue compareIgnoringCase(BsonValue one, BsonValue other) {
        int order = ValueOrder.compareText(cased(text(one), 'a', -32), cased(text(other), 'a', -32));
        return new BsonInt32(Integer.signum(order));
    }

    private static Function length(String name, java.util.function.ToIntFunction<String> length) {
        return Function.unary(name, value -> {
            if (!value.isString()) {
                throw (name.equals("$strLenCP") ? CODE_POINTS_NEED_STRING : STRING_LENGTH_NEEDS_STRING)
                        .because("%s requires a string argument, found: %s", name, Values.typeName(value));
            }
            return new BsonInt32(length.applyAsInt(value.asString().getValue()));
        });
    }

    private static BsonValue substringOfBytes(BsonValue[] arguments) {
        byte[] utf8 = text(arguments[0]).getBytes(StandardCharsets.UTF_8);
        long from = bound("$substrBytes", SUBSTRING_START_NOT_NUMBER, arguments[1]);
        long count = bound("$substrBytes", SUBSTRING_LENGTH_NOT_NUMBER, arguments[2]);
        if (from < 0) {
            throw SUBSTRING_START_BELOW_ZERO.because(
                    "$substrBytes: starting index must be non-negative (got: %d)", from);
        }
        if (from >= utf8.length) {
            return new BsonString("");
        }
        int to = (int) (count < 0 ? utf8.length : from + Math.min(utf8.length - from, count));
        if (isContinuation(utf8, (int) from)) {
            throw SUBSTRING_STARTS_IN_CHARACTER.because("$substrBytes: the start is inside a UTF-8 character");
        }
        if (isContinuation(utf8, to)) {
            throw SUBSTRING_ENDS_IN_CHARACTER.because("$substrBytes: the end is inside a UTF-8 character");
        }
        return new BsonString(new String(utf8, (int) from, to - (int) from, StandardCharsets.UTF_8));
    }

    private static boolean isContinuation(byte[] utf8, int at) {
        return at < utf8.length && (utf8[at] & 0xC0) == 0x80;
    }

    private static BsonValue substring(BsonValue[] arguments) {
        String text = text(arguments[0]);
        long from = codePointBound(SUBSTRING_INVALID, 34451, arguments[1]);
        long count = codePointBound(SUBSTRING_COUNT_NOT_NUMBER, 34453, arguments[2]);
        if (count < 0) {
            throw SUBSTRING_COUNT_NEGATIVE.because("$substrCP: the length must be nonnegative (got: %d)", count);
        }
        if (from < 0) {
            throw SUBSTRING_START_NEGATIVE.because("$substrCP: the start must be nonnegative (got: %d)", from);
        }
        int points = text.codePointCount(0, text.length());
        return new BsonString(text.substring(
                text.offsetByCodePoints(0, (int) Math.min(points, from)),
                text.offsetByCodePoints(0, (int) Math.min(points, from + count))));
    }

    private static long bound(String name, ErrorCode code, BsonValue value) {
        if (!Values.isNumber(value)) {
            throw code.because("%s: start and length must be numbers (got BSON type %s)", name, Values.typeName(value));
        }
        return Conversions.coerceToLong(value);
    }

    private static long codePointBound(ErrorCode notNumber, int notInteger, BsonValue value) {
        if (Values.isNumber(value) && !Values.isWholeInt(value)) {
            throw location(
                    notInteger, "$substrCP: %s cannot be represented as a 32-bit integral value", Values.show(value));
        }
        return bound("$substrCP", notNumber, value);
    }
}
