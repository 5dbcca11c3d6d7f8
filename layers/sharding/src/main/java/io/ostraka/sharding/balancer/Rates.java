package io.ostraka.sharding.balancer;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Sums operations per second for each period of the observation window. */
@NullMarked
final class Rates {
    private static final int MIN_SAMPLES = 16;

    /** A period with more than this multiple of the next highest rate contains a burst. */
    private static final double BURST_RATIO = 1.25;

    private final double[] periods = new double[ClusterLoad.PERIODS];
    private int samples;

    static Rates of(List<ClusterLoad.Sample> samples) {
        Rates rates = new Rates();
        samples.forEach(rates::add);
        return rates;
    }

    void add(ClusterLoad.Sample sample) {
        periods[sample.period()] += sample.rate();
        samples++;
    }

    void add(Rates other) {
        Arrays.setAll(periods, i -> periods[i] + other.periods[i]);
        samples += other.samples;
    }

    void shift(double rate) {
        Arrays.setAll(periods, i -> periods[i] + rate);
    }

    double mean() {
        double sum = 0;
        for (double rate : periods) {
            sum += rate;
        }
        return sum / periods.length;
    }

    /** Returns the mean without a burst, such as a bulk insert, in one period. */
    double typical() {
        double[] sorted = Arrays.stream(periods).sorted().toArray();
        return mean()
                - Math.max(0, sorted[sorted.length - 1] - BURST_RATIO * sorted[sorted.length - 2]) / sorted.length;
    }

    double lowest() {
        return Arrays.stream(periods).min().orElseThrow();
    }

    /** Returns the lowest rate of any period after subtracting a part of this load. */
    double lowestWithout(Rates part) {
        return IntStream.range(0, periods.length)
                .mapToDouble(i -> periods[i] - part.periods[i])
                .min()
                .orElseThrow();
    }

    double latest() {
        return periods[periods.length - 1];
    }

    /** False for a burst, for a load that passes through the keys, and for too few samples to tell. */
    boolean isSteady() {
        return samples >= MIN_SAMPLES && lowest() >= typical() / 2 && lowest() > 0;
    }
}
