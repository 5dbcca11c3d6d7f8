package io.ostraka.bench.compare;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** Lists the cases of {@link FeatureBench}, worst first. */
@NullMarked
final class FeatureReport {
    /** Ten times the data may take this many times as long before the report points it out. */
    private static final double MAX_GROWTH = 15;

    /**
     * The timings of a case at both sizes: this build's, and then the other side's if it ran the case.
     *
     * @param byCpu whether a client program dominates the wall time, so that the servers' CPU time ranks the case
     */
    record Row(String name, boolean byCpu, List<Timing> small, List<Timing> large) {
        boolean compared() {
            return large.size() > 1;
        }

        double warmRatio() {
            return ratio(large, byCpu ? Timing::cpu : Timing::warm);
        }

        double cpuRatio() {
            return ratio(large, Timing::cpu);
        }

        double firstRatio() {
            return ratio(small, byCpu ? Timing::cpu : Timing::first);
        }

        double growth() {
            return large.getFirst().warm() / small.getFirst().warm();
        }

        private static double ratio(List<Timing> sides, ToDoubleFunction<Timing> time) {
            return time.applyAsDouble(sides.getLast()) / time.applyAsDouble(sides.getFirst());
        }
    }

    private final List<Row> rows;
    private final StringBuilder text = new StringBuilder();

    private FeatureReport(List<Row> rows) {
        this.rows = rows;
    }

    static String of(List<Row> rows) {
        FeatureReport report = new FeatureReport(rows);
        report.alone();
        report.compared();
        return report.text.toString();
    }

    private void alone() {
        line("%nOnly this build: the first run at the small size, a warm run at the large one, in ms%n");
        line("%9s %9s %9s %6s  %s", "First", "Warm", "CPU", "Growth", "Case");
        rows.stream()
                .filter(row -> !row.compared())
                .sorted(Comparator.comparingDouble(Row::growth).reversed())
                .forEach(row -> line(
                        "%9.1f %9.1f %9.1f %6.1f  %s",
                        row.small.getFirst().first(),
                        row.large.getFirst().warm(),
                        row.large.getFirst().cpu(),
                        row.growth(),
                        row.name));
    }

    private void compared() {
        List<Row> compared = rows.stream()
                .filter(Row::compared)
                .sorted(Comparator.comparingDouble(Row::warmRatio))
                .toList();
        line("%nBoth sides: the ratio, this build's ms and the other's. * ranks by the servers' CPU time.%n");
        line("%-24s %-24s %-24s %6s  %s", "Warm, large", "CPU, large", "First, small", "Growth", "Case");
        for (Row row : compared) {
            line(
                    "%s %s %s %6.1f  %s",
                    cell(row.large, Timing::warm),
                    cell(row.large, Timing::cpu),
                    cell(row.small, Timing::first),
                    row.growth(),
                    row.name + (row.byCpu ? " *" : ""));
        }
        line(
                "%nMedian ratios of %d cases: warm %.2f, CPU time %.2f, first run %.2f. Below 1 when warm: %d.",
                compared.size(),
                median(compared, Row::warmRatio),
                median(compared, Row::cpuRatio),
                median(compared, Row::firstRatio),
                compared.stream().filter(row -> row.warmRatio() < 1).count());
        rows.stream()
                .filter(row -> row.growth() > MAX_GROWTH)
                .forEach(row -> line("Grows faster than its input: %s, %.0f times", row.name, row.growth()));
    }

    private static String cell(List<Timing> sides, ToDoubleFunction<Timing> time) {
        return String.format(
                Locale.ROOT,
                "%6.2f %8.1f %8.1f",
                Row.ratio(sides, time),
                time.applyAsDouble(sides.getFirst()),
                time.applyAsDouble(sides.getLast()));
    }

    private static double median(List<Row> rows, ToDoubleFunction<Row> value) {
        double[] sorted = rows.stream().mapToDouble(value).sorted().toArray();
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    private void line(String format, Object... arguments) {
        text.append(String.format(Locale.ROOT, format + "%n", arguments));
    }
}
