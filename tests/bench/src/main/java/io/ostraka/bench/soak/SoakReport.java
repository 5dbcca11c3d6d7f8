package io.ostraka.bench.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Collects samples, and writes them as CSV and as one SVG chart per measure. Not thread-safe. */
@NullMarked
final class SoakReport {
    private static final int WIDTH = 800;
    private static final int HEIGHT = 160;

    private record Sample(long second, String measure, String series, long value) {}

    private final List<Sample> samples = new ArrayList<>();

    void add(long second, String measure, String series, long value) {
        samples.add(new Sample(second, measure, series, value));
    }

    void write(Path directory) throws IOException {
        Files.write(
                directory.resolve("soak.csv"),
                Stream.concat(
                                Stream.of("second,measure,series,value"),
                                samples.stream()
                                        .map(each -> each.second + "," + each.measure + "," + each.series + ","
                                                + each.value))
                        .toList());
        StringBuilder page =
                new StringBuilder("<!doctype html><title>Soak test</title><body style='font-family:sans-serif'>");
        group(samples, Sample::measure).forEach((measure, all) -> chart(page, measure, all));
        Files.writeString(directory.resolve("soak.html"), page);
    }

    /** Returns a table with the median of each series in each ten minutes. */
    String summary() {
        StringBuilder table = new StringBuilder("Medians of each ten minutes\n");
        group(samples, Sample::measure).forEach((measure, all) -> {
            table.append(measure).append('\n');
            group(all, Sample::series).forEach((name, series) -> {
                table.append(String.format(Locale.ROOT, "  %-10s", name));
                for (List<Sample> period : group(series, sample -> Long.toString(sample.second / 600))
                        .values()) {
                    long[] values =
                            period.stream().mapToLong(Sample::value).sorted().toArray();
                    table.append(String.format(Locale.ROOT, "%8d", values[values.length / 2]));
                }
                table.append('\n');
            });
        });
        return table.toString();
    }

    private static Map<String, List<Sample>> group(List<Sample> all, Function<Sample, String> key) {
        return all.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
    }

    private static void chart(StringBuilder page, String measure, List<Sample> all) {
        long top = all.stream().mapToLong(Sample::value).reduce(1, Math::max);
        long end = Math.max(1, all.getLast().second);
        page.append(String.format(
                Locale.ROOT,
                "<h3>%s: 0 to %d, over %d s</h3><svg width='%d' height='%d'>",
                measure,
                top,
                end,
                WIDTH + 150,
                HEIGHT));
        int line = 0;
        for (List<Sample> series : group(all, Sample::series).values()) {
            String color = "hsl(" + 45 * line++ + ",70%,40%)";
            String points = series.stream()
                    .map(each -> WIDTH * each.second / end + "," + (HEIGHT - HEIGHT * each.value / top))
                    .collect(Collectors.joining(" "));
            page.append(String.format(
                    Locale.ROOT,
                    "<polyline fill='none' stroke='%s' points='%s'/><text x='%d' y='%d' fill='%1$s'>%s</text>",
                    color,
                    points,
                    WIDTH + 10,
                    18 * line,
                    series.getFirst().series));
        }
        page.append("</svg>");
    }
}
