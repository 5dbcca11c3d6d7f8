package io.ostraka.bench.size;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.LoopbackCertificate;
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

    private final List<Double> oursWithTls = new ArrayList<>();
    private final List<Double> theirsWithTls = new ArrayList<>();

    private HostsBench() {}

    /** Takes MongoDB's program directory, the number of runs, and the seconds of full load in each. */
    public static void run(List<String> arguments) throws IOException {
        int runs = arguments.size() > 1 ? Integer.parseInt(arguments.get(1)) : 5;
        int seconds = arguments.size() > 2 ? Integer.parseInt(arguments.get(2)) : 320;
        if (arguments.isEmpty()
                || arguments.size() > 3
                || !Files.isExecutable(Path.of(arguments.getFirst(), "mongos"))
                || runs < 1
                || seconds < 2) {
            throw new IllegalArgumentException(
                    "Name the directory that contains MongoDB's mongod and mongos, then at least 1 run and 2 seconds");
        }
        HostsBench bench = new HostsBench();
        Installation mongodb = Installation.at(Path.of(arguments.getFirst()));
        List<String> tls = LoopbackCertificate.createAndTrust(
                        Files.createDirectories(Path.of("target", "bench").toAbsolutePath()))
                .serverOptions();
        int early = Math.min(seconds, HostsRun.EARLY_SECONDS);
        for (int run = 0; run < runs; run++) {
            bench.ours.add(measure(OSTRAKA, seconds));
            bench.theirs.add(measure(mongodb, seconds));
            bench.oursWithTls.add(measureMix(OSTRAKA, tls, early));
            bench.theirsWithTls.add(measureMix(mongodb, tls, early));
        }
        String title = "Three hosts on " + Runtime.getRuntime().availableProcessors() + " cores, medians of " + runs
                + " runs of " + seconds + " s";
        System.out.print(new FigureReport(title, bench.figures(seconds, early)).table());
    }

    private static HostsRun.Result measure(Installation side, int seconds) throws IOException {
        try (ThreeHosts hosts = new ThreeHosts(side)) {
            HostsRun.Result result = new HostsRun(hosts).measure(seconds);
            SizeBench.print("%s: %s", side.name(), result);
            return result;
        }
    }

    private static double measureMix(Installation side, List<String> tls, int seconds) throws IOException {
        try (ThreeHosts hosts = new ThreeHosts(side, 1, tls)) {
            double rate = new HostsRun(hosts).measureMix(seconds);
            SizeBench.print("%s with TLS: %.0f", side.name(), rate);
            return rate;
        }
    }

    private List<Figure> figures(int seconds, int early) {
        int window = HostsRun.window(seconds);
        String earlyPeriod = "seconds " + (early - window) + " to " + early;
        List<Figure> figures = new ArrayList<>();
        figures.add(rate("The mix, in the first " + window + " s", HostsRun.Result::first));
        figures.add(rate("The mix, in " + earlyPeriod, HostsRun.Result::early));
        figures.add(rate("The mix, in seconds " + (seconds - window) + " to " + seconds, HostsRun.Result::last));
        figures.add(Figure.rate(
                "The mix with TLS, in " + earlyPeriod, "operations/s", median(oursWithTls), median(theirsWithTls)));
        for (HostsRun.Case each : ours.getFirst().alone().keySet()) {
            String clients = each.clients() == 1 ? "1 client" : each.clients() + " clients";
            figures.add(rate(
                    each.kind().title + ", " + clients, result -> result.alone().getOrDefault(each, 0.0)));
        }
        figures.add(rate("Seconds 3 to 10 after a host is killed", HostsRun.Result::afterKill));
        figures.add(cost("CPU time in an idle second", "ms", HostsRun.Result::idleMillis));
        figures.add(cost("Resident memory", "MB", HostsRun.Result::megabytes));
        figures.add(cost("A failover at half the capacity: p99", "ms", HostsRun.Result::p99Millis));
        figures.add(cost("A failover at half the capacity: longest pause", "ms", HostsRun.Result::pauseMillis));
        return figures;
    }

    private static double median(List<Double> rates) {
        return SizeBench.median(rates.stream().mapToDouble(Double::doubleValue).toArray());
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
