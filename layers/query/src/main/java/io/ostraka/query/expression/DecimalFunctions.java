package io.ostraka.query.expression;

import ch.obermuhlner.math.big.BigDecimalMath;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.bson.BsonDecimal128;
import org.bson.BsonValue;
import org.bson.types.Decimal128;

/**
 * Functions of finite decimals, right in all 34 digits that Decimal128 has. Who calls has checked that a number is in the
 * function's domain. What is past the range of Decimal128 becomes infinite or zero by {@link Arithmetic#toDecimal}.
 */
final class DecimalFunctions {
    /** The digits of a result, as many again that cancel near a zero of the function, and some for rounding. */
    private static final MathContext WORKING = new MathContext(80, RoundingMode.HALF_EVEN);

    private static final BigDecimal TWO = BigDecimal.valueOf(2);

    /** Below it x³ is less than the last digit of x. */
    private static final BigDecimal TINY = new BigDecimal("1E-20");
    /** Above it x² and x² + 1 are the same in all digits. */
    private static final BigDecimal HUGE = new BigDecimal("1E+20");
    /** The exponential of more is past the range. */
    private static final BigDecimal MOST_EXPONENT = BigDecimal.valueOf(15_000);
    /** Powers of ten past the range, with room for what an estimate is wrong by. */
    private static final int MOST_POWER_OF_TEN = 6_200;
    /** From here on the hyperbolic tangent is one in all digits. */
    private static final BigDecimal FLAT = BigDecimal.valueOf(100);

    private static final BigDecimal ENDLESS = BigDecimal.ONE.scaleByPowerOfTen(7_000);

    private static final Map<String, UnaryOperator<BigDecimal>> TABLE = Map.ofEntries(
            Map.entry("$acos", x -> BigDecimalMath.acos(even(x), WORKING)),
            Map.entry("$acosh", x -> x.compareTo(HUGE) > 0 ? ln(x.multiply(TWO)) : BigDecimalMath.acosh(x, WORKING)),
            Map.entry("$asin", odd(x -> BigDecimalMath.asin(x, WORKING))),
            Map.entry("$asinh", odd(DecimalFunctions::asinh)),
            Map.entry("$atan", odd(DecimalFunctions::atan)),
            Map.entry("$atanh", odd(DecimalFunctions::atanh)),
            Map.entry("$cos", x -> BigDecimalMath.cos(even(turned(x)), WORKING)),
            Map.entry("$cosh", x -> half(exp(x).add(exp(x.negate()), WORKING))),
            Map.entry("$exp", DecimalFunctions::exp),
            Map.entry("$ln", DecimalFunctions::ln),
            Map.entry("$log10", DecimalFunctions::log10),
            Map.entry("$sin", odd(x -> BigDecimalMath.sin(turned(x), WORKING))),
            Map.entry("$sinh", odd(x -> half(exp(x).subtract(exp(x.negate()), WORKING)))),
            Map.entry("$sqrt", DecimalFunctions::sqrt),
            Map.entry("$tan", odd(x -> BigDecimalMath.tan(turned(x), WORKING))),
            Map.entry("$tanh", odd(DecimalFunctions::tanh)));

    private DecimalFunctions() {}

    /** A function of one number, by the name of its operator. */
    static BsonDecimal128 apply(String name, BigDecimal number) {
        return Arithmetic.toDecimal(TABLE.get(name).apply(number));
    }

    /** The logarithm of a positive number to a positive base other than one. */
    static BsonDecimal128 log(BigDecimal number, BigDecimal base) {
        BigDecimal result = ln(number).divide(ln(base), Arithmetic.DECIMAL);
        return Arithmetic.toDecimal(
                result.stripTrailingZeros().scale() <= 0 ? result.setScale(0, RoundingMode.UNNECESSARY) : result);
    }

    /** Applies a function to any decimal in its domain. {@code approximation} is the result in double precision. */
    static BsonDecimal128 apply(String name, BsonDecimal128 number, double approximation) {
        if (Arithmetic.isFinite(number)) {
            BsonDecimal128 result = apply(name, Arithmetic.toBigDecimal(number));
            return Values.isTrue(number) || Values.isTrue(result)
                    ? result
                    : Decimals.withSign(result, Decimals.isNegative(number));
        }
        return name.equals("$atan") && !Values.isNaN(number)
                ? Decimals.signed(half(pi()), approximation < 0)
                : Decimals.precise(approximation);
    }

    private static BigDecimal sqrt(BigDecimal x) {
        BigDecimal root = x.sqrt(Arithmetic.DECIMAL).stripTrailingZeros();
        boolean exact = root.multiply(root).compareTo(x) == 0;
        return root.setScale(
                exact
                        ? Math.max(root.scale(), Math.ceilDiv(x.scale(), 2))
                        : root.scale() + Arithmetic.DECIMAL.getPrecision() - root.precision());
    }

    /** The angle of a point whose coordinates may be infinite or signed zeros, but not NaN. */
    static BsonDecimal128 atan2(BsonValue y, BsonValue x) {
        boolean finite = Arithmetic.isFinite(y) && Arithmetic.isFinite(x);
        BigDecimal height = finite ? Arithmetic.toBigDecimal(y) : direction(y);
        if (height.signum() == 0) {
            return Decimals.signed(Decimals.isNegative(x) ? pi() : BigDecimal.ZERO, Decimals.isNegative(y));
        }
        return atan2(height, finite ? Arithmetic.toBigDecimal(x) : direction(x));
    }

    private static BigDecimal direction(BsonValue coordinate) {
        return Arithmetic.isFinite(coordinate)
                ? BigDecimal.ZERO
                : BigDecimal.valueOf(Decimals.isNegative(coordinate) ? -1 : 1);
    }

