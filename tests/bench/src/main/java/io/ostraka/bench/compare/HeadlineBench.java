package io.ostraka.bench.compare;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.report.Figure;
import io.ostraka.bench.report.FigureReport;
import io.ostraka.bench.size.SizeBench;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka bench headline}: measures the README's figures beside one MongoDB, and writes their table and plot. */
@NullMarked
public final class HeadlineBench {
    private static final Path OUTPUT = Path.of("target", "headline");
    private static final int WARM_UP_SECONDS = 30;
    private static final Set<String> ORDER_WORKLOADS = Set.of(
            "scan with a filter",
            "build a compound index",
            "$lookup",
            "updateMany",
            "time series by hour",
            "insert and read 25 MB of files");

    private final Path mongodb;
    private final List<Figure> figures = new ArrayList<>();
    private String versions = "";

    private HeadlineBench(Path mongodb) {
        this.mongodb = mongodb;
    }

    /** Takes MongoDB's program directory. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.size() != 1 || !Files.isExecutable(Path.of(arguments.getFirst(), "mongos"))) {
            throw new IllegalArgumentException("Name the directory that contains MongoDB's mongod and mongos");
        }
        Files.createDirectories(OUTPUT);
        HeadlineBench bench = new HeadlineBench(Path.of(arguments.getFirst()));
        bench.measure("replicas", bench::replicaSet);
        bench.measure("shards", bench::shards);
        bench.figures.addAll(SizeBench.headline(bench.mongodb));
        FigureReport report = new FigureReport(
                bench.versions + " on " + Runtime.getRuntime().availableProcessors() + " cores", bench.figures);
        Files.writeString(OUTPUT.resolve("headline.md"), report.table());
        Files.writeString(OUTPUT.resolve("headline.svg"), report.plot());
        System.out.printf(Locale.ROOT, "%n%s%nThe table and its plot are in %s.%n", report.table(), OUTPUT);
    }

    private interface Cases {
        void run(Deployment ours, Deployment theirs) throws IOException;
    }

    private void measure(String shape, Cases cases) throws IOException {
        try (ProcessCluster ostraka = new ProcessCluster(Installation.THIS_BUILD);
                ProcessCluster reference = new ProcessCluster(Installation.at(mongodb))) {
            Deployment theirs = Deployment.start(reference, shape);
            Deployment ours = Deployment.start(ostraka, shape);
            versions = "Ostraka " + buildInfo(ours, "ostraka", "version") + " beside MongoDB "
                    + buildInfo(theirs, "version");
            cases.run(ours, theirs);
        }
    }

    private static String buildInfo(Deployment on, String... path) {
        return ProcessCluster.admin(on.client(), "{buildInfo: 1}").getEmbedded(List.of(path), String.class);
    }

    private void replicaSet(Deployment ours, Deployment theirs) throws IOException {
        List<Figure> measured = ConcurrentComparison.run(ours, theirs, 100_000, WARM_UP_SECONDS);
        add(measured, "FIND, first 10 s", "Replica set: finds right after the start");
        add(measured, "INCREMENT, first 10 s", "Replica set: updates right after the start");
        add(measured, "FIND, warm", "Replica set: finds");
        add(measured, "INCREMENT, warm", "Replica set: updates");
        addMemory("Replica set: peak memory", ours, theirs);
    }

    private void shards(Deployment ours, Deployment theirs) throws IOException {
        figures.add(Figure.cost("Three shards: start of the cluster", "s", ours.startSeconds(), theirs.startSeconds()));
        List<Figure> orders = new Comparison(ours, theirs).run(200_000, ORDER_WORKLOADS::contains);
        add(orders, "unordered load", "Three shards: load 200,000 orders");
        add(orders, "scan with a filter", "Three shards: full scan");
        add(orders, "build a compound index", "Three shards: index build");
        add(orders, "$lookup", "Three shards: $lookup");
        add(orders, "updateMany", "Three shards: updateMany");
        add(orders, "time series by hour", "Three shards: time series grouped by hour");
        add(orders, "insert and read 25 MB of files", "Three shards: write and read large binaries");
        addMemory("Three shards: peak memory", ours, theirs);

        figures.add(new GeneratedComparison(ours, theirs)
                .runSeeds(20_000, GeneratedComparison.freshSeeds())
                .named("Three shards: 180 generated queries, geometric mean"));

        List<Figure> mixes = new StandardComparison().run(ours, theirs, 50_000, WARM_UP_SECONDS);
        add(mixes, "YCSB A", "Three shards: YCSB A, half updates");
        add(mixes, "YCSB C", "Three shards: YCSB C, only reads");
        add(mixes, "TPC-C style", "Three shards: TPC-C style transactions");

        List.of(ours, theirs).forEach(Deployment::reset);
        add(
                new Comparison(ours, theirs).runScripts(20_000, "$function"::equals),
                "$function",
                "Three shards: JavaScript in $function");
    }

    private void add(List<Figure> measured, String name, String title) {
        figures.add(measured.stream()
                .filter(figure -> figure.name().equals(name))
                .findFirst()
                .orElseThrow()
                .named(title));
    }

    private void addMemory(String title, Deployment ours, Deployment theirs) throws IOException {
        figures.add(Figure.cost(title, "MB", (double) ours.processes().peakResidentMegabytes(), (double)
                theirs.processes().peakResidentMegabytes()));
    }
}
