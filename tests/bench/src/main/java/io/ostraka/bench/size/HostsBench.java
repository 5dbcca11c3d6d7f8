package io.ostraka.bench.size;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ThreeHosts;
import io.ostraka.bench.report.Figure;
import io.ostraka.bench.report.FigureReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka bench hosts}: three hosts beside MongoDB's 15 processes, as the medians of alternating runs. */
@NullMarked
public final class HostsBench {
    private static final Installation OSTRAKA = Installation.THIS_BUILD.withMemory("4g");

    private final List<HostsRun.Result> ours = new ArrayList<>();
    private final List<HostsRun.Result> theirs = new ArrayList<>();

    private HostsBench() {}

    /** Takes MongoDB's program directory, the number of runs, and the seconds of full load in each. */
    public static void run(List<String> arguments) throws IOException {
        int runs = arguments.size() > 1 ? Integer.parseInt(arguments.get(1)) : 5;
        int seconds = arguments.size() > 2 ? Integer.parseInt(arguments.get(2)) : 120;
        if (arguments.isEmpty()
                || arguments.size() > 3
                || !Files.isExecutable(Path.of(arguments.getFirst(), "mongos"))
                || runs < 1
                || seconds < 2) {
            throw new IllegalArgumentException(
                    "Name the directory that contains MongoDB's mongod and mongos, then at least 1 run and 2 seconds");
        }
        HostsBench bench = new HostsBench();
        for (int run = 0; run < runs; run++) {
            bench.ours.add(measure(OSTRAKA, seconds));
            bench.theirs.add(measure(Installation.at(Path.of(arguments.getFirst())), seconds));
        }
        String title = "Three hosts on " + Runtime.getRuntime().availableProcessors() + " cores, medians of " + runs
                + " runs of " + seconds + " s";
        System.out.print(new FigureReport(title, bench.figures(HostsRun.window(seconds))).table());
    }

    private static HostsRun.Result measure(Installation side, int seconds) throws IOException {
        try (ThreeHosts hosts = new ThreeHosts(side)) {
            HostsRun.Result result = new HostsRun(hosts).measure(seconds);
            SizeBench.print("%s: %s", side.name(), result);
            return result;
        }
    }

    private List<Figure> figures(int window) {
        return List.of(
                rate("The first " + window + " s", HostsRun.Result::first),
                rate("The last " + window + " s", HostsRun.Result::last),
                rate("Seconds 3 to 10 after a host is killed", HostsRun.Result::afterKill),
                cost("Resident memory", "MB", HostsRun.Result::megabytes),
                cost("A failover at half the capacity: p99", "ms", HostsRun.Result::p99Millis),
                cost("A failover at half the capacity: longest pause", "ms", HostsRun.Result::pauseMillis));
    }

    private Figure rate(String name, ToDoubleFunction<HostsRun.Result> value) {
        return Figure.rate(name, "operations/s", median(ours, value), median(theirs, value));
    }

    private Figure cost(String name, String unit, ToDoubleFunction<HostsRun.Result> value) {
        return Figure.cost(name, unit, median(ours, value), median(theirs, value));
    }

    private static double median(List<HostsRun.Result> results, ToDoubleFunction<HostsRun.Result> value) {
        return SizeBench.median(results.stream().mapToDouble(value).toArray());
    }
}
