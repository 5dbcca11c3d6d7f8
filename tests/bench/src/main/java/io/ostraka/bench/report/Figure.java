package io.ostraka.bench.report;

import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/**
 * One measurement of Ostraka and of MongoDB in the same run.
 *
 * @param ratio above 1 if Ostraka did better
 */
@NullMarked
public record Figure(String name, String unit, double ostraka, double mongodb, double ratio) {
    /** Returns a figure of which more is better. */
    public static Figure rate(String name, String unit, double ostraka, double mongodb) {
        return new Figure(name, unit, ostraka, mongodb, ostraka / mongodb);
    }

    /** Returns a figure of which less is better, such as time or memory. */
    public static Figure cost(String name, String unit, double ostraka, double mongodb) {
        return new Figure(name, unit, ostraka, mongodb, mongodb / ostraka);
    }

    /** Averages figures of one unit. */
    public static Figure geometricMean(List<Figure> figures) {
        return new Figure(
                "geometric mean",
                figures.getFirst().unit,
                geometricMean(figures, Figure::ostraka),
                geometricMean(figures, Figure::mongodb),
                geometricMean(figures, Figure::ratio));
    }

    private static double geometricMean(List<Figure> figures, ToDoubleFunction<Figure> value) {
        return Math.exp(
                figures.stream().mapToDouble(value).map(Math::log).average().orElseThrow());
    }
}
