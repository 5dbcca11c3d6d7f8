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
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka bench headline}: measures the README's figures beside one MongoDB, and writes their table and plot. */
@NullMarked
public final class HeadlineBench {
    private static final Path OUTPUT = Path.of("target", "headline");
    private static final int WARM_UP_SECONDS = 30;
    private static final int CASE_MILLIS = 5_000;
    private static final Map<String, String> TITLES = Map.of(
            CaseRunner.LOAD,
            "load 200,000 orders",
            "scan with a filter",
            "full scan",
            "build a compound index",
            "index build",
            "$lookup",
            "$lookup",
            "updateMany",
            "updateMany",
            "time series by hour",
            "time series grouped by hour",
            "write and read 10 MB of binaries",
            "write and read large binaries",
            "JavaScript in $function",
            "JavaScript in $function");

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
        List<Case> cases = Case.all().stream()
                .filter(each -> TITLES.containsKey(each.name()))
                .toList();
        try (CaseRunner runner = new CaseRunner(ours, theirs, new Programs(List.of()), 0, CASE_MILLIS)) {
            // The client's own warm-up would otherwise slow whichever side loads first.
            var _ = runner.run(List.of(), 50_000);
            runner.run(cases, 200_000)
                    .forEach((name, sides) -> figures.add(Figure.cost(
                            "Three shards: " + TITLES.get(name),
                            "ms",
                            sides.getFirst().warm(),
                            sides.getLast().warm())));
            Answers.checkEqual("failed cases", runner.failures(), List.of());
        }
        addMemory("Three shards: peak memory", ours, theirs);

        figures.add(new GeneratedComparison(ours, theirs)
                .runSeeds(20_000, GeneratedComparison.freshSeeds())
                .named("Three shards: 180 generated queries, geometric mean"));

        List<Figure> mixes = new StandardComparison().run(ours, theirs, 50_000, WARM_UP_SECONDS);
        add(mixes, "YCSB A", "Three shards: YCSB A, half updates");
        add(mixes, "YCSB C", "Three shards: YCSB C, only reads");
        add(mixes, "TPC-C style", "Three shards: TPC-C style transactions");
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
