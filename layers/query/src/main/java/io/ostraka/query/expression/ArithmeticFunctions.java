package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.ADD_ONE_DATE;
import static io.ostraka.core.error.ErrorCode.ATAN2_FIRST_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.ATAN2_SECOND_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_NUMERIC_ARGUMENT;
import static io.ostraka.core.error.ErrorCode.LN_OF_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.LOG10_OF_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.LOG_BASE_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.LOG_NEEDS_NUMBER;
import static io.ostraka.core.error.ErrorCode.LOG_OF_BASE;
import static io.ostraka.core.error.ErrorCode.LOG_OF_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.MOD_NEEDS_NUMBERS;
import static io.ostraka.core.error.ErrorCode.NEEDS_NUMERIC_ARGUMENT;
import static io.ostraka.core.error.ErrorCode.OVERFLOW;
import static io.ostraka.core.error.ErrorCode.POWER_BASE_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.POWER_EXPONENT_NOT_NUMBER;
import static io.ostraka.core.error.ErrorCode.POWER_OF_ZERO;
import static io.ostraka.core.error.ErrorCode.ROUND_NEEDS_NUMBER;
import static io.ostraka.core.error.ErrorCode.ROUND_PLACES_INVALID;
import static io.ostraka.core.error.ErrorCode.ROUND_PLACES_OUT_OF_RANGE;
import static io.ostraka.core.error.ErrorCode.SQRT_OF_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.LongBinaryOperator;
import java.util.random.RandomGenerator;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.bson.types.Decimal128;

/** Arithmetic on numbers of all types. Null or missing gives null. */
final class ArithmeticFunctions {
    private static final int MANY = Integer.MAX_VALUE;

    static final List<Function> ALL = List.of(
            Function.unary("$abs", ArithmeticFunctions::abs),
            Function.of("$add", 0, MANY, (arguments, _) -> add(arguments)),
            rounding("$ceil", RoundingMode.CEILING),
            Function.binary("$divide", ArithmeticFunctions::divide),
            real("$exp", Math::exp),
            rounding("$floor", RoundingMode.FLOOR),
            real("$ln", number -> Math.log(positive("$ln", number))),
            Function.binary("$log", ArithmeticFunctions::log),
            real("$log10", number -> Math.log10(positive("$log10", number))),
            Function.binary("$mod", ArithmeticFunctions::mod),
            Function.of("$multiply", 0, MANY, (arguments, _) -> multiply(arguments)),
            Function.binary("$pow", ArithmeticFunctions::pow),
            Function.of("$rand", 0, 1, (arguments, context) -> rand(arguments, context.random())),
            Function.of("$round", 1, 2, (arguments, _) -> places("$round", arguments, RoundingMode.HALF_EVEN)),
            real("$sqrt", ArithmeticFunctions::sqrt),
            Function.binary("$subtract", ArithmeticFunctions::subtract),
            Function.of("$trunc", 1, 2, (arguments, _) -> places("$trunc", arguments, RoundingMode.DOWN)),
            HyperbolicFunctions.within("$acos", -1, 1, Math::acos),
            HyperbolicFunctions.within("$asin", -1, 1, Math::asin),
            real("$atan", Math::atan),
            Function.binary("$atan2", ArithmeticFunctions::atan2),
            HyperbolicFunctions.within("$cos", -Double.MAX_VALUE, Double.MAX_VALUE, Math::cos),
            scaling("$degreesToRadians", "0.01745329251994329576923690768488613"),
            scaling("$radiansToDegrees", "57.29577951308232087679815481410517"),
            HyperbolicFunctions.within("$sin", -Double.MAX_VALUE, Double.MAX_VALUE, Math::sin),
            HyperbolicFunctions.within("$tan", -Double.MAX_VALUE, Double.MAX_VALUE, Math::tan));

    private ArithmeticFunctions() {}

    private static BsonValue rand(BsonValue[] arguments, RandomGenerator random) {
        if (arguments.length > 0 && !arguments[0].equals(new BsonDocument())) {
            throw location(arguments[0].isDocument() ? 3040501 : 10065, "$rand does not currently accept arguments");
        }
        return new BsonDouble(random.nextDouble());
    }

