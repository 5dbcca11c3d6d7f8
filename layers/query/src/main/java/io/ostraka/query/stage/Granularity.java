package io.ostraka.query.stage;

import static io.ostraka.core.error.ErrorCode.GRANULARITY_UNKNOWN;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A preferred number series: the values of one decade times powers of ten, or the powers of two. Zero precedes them
 * all.
 */
@NullMarked
public final class Granularity {
    private static final double[] POWERS_OF_TWO = {};

    /** The numbers of one decade, as whole numbers. */
    private final double[] decade;

    private Granularity(double... decade) {
        this.decade = decade;
    }

    /** Returns the named series, or throws Location40257. */
    public static Granularity of(String name) {
        return new Granularity(
                switch (name) {
                    case "R5" -> new double[] {10, 16, 25, 40, 63};
                    case "R10" -> renard(10);
                    case "R20" -> renard(20);
                    case "R40" -> renard(40);
                    // MongoDB uses only the members of R80 that R40 lacks.
                    case "R80" ->
                        IntStream.range(0, 40)
                                .mapToDouble(i -> RENARD_80[2 * i + 1])
                                .toArray();
                    case "1-2-5" -> new double[] {10, 20, 50};
                    case "E6" -> everyOf(E24, 4);
                    case "E12" -> everyOf(E24, 2);
                    case "E24" -> E24.clone();
                    case "E48" -> resistors(48);
                    case "E96" -> resistors(96);
                    case "E192" -> resistors(192);
                    case "POWERSOF2" -> POWERS_OF_TWO;
                    default -> throw GRANULARITY_UNKNOWN.because("Unknown rounding granularity '%s'", name);
                });
    }

    /** The series E24 of IEC 60063; E12 and E6 are every second and every fourth of it. */
    private static final double[] E24 = {
        10, 11, 12, 13, 15, 16, 18, 20, 22, 24, 27, 30, 33, 36, 39, 43, 47, 51, 56, 62, 68, 75, 82, 91
    };

    /** The series R80 of ISO 3, with 575 for 580 as in MongoDB; the smaller ones are parts of it. */
    private static final double[] RENARD_80 = {
        100, 103, 106, 109, 112, 115, 118, 122, 125, 128, 132, 136, 140, 145, 150, 155, 160, 165,
        170, 175, 180, 185, 190, 195, 200, 206, 212, 218, 224, 230, 236, 243, 250, 258, 265, 272,
        280, 290, 300, 307, 315, 325, 335, 345, 355, 365, 375, 387, 400, 412, 425, 437, 450, 462,
        475, 487, 500, 515, 530, 545, 560, 575, 600, 615, 630, 650, 670, 690, 710, 730, 750, 775,
        800, 825, 850, 875, 900, 925, 950, 975
    };

    private static double[] renard(int count) {
        return everyOf(RENARD_80, RENARD_80.length / count);
    }

    private static double[] everyOf(double[] series, int step) {
        double[] some = new double[series.length / step];
        for (int i = 0; i < some.length; i++) {
            some[i] = series[i * step];
        }
        return some;
    }

    /** Computes a three-digit series: rounded roots of ten, with one exception. */
    private static double[] resistors(int count) {
        double[] series = new double[count];
        for (int i = 0; i < count; i++) {
            double rounded = Math.rint(Math.pow(10, 2 + (double) i / count));
            series[i] = rounded == 919 ? 920 : rounded;
        }
        return series;
    }

    /** The least member that is greater than a number. Zero and infinity stay unchanged. */
    public BsonValue above(BsonValue value) {
        return neighbor(value, true);
    }

    /** The greatest member that is less than a number. Zero and infinity stay unchanged. */
    public BsonValue below(BsonValue value) {
        return neighbor(value, false);
    }

    private BsonValue neighbor(BsonValue value, boolean above) {
        if (!Values.isTrue(value) || !Arithmetic.isFinite(value)) {
            return value;
        }
        BigDecimal digits = Arithmetic.toBigDecimal(value);
        int tens = digits.precision() - digits.scale();
        double perDecade = decade.length == 0 ? Math.log(10) / Math.log(2) : decade.length;
        int low = (int) ((tens - 5) * perDecade);
        int high = (int) ((tens + 2) * perDecade);
        while (high - low > 1) {
            int middle = (low + high) >> 1;
            int order = ValueOrder.ORDER.compare(member(middle, value.isDecimal128()), value);
            if (above ? order > 0 : order >= 0) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return member(above ? high : low, value.isDecimal128());
    }

    /** Members are numbered in ascending order, from 0 for the first one in {@link #decade} or for 2⁰. */
    private BsonValue member(int index, boolean decimal) {
        if (decade.length == 0) {
            return powerOfTwo(index, decimal);
        }
        int tens = Math.floorDiv(index, decade.length);
        double base = decade[Math.floorMod(index, decade.length)];
        if (decimal) {
            return Arithmetic.toDecimal(
                    Arithmetic.toBigDecimal(Values.of(base)).multiply(BigDecimal.ONE.movePointRight(tens)));
        }
        return Values.of(base * Math.pow(10, tens));
    }

    private static BsonValue powerOfTwo(int exponent, boolean decimal) {
        if (decimal) {
            BigDecimal power = BigDecimal.TWO.pow(exponent, Arithmetic.DECIMAL);
            return Arithmetic.toDecimal(
                    power.setScale(power.scale() + Arithmetic.DECIMAL.getPrecision() - power.precision()));
        }
        return exponent >= 0 && exponent < Long.SIZE - 1
                ? Values.integer(1L << exponent)
                : Values.of(Math.scalb(1.0, exponent));
    }

    @Override
    public String toString() {
        return Arrays.toString(decade);
    }
}
