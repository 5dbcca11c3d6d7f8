package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.NEEDS_NUMERIC_ARGUMENT;
import static io.ostraka.core.error.ErrorCode.OUT_OF_DOMAIN;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import org.bson.BsonDouble;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Hyperbolic functions and their inverses. Null or missing gives null. */
final class HyperbolicFunctions {
    static final List<Function> ALL = List.of(
            within("$acosh", 1, Double.POSITIVE_INFINITY, HyperbolicFunctions::acosh),
            everywhere("$asinh", HyperbolicFunctions::asinh),
            within("$atanh", -1, 1, number -> 0.5 * (Math.log1p(number) - Math.log1p(-number))),
            everywhere("$cosh", Math::cosh),
            everywhere("$sinh", Math::sinh),
            everywhere("$tanh", Math::tanh));

    /** Above this, x² ± 1 equals x² in double precision. */
    private static final double LARGE = 1e9;

    private HyperbolicFunctions() {}

    private static double acosh(double number) {
        if (number > LARGE) {
            return Math.log(number) + Math.log(2);
        }
        double excess = number - 1;
        return Math.log1p(excess + Math.sqrt(excess * (excess + 2)));
    }

    private static double asinh(double number) {
        double positive = Math.abs(number);
        if (positive > LARGE) {
            return Math.copySign(acosh(positive), number);
        }
        double square = positive * positive;
        return Math.copySign(Math.log1p(positive + square / (1 + Math.sqrt(square + 1))), number);
    }

    private static Function everywhere(String name, DoubleUnaryOperator body) {
        return within(name, Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY, body);
    }

    /** A function that numbers outside a range have no value of. */
    static Function within(String name, double least, double most, DoubleUnaryOperator body) {
        return Function.unary(name, value -> {
            if (Values.isNullish(value)) {
                return BsonNull.VALUE;
            }
            if (!Values.isNumber(value)) {
                throw NEEDS_NUMERIC_ARGUMENT.because(
                        "%s only supports numeric types, not %s", name, Values.typeName(value));
            }
            double number = Values.toDouble(value);
            if (most == Double.MAX_VALUE
                    ? !Arithmetic.isFinite(value) && !Double.isNaN(number)
                    : number < least || number > most || isOutside(value, least, most)) {
                throw OUT_OF_DOMAIN.because(
                        "cannot apply %s to %s, value must be in [%s,%s]", name, Values.show(value), least, most);
            }

            double result = body.applyAsDouble(number);
            return value.isDecimal128()
                    ? DecimalFunctions.apply(name, value.asDecimal128(), result)
                    : new BsonDouble(result);
        });
    }

    /** A decimal can be outside by less than doubles tell apart. */
    private static boolean isOutside(BsonValue value, double least, double most) {
        return value.isDecimal128()
                && (ValueOrder.ORDER.compare(value, new BsonDouble(least)) < 0 && !Double.isNaN(Values.toDouble(value))
                        || ValueOrder.ORDER.compare(value, new BsonDouble(most)) > 0);
    }
}
