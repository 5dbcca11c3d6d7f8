package io.ostraka.query.expression;

import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonDecimal128;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Formats and parses numbers for the conversion and string operators. */
@NullMarked
final class NumberText {
    private static final Pattern INTEGER = Pattern.compile("[+-]?\\d++");
    private static final Pattern FINITE = Pattern.compile("[+-]?(\\d++\\.?+\\d*+|\\.\\d++)(?:[eE][+-]?\\d++)?");
    private static final Pattern SPECIAL = Pattern.compile("(?i)[+-]?(?:(nan)|inf|infinity)");
    private static final int COERCED_DIGITS = 6;
    private static final int PLAIN_DIGITS = 16;
    /** Enough to write any decimal without an exponent. Parsing time grows with the square of the length. */
    private static final int MAX_DECIMAL_LENGTH = 16_384;

    private NumberText() {}

    /** The text of {@code $toString}: the fewest digits that identify the number. */
    static String shortest(BsonValue number) {
        if (!number.isDouble()) {
            return number.isDecimal128()
                    ? number.asDecimal128().getValue().toString()
                    : Long.toString(Values.toLong(number));
        }
        double value = number.asDouble().getValue();
        if (!Double.isFinite(value)) {
            return Double.toString(value);
        }
        if (value == 0) {
            return Decimals.isNegative(number) ? "-0" : "0";
        }
        // Java prints at least two digits, even where one identifies the number.
        BigDecimal digits = BigDecimal.valueOf(value);
        BigDecimal oneDigit = digits.round(new MathContext(1));
        return format(oneDigit.doubleValue() == value ? oneDigit : digits, PLAIN_DIGITS);
    }

    /** The text that string operators substitute for a number: doubles have six digits. */
    static String coerced(BsonValue number) {
        if (!number.isDouble() || !Values.isTrue(number)) {
            return shortest(number);
        }
        double value = number.asDouble().getValue();
        if (Double.isNaN(value)) {
            return "nan";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "inf" : "-inf";
        }
        return format(new BigDecimal(value, new MathContext(COERCED_DIGITS, RoundingMode.HALF_EVEN)), COERCED_DIGITS);
    }

    private static String format(BigDecimal number, int plainDigits) {
        BigDecimal digits = number.stripTrailingZeros();
        int exponent = digits.precision() - digits.scale() - 1;
        return exponent >= -4 && exponent < plainDigits
                ? digits.toPlainString()
                : String.format(
                        Locale.ROOT, "%se%+03d", digits.movePointLeft(exponent).toPlainString(), exponent);
    }

    /** @throws NumberFormatException if the text is not an integer in range */
    static long parseLong(String text) {
        require(INTEGER.matcher(text).matches());
        return Long.parseLong(text);
    }

    /** @throws NumberFormatException if the text is not a number in range */
    static double parseDouble(String text) {
        Matcher finite = FINITE.matcher(text);
        if (!finite.matches()) {
            return parseSpecial(text);
        }
        double value = Double.parseDouble(text);
        require(Double.isFinite(value) && (value != 0 || finite.group(1).chars().allMatch(c -> c == '0' || c == '.')));
        return value;
    }

    /**
     * Digits after the 34th are dropped.
     *
     * @throws NumberFormatException if the text is not a number in range
     */
    static BsonDecimal128 parseDecimal(String text) {
        require(text.length() <= MAX_DECIMAL_LENGTH);
        if (!FINITE.matcher(text).matches()) {
            return Arithmetic.toDecimal(parseSpecial(text));
        }
        BigDecimal exact = new BigDecimal(text);
        require(exact.signum() == 0 || Math.abs((long) exact.scale()) <= MAX_DECIMAL_LENGTH);
        BigDecimal digits = exact.round(new MathContext(Arithmetic.DECIMAL.getPrecision(), RoundingMode.DOWN));
        BsonDecimal128 value = Decimals.signed(digits, text.startsWith("-"));
        require(Arithmetic.isFinite(value) && Arithmetic.toBigDecimal(value).compareTo(digits) == 0);
        return value;
    }

    private static double parseSpecial(String text) {
        Matcher special = SPECIAL.matcher(text);
        require(special.matches());
        if (special.group(1) != null) {
            return Double.NaN;
        }
        return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw new NumberFormatException();
        }
    }
}