    private static Function real(String name, DoubleUnaryOperator body) {
        return Function.unary(name, value -> {
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            double result = body.applyAsDouble(near(number(name, value)));
            if (!value.isDecimal128() || Values.isNaN(value) && (name.equals("$ln") || name.equals("$log10"))) {
                return new BsonDouble(result);
            }
            return DecimalFunctions.apply(name, value.asDecimal128(), result);
        });
    }

    private static Function scaling(String name, String factor) {
        BsonValue decimal = Values.of(Decimal128.parse(factor));
        BsonValue binary = Values.of(Double.parseDouble(factor));
        return Function.unary(
                name,
                value -> Values.isNullish(value)
                        ? BsonNull.VALUE
                        : Arithmetic.multiply(number(name, value), value.isDecimal128() ? decimal : binary));
    }

    /** A number as a double, which is zero for zero alone: decimals can be smaller than the smallest double. */
    private static double near(BsonValue number) {
        double near = Values.toDouble(number);
        if (near == 0 && number.isDecimal128()) {
            return Math.copySign(
                            Double.MIN_VALUE, Arithmetic.toBigDecimal(number).signum())
                    * Math.abs(Arithmetic.toBigDecimal(number).signum());
        }
        return near;
    }

    /** Whether the result is a decimal and can be told in all its digits. */
    private static boolean areDecimal(BsonValue one, BsonValue other) {
        return (one.isDecimal128() || other.isDecimal128()) && Arithmetic.isFinite(one) && Arithmetic.isFinite(other);
    }

    private static BsonValue like(BsonValue one, BsonValue other, double result) {
        return one.isDecimal128() || other.isDecimal128() ? Arithmetic.toDecimal(result) : new BsonDouble(result);
    }

    private static BsonValue number(String name, BsonValue value) {
        return number(name, value, NEEDS_NUMERIC_ARGUMENT);
    }

    private static BsonValue number(String name, BsonValue value, ErrorCode code) {
        if (!Values.isNumber(value)) {
            throw code.because("%s only supports numeric types, not %s", name, Values.typeName(value));
        }
        return value;
    }

    private static double positive(String name, double number) {
        if (number <= 0) {
            ErrorCode code = switch (name) {
                case "$ln" -> LN_OF_NEGATIVE;
                case "$log10" -> LOG10_OF_NEGATIVE;
                default -> LOG_OF_NEGATIVE;
            };
            throw code.because("%s's argument must be a positive number, but is %s", name, number);
        }
        return number;
    }

    private static double sqrt(double number) {
        if (number < 0) {
            throw SQRT_OF_NEGATIVE.because("$sqrt's argument must be greater than or equal to 0");
        }
        return Math.sqrt(number);
    }

