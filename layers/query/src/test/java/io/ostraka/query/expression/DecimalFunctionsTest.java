package io.ostraka.query.expression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.bson.BsonDecimal128;

/** Decimals of any size have a value, and it is that of doubles as far as those go. */
class DecimalFunctionsTest {
    private static final Map<String, DoubleUnaryOperator> EVERYWHERE = Map.of(
            "$asinh", x -> Math.copySign(Math.log1p(Math.abs(x) + x * x / (1 + Math.sqrt(x * x + 1))), x),
            "$atan", Math::atan,
            "$cosh", Math::cosh,
            "$exp", Math::exp,
            "$sinh", Math::sinh,
            "$tanh", Math::tanh);
    private static final Map<String, DoubleUnaryOperator> ABOVE_ZERO =
            Map.of("$ln", Math::log, "$log10", Math::log10, "$sqrt", Math::sqrt);
    private static final Map<String, DoubleUnaryOperator> ANGLES =
            Map.of("$sin", Math::sin, "$cos", Math::cos, "$tan", Math::tan);

    @Property(tries = 300)
    void likeDoubles(@ForAll long digits, @ForAll @IntRange(min = -22, max = -17) int exponent) {
        BigDecimal number = new BigDecimal(BigInteger.valueOf(digits), -exponent);
        compare(EVERYWHERE, number);
        compare(ANGLES, number);
        if (number.signum() != 0) {
            compare(ABOVE_ZERO, number.abs());
        }
    }

    private static void compare(Map<String, DoubleUnaryOperator> functions, BigDecimal number) {
        functions.forEach((name, function) -> {
            double expected = function.applyAsDouble(number.doubleValue());
            assertThat(toDouble(DecimalFunctions.apply(name, number)))
                    .as("%s of %s", name, number)
                    .isCloseTo(expected, withinPercentage(1e-6));
        });
    }

    @Property(tries = 300)
    void ofAnySize(
            @ForAll long digits,
            @ForAll @IntRange(min = -6176, max = 6111) int exponent,
            @ForAll long others,
            @ForAll @IntRange(min = -6176, max = 6111) int other) {
        BigDecimal number = new BigDecimal(BigInteger.valueOf(digits), -exponent);
        BigDecimal second = new BigDecimal(BigInteger.valueOf(others), -other);
        EVERYWHERE.keySet().forEach(name -> assertIsNumber(name, DecimalFunctions.apply(name, number)));
        if (exponent < 290) { // what is larger than a double is refused as an angle
            ANGLES.keySet().forEach(name -> assertIsNumber(name, DecimalFunctions.apply(name, number)));
        }
        if (number.signum() != 0) {
            ABOVE_ZERO.keySet().forEach(name -> assertIsNumber(name, DecimalFunctions.apply(name, number.abs())));
            assertIsNumber("$pow", DecimalFunctions.pow(number.abs(), second));
            assertIsNumber("$atan2", DecimalFunctions.atan2(number, second));
            if (second.signum() != 0 && second.abs().compareTo(BigDecimal.ONE) != 0) {
                assertIsNumber("$log", DecimalFunctions.log(number.abs(), second.abs()));
            }
        }
    }

    private static void assertIsNumber(String name, BsonDecimal128 result) {
        assertThat(result.getValue().isNaN()).as(name).isFalse();
    }

    private static double toDouble(BsonDecimal128 number) {
        return number.getValue().doubleValue();
    }
}
