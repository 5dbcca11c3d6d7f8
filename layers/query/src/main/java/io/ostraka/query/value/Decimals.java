package io.ostraka.query.value;

import java.math.BigDecimal;
import java.math.BigInteger;
import org.bson.BsonDecimal128;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.jspecify.annotations.NullMarked;

/**
 * Decimal128 arithmetic by IEEE 754: 34 digits, ties to even, with signed zeros, infinities and NaN. Operands may be
 * numbers of any type.
 */
@NullMarked
public final class Decimals {
    public static final BsonDecimal128 NAN = new BsonDecimal128(Decimal128.NaN);
    private static final BsonDecimal128 INFINITY = new BsonDecimal128(Decimal128.POSITIVE_INFINITY);
    private static final int MAX_SCALE = 6176;

    private Decimals() {}

    /** Converts a number. A double is rounded or padded to 15 digits. */
    public static BsonDecimal128 of(BsonValue number) {
        return switch (number.getBsonType()) {
            case DECIMAL128 -> number.asDecimal128();
            case DOUBLE -> Arithmetic.toDecimal(number.asDouble().getValue());
            default -> new BsonDecimal128(new Decimal128(number.asNumber().longValue()));
        };
    }

    /** Converts a double with all the digits that a decimal can hold. */
    public static BsonDecimal128 precise(double number) {
        return Double.isFinite(number) && number != 0
                ? Arithmetic.toDecimal(new BigDecimal(number))
                : Arithmetic.toDecimal(number);
    }

    public static BsonDecimal128 add(BsonValue one, BsonValue other) {
        if (!areFinite(one, other)) {
            return Arithmetic.toDecimal(signOrSpecial(one) + signOrSpecial(other));
        }
        BigDecimal sum = Arithmetic.toBigDecimal(one).add(Arithmetic.toBigDecimal(other), Arithmetic.DECIMAL);
        return signed(sum, sum.signum() == 0 ? isNegative(one) && isNegative(other) : sum.signum() < 0);
    }

    public static BsonDecimal128 subtract(BsonValue one, BsonValue other) {
        return add(one, withSign(of(other), !isNegative(other)));
    }

    public static BsonDecimal128 multiply(BsonValue one, BsonValue other) {
        if (!areFinite(one, other)) {
            return Arithmetic.toDecimal(signOrSpecial(one) * signOrSpecial(other));
        }
        return signed(
                Arithmetic.toBigDecimal(one).multiply(Arithmetic.toBigDecimal(other)),
                isNegative(one) != isNegative(other));
    }

    public static BsonDecimal128 divide(BsonValue one, BsonValue other) {
        boolean negative = isNegative(one) != isNegative(other);
        if (!areFinite(one, other) || !Values.isTrue(other)) {
            double quotient = signOrSpecial(one) / signOrSpecial(other);
            if (Double.isNaN(quotient)) {
                return NAN;
            }
            return quotient == 0 ? signed(BigDecimal.valueOf(0, MAX_SCALE), negative) : withSign(INFINITY, negative);
        }
        return signed(
                Arithmetic.toBigDecimal(one).divide(Arithmetic.toBigDecimal(other), Arithmetic.DECIMAL), negative);
    }

    /** The remainder has the sign of the dividend. The divisor must not be zero. */
    public static BsonDecimal128 remainder(BsonValue one, BsonValue other) {
        if (!areFinite(one, other)) {
            return Arithmetic.isFinite(one) && !Values.isNaN(other) ? of(one) : NAN;
        }
        BigDecimal dividend = Arithmetic.toBigDecimal(one);
        BigDecimal divisor = Arithmetic.toBigDecimal(other);
        int scale = Math.max(dividend.scale(), divisor.scale());
        BigInteger rest = dividend.setScale(scale)
                .unscaledValue()
                .remainder(divisor.setScale(scale).unscaledValue());
        return signed(new BigDecimal(rest, scale), isNegative(one));
    }

    /** Whether the sign bit is set, as it is in negative zero. */
    public static boolean isNegative(BsonValue number) {
        return number.isDecimal128()
                ? number.asDecimal128().getValue().isNegative()
                : Math.copySign(1, number.asNumber().doubleValue()) < 0;
    }

    /** Rounds to a decimal and sets its sign bit. */
    public static BsonDecimal128 signed(BigDecimal value, boolean negative) {
        return withSign(Arithmetic.toDecimal(value), negative);
    }

    public static BsonDecimal128 withSign(BsonDecimal128 value, boolean negative) {
        Decimal128 bits = value.getValue();
        return bits.isNegative() == negative
                ? value
                : new BsonDecimal128(Decimal128.fromIEEE754BIDEncoding(bits.getHigh() ^ Long.MIN_VALUE, bits.getLow()));
    }

    private static boolean areFinite(BsonValue one, BsonValue other) {
        return Arithmetic.isFinite(one) && Arithmetic.isFinite(other);
    }

    /** Beside an infinity only the sign of a finite operand matters, and its magnitude may not fit into a double. */
    private static double signOrSpecial(BsonValue number) {
        return Arithmetic.isFinite(number) ? Arithmetic.toBigDecimal(number).signum() : Values.toDouble(number);
    }
}