    private static BsonValue abs(BsonValue value) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        number("$abs", value);
        if (value.isInt64() && value.asInt64().getValue() == Long.MIN_VALUE) {
            throw INVALID_NUMERIC_ARGUMENT.because("can't take $abs of long long min");
        }
        if (value.isDouble()) {
            return new BsonDouble(Math.abs(value.asDouble().getValue()));
        }
        if (value.isDecimal128()) {
            return Decimals.withSign(value.asDecimal128(), false);
        }
        return Decimals.isNegative(value) ? Arithmetic.subtract(new BsonInt32(0), value) : value;
    }

    private static BsonValue add(BsonValue[] arguments) {
        BsonValue sum = new BsonInt32(0);
        for (BsonValue value : arguments) {
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            if (value.isDateTime()) {
                if (sum.isDateTime()) {
                    throw ADD_ONE_DATE.because("only one date allowed in an $add expression");
                }
                sum = shifted(value.asDateTime(), sum, Math::addExact);
            } else if (Values.isNumber(value)) {
                sum = sum.isDateTime() ? shifted(sum.asDateTime(), value, Math::addExact) : Arithmetic.add(sum, value);
            } else {
                throw TYPE_MISMATCH.because("$add only supports numeric or date types, not %s", Values.typeName(value));
            }
        }
        return sum;
    }

    private static BsonValue shifted(BsonDateTime date, BsonValue millis, LongBinaryOperator operator) {
        BsonValue whole = round("$add", millis, 0, millis.isDouble() ? RoundingMode.HALF_UP : RoundingMode.HALF_EVEN);
        if (!Values.isWhole(whole)) {
            throw OVERFLOW.because("date overflow");
        }
        try {
            return new BsonDateTime(operator.applyAsLong(date.getValue(), Values.toLong(whole)));
        } catch (ArithmeticException e) {
            throw OVERFLOW.because("date overflow");
        }
    }

    private static BsonValue subtract(BsonValue one, BsonValue other) {
        if (Values.isNullish(one) || Values.isNullish(other)) {
            return BsonNull.VALUE;
        }
        if (Values.isNumber(one) && Values.isNumber(other)) {
            return Arithmetic.subtract(one, other);
        }
        if (one.isDateTime() && other.isDateTime()) {
            return Arithmetic.subtract(
                    new BsonInt64(one.asDateTime().getValue()),
                    new BsonInt64(other.asDateTime().getValue()));
        }
        if (one.isDateTime() && Values.isNumber(other)) {
            return shifted(one.asDateTime(), other, Math::subtractExact);
        }
        throw TYPE_MISMATCH.because("can't $subtract %s from %s", Values.typeName(other), Values.typeName(one));
    }

    private static BsonValue multiply(BsonValue[] arguments) {
        BsonValue product = new org.bson.BsonInt32(1);
        for (BsonValue value : arguments) {
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            if (!Values.isNumber(value)) {
                throw TYPE_MISMATCH.because("$multiply only supports numeric types, not %s", Values.typeName(value));
            }
            product = Arithmetic.multiply(product, value);
        }
        return product;
    }

    private static BsonValue divide(BsonValue one, BsonValue other) {
        if (Values.isNullish(one) || Values.isNullish(other)) {
            return BsonNull.VALUE;
        }
        if (!Values.isNumber(one) || !Values.isNumber(other)) {
            throw TYPE_MISMATCH.because(
                    "$divide only supports numeric types, not %s and %s", Values.typeName(one), Values.typeName(other));
        }
        if (!Values.isTrue(other)) {
            throw BAD_VALUE.because("can't $divide by zero");
        }
        return Arithmetic.divide(one, other);
    }

    private static BsonValue mod(BsonValue one, BsonValue other) {
        if (Values.isNullish(one) || Values.isNullish(other)) {
            return BsonNull.VALUE;
        }
        if (!Values.isNumber(one) || !Values.isNumber(other)) {
            throw MOD_NEEDS_NUMBERS.because(
                    "$mod only supports numeric types, not %s and %s", Values.typeName(one), Values.typeName(other));
        }
        if (!Values.isTrue(other)) {
            throw location(one.isDecimal128() || other.isDecimal128() ? 5733415 : 16610, "can't $mod by zero");
        }
        if (one.isDecimal128() || other.isDecimal128()) {
            return Decimals.remainder(one, other);
        }
        if (one.isDouble() || other.isDouble()) {
            return new BsonDouble(Values.toDouble(one) % Values.toDouble(other));
        }
        long rest = one.asNumber().longValue() % other.asNumber().longValue();
        return one.isInt32() && other.isInt32() ? Values.integer(rest) : new BsonInt64(rest);
    }

    private static BsonValue log(BsonValue value, BsonValue base) {
        if (Values.isNullish(value) || Values.isNullish(base)) {
            return BsonNull.VALUE;
        }
        double number = near(number("$log", value, LOG_NEEDS_NUMBER));
        double of = near(number("$log", base, LOG_BASE_NOT_NUMBER));
        positive("$log", number);
        if (of <= 0 || ValueOrder.ORDER.compare(base, new BsonDouble(1)) == 0) {
            throw LOG_OF_BASE.because("$log's base must be a positive number not equal to 1");
        }
        if (Double.isNaN(number) || Double.isNaN(of)) {
            return new BsonDouble(Double.NaN);
        }
        return areDecimal(value, base)
                ? DecimalFunctions.log(Arithmetic.toBigDecimal(value), Arithmetic.toBigDecimal(base))
                : like(value, base, Math.log(number) / Math.log(of));
    }

    private static BsonValue pow(BsonValue base, BsonValue exponent) {
        if (Values.isNullish(base) || Values.isNullish(exponent)) {
            return BsonNull.VALUE;
        }
        double of = near(number("$pow", base, POWER_BASE_NOT_NUMBER));
        double to = near(number("$pow", exponent, POWER_EXPONENT_NOT_NUMBER));
        if (of == 0 && to < 0) {
            throw POWER_OF_ZERO.because("$pow cannot take a base of 0 and a negative exponent");
        }
        if (Arithmetic.areWholeTypes(base, exponent) && (to >= 0 || Math.abs(of) == 1)) {
            long power = exponent.asNumber().longValue();
            BsonValue whole = wholePower(base, power < 0 ? power & 1 : power);
            if (!whole.isDouble()) {
                return exponent.isInt64() ? new BsonInt64(Values.toLong(whole)) : whole;
            }
        }
        return areDecimal(base, exponent)
                ? DecimalFunctions.pow(Arithmetic.toBigDecimal(base), Arithmetic.toBigDecimal(exponent))
                : like(base, exponent, of == 1 || of == -1 && Double.isInfinite(to) ? 1 : Math.pow(of, to));
    }

    /** By squaring; a double once 64 bits do not hold it. */
    private static BsonValue wholePower(BsonValue base, long exponent) {
        BsonValue result = base.isInt64() ? new BsonInt64(1) : new org.bson.BsonInt32(1);
        BsonValue square = base;
        for (long left = exponent; left > 0 && !result.isDouble(); left >>= 1) {
            if ((left & 1) == 1) {
                result = Arithmetic.multiply(result, square);
            }
            if (left > 1) {
                square = Arithmetic.multiply(square, square);
            }
        }
        return result;
    }

    private static BsonValue atan2(BsonValue one, BsonValue other) {
        if (Values.isNullish(one) || Values.isNullish(other)) {
            return BsonNull.VALUE;
        }
        double y = near(number("$atan2", one, ATAN2_FIRST_NOT_NUMBER));
        double x = near(number("$atan2", other, ATAN2_SECOND_NOT_NUMBER));
        if (!one.isDecimal128() && !other.isDecimal128() || Double.isNaN(x) || Double.isNaN(y)) {
            return like(one, other, Math.atan2(y, x));
        }
        return DecimalFunctions.atan2(one, other);
    }

    private static Function rounding(String name, RoundingMode mode) {
        return Function.unary(name, value -> round(name, value, 0, mode));
    }

    private static BsonValue places(String name, BsonValue[] arguments, RoundingMode mode) {
        if (Values.isNullish(arguments[0])) {
            return BsonNull.VALUE;
        }
        number(name, arguments[0], ROUND_NEEDS_NUMBER);
        if (arguments.length == 2 && Values.isNullish(arguments[1])) {
            return BsonNull.VALUE;
        }
        int places = 0;
        if (arguments.length == 2) {
            long wanted = Conversions.coerceToLong(arguments[1]);
            if (!Values.isWholeInt(arguments[1])) {
                throw ROUND_PLACES_INVALID.because("precision argument to %s must be a integral value", name);
            }
            if (wanted < -20 || wanted > 100) {
                throw ROUND_PLACES_OUT_OF_RANGE.because(
                        "cannot apply %s with precision value %d value must be in [-20, 100]", name, wanted);
            }
            places = (int) wanted;
        }

        return round(name, arguments[0], places, mode);
    }

    private static BsonValue round(String name, BsonValue value, int places, RoundingMode mode) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        number(name, value);
        if (!Arithmetic.isFinite(value) || places >= 0 && Arithmetic.areWholeTypes(value, value)) {
            return value;
        }
        BigDecimal exact =
                value.isDouble() ? new BigDecimal(value.asDouble().getValue()) : Arithmetic.toBigDecimal(value);
        BigDecimal rounded = exact.setScale(places, mode);
        return switch (value.getBsonType()) {
            case INT32 -> Values.integer(rounded.longValue());
            case INT64 -> {
                if (rounded.toBigInteger().bitLength() >= Long.SIZE) {
                    throw location(51080, "the result of %s does not fit into a long", name);
                }
                yield new BsonInt64(rounded.longValue());
            }
            case DOUBLE ->
                new BsonDouble(
                        Math.copySign(rounded.doubleValue(), value.asDouble().getValue())); // nothing below zero is -0
            default -> Decimals.signed(rounded, Decimals.isNegative(value));
        };
    }
}