    /** The angle of a point that is not the origin. */
    static BsonDecimal128 atan2(BigDecimal y, BigDecimal x) {
        BigDecimal quarter = half(pi());
        if (x.signum() == 0) {
            return Arithmetic.toDecimal(y.signum() < 0 ? quarter.negate() : quarter);
        }
        BigDecimal slope = y.divide(x, WORKING);
        BigDecimal angle = slope.abs().compareTo(TINY) < 0 ? slope : atan(slope);
        if (x.signum() < 0) {
            angle = y.signum() < 0 ? angle.subtract(pi()) : angle.add(pi());
        }
        return Arithmetic.toDecimal(angle);
    }

    /** A power; not a number where the base is negative and the exponent not whole. Zero has no negative powers. */
    static BsonDecimal128 pow(BigDecimal base, BigDecimal exponent) {
        if (exponent.signum() == 0) {
            return Arithmetic.toDecimal(BigDecimal.ONE);
        }
        if (base.signum() == 0) {
            return Arithmetic.toDecimal(BigDecimal.ZERO);
        }
        boolean whole = exponent.stripTrailingZeros().scale() <= 0;
        if (base.signum() < 0 && !whole) {
            return new BsonDecimal128(Decimal128.NaN);
        }
        BigDecimal logarithm = ln(base.abs()).multiply(exponent, WORKING);
        boolean negative = base.signum() < 0 && exponent.remainder(TWO).signum() != 0;
        BigDecimal size = whole
                        && exponent.abs().compareTo(BigDecimal.valueOf(MOST_POWER_OF_TEN)) <= 0
                        && logarithm.abs().compareTo(MOST_EXPONENT) <= 0
                ? base.abs().pow(exponent.intValueExact(), WORKING) // exact where the digits suffice
                : exp(logarithm);
        return Arithmetic.toDecimal(negative ? size.negate() : size);
    }

    private static UnaryOperator<BigDecimal> odd(UnaryOperator<BigDecimal> function) {
        return x -> x.abs().compareTo(TINY) < 0 ? x : function.apply(x);
    }

    /** Near zero an even function does not change; thousands of digits would only cost time. */
    private static BigDecimal even(BigDecimal x) {
        return x.abs().scaleByPowerOfTen(WORKING.getPrecision()).compareTo(BigDecimal.ONE) < 0 ? BigDecimal.ZERO : x;
    }

    private static BigDecimal pi() {
        return BigDecimalMath.pi(WORKING);
    }

    /** An angle without its full turns: of large ones that needs as many more digits of pi. */
    private static BigDecimal turned(BigDecimal angle) {
        int digits = Math.max(0, angle.precision() - angle.scale());
        BigDecimal turn = BigDecimalMath.pi(new MathContext(digits + WORKING.getPrecision()))
                .multiply(TWO);
        return angle.remainder(turn).round(WORKING);
    }

    private static BigDecimal half(BigDecimal number) {
        return number.divide(TWO, WORKING);
    }

    private static BigDecimal exp(BigDecimal x) {
        if (x.abs().compareTo(MOST_EXPONENT) > 0) {
            return x.signum() < 0 ? BigDecimal.ZERO : ENDLESS;
        }
        return BigDecimalMath.exp(even(x), WORKING);
    }

    // The library takes seconds for numbers past the range of doubles. They are brought into it first.

    private static BigDecimal ln(BigDecimal x) {
        int tens = tens(x);
        BigDecimal logarithm = BigDecimalMath.log(x.scaleByPowerOfTen(-tens), WORKING);
        return tens == 0
                ? logarithm
                : logarithm.add(
                        BigDecimalMath.log(BigDecimal.TEN, WORKING).multiply(BigDecimal.valueOf(tens)), WORKING);
    }

    private static BigDecimal log10(BigDecimal x) {
        int tens = tens(x);
        return BigDecimalMath.log10(x.scaleByPowerOfTen(-tens), WORKING).add(BigDecimal.valueOf(tens));
    }

    /** The power of ten that a number is near; 0 near one, where a logarithm's digits would cancel. */
    private static int tens(BigDecimal x) {
        int tens = x.precision() - x.scale() - 1;
        return Math.abs(tens) <= 1 ? 0 : tens;
    }

    private static BigDecimal atan(BigDecimal x) {
        if (x.abs().compareTo(BigDecimal.ONE) <= 0) {
            return BigDecimalMath.atan(x, WORKING);
        }
        BigDecimal rest = BigDecimal.ONE.divide(x, WORKING);
        BigDecimal small = rest.abs().compareTo(TINY) < 0 ? rest : BigDecimalMath.atan(rest, WORKING);
        BigDecimal quarter = half(pi());
        return (x.signum() < 0 ? quarter.negate() : quarter).subtract(small, WORKING);
    }

    private static BigDecimal asinh(BigDecimal x) {
        BigDecimal size = x.abs().compareTo(HUGE) > 0
                ? ln(x.abs().multiply(TWO))
                : BigDecimalMath.asinh(x.abs(), WORKING); // of negative numbers its digits cancel
        return x.signum() < 0 ? size.negate() : size;
    }

    private static BigDecimal atanh(BigDecimal x) {
        if (x.abs().compareTo(BigDecimal.ONE) == 0) {
            return x.signum() < 0 ? ENDLESS.negate() : ENDLESS;
        }
        return half(ln(BigDecimal.ONE.add(x).divide(BigDecimal.ONE.subtract(x), WORKING)));
    }

    private static BigDecimal tanh(BigDecimal x) {
        if (x.abs().compareTo(FLAT) > 0) {
            return BigDecimal.valueOf(x.signum());
        }
        BigDecimal square = exp(x.multiply(TWO));
        return square.subtract(BigDecimal.ONE).divide(square.add(BigDecimal.ONE), WORKING);
    }
}
