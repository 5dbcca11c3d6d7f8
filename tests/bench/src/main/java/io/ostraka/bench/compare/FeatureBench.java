package io.ostraka.bench.compare;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ostraka bench all}: times the cases of {@code cases.txt} at two sizes. */
@NullMarked
@CommandLine.Command(
        name = "ostraka bench all",
        description = "Times every feature beside another server, and compares the answers.",
        showDefaultValues = true,
        sortOptions = false)
public final class FeatureBench implements Callable<Integer> {
    private static final int MIN_SIZE = 1_000;
    private static final Path MONGOSH = Path.of("tests", "acceptance", "node_modules", ".bin");

    @Parameters(index = "0", paramLabel = "DIR", description = "MongoDB's programs, or another release's bin/ostraka.")
    private Path other = Path.of("");

    @Parameters(index = "1", arity = "0..1", paramLabel = "PATTERN", description = "Selects cases by their names.")
    private Pattern pattern = Pattern.compile("");

    @Option(names = "--size", description = "Orders of the first pass. The second has ten times as many.")
    private int size = 5_000;

    @Option(names = "--seed", description = "Seed of the data and the requests.")
    private long seed = new SplittableRandom().nextInt(1_000_000);

    @Option(
            names = "--millis",
            description = "Time for the rounds of a case at the large size; half as much at the small.")
    private int millis = 400;

    @Option(names = "--shapes", split = ",", description = "Of shards, insertion, replicas and member.")
    private List<String> shapes = List.of("shards", "replicas");

    @Option(
            names = "--tools",
            description = "Directory of mongodump and its siblings, if they are not in DIR or on the PATH.")
    private List<Path> tools = new ArrayList<>();

    @Option(names = "--help", usageHelp = true, description = "Print this help.")
    private boolean help;

    private final List<FeatureReport.Row> rows = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    private FeatureBench() {}

    /** Returns the exit code. */
    public static int run(List<String> arguments) {
        return new CommandLine(new FeatureBench()).execute(arguments.toArray(String[]::new));
    }

    @Override
    public Integer call() throws IOException {
        Programs programs = new Programs(
                Stream.concat(tools.stream(), Stream.of(other, MONGOSH)).toList());
        Map<Boolean, List<Case>> runnable = Case.all().stream()
                .filter(each -> pattern.matcher(each.name()).find())
                .collect(Collectors.partitioningBy(
                        each -> each.programs().stream().allMatch(programs::has)));
        if (size < MIN_SIZE || !Files.exists(other)) {
            System.err.println("DIR must exist, and --size must be at least " + MIN_SIZE + ".");
            return 2;
        }
        for (String shape : shapes) {
            List<Case> cases = runnable.get(true).stream()
                    .filter(each -> each.runsOn(Deployment.isSharded(shape)))
                    .toList();
            if (!cases.isEmpty()) {
                measure(shape, cases, programs);
            }
        }
        System.out.printf(Locale.ROOT, "%nSeed %d, with %,d and %,d orders%n", seed, size, 10 * size);
        System.out.print(rows.isEmpty() ? "No case was run.\n" : FeatureReport.of(rows));
        runnable.get(false)
                .forEach(each -> System.out.println("Skipped, because its program is missing: " + each.name()));
        failures.forEach(failure -> System.out.println("Failed: " + failure));
        return failures.isEmpty() && !rows.isEmpty() ? 0 : 1;
    }

    private void measure(String shape, List<Case> cases, Programs programs) throws IOException {
        try (ProcessCluster ostraka = new ProcessCluster(Installation.THIS_BUILD);
                ProcessCluster reference = new ProcessCluster(Installation.at(other))) {
            ostraka.serveConsole();
            reference.serveConsole();
            Deployment ours = Deployment.start(ostraka, shape);
            Deployment theirs = Deployment.start(reference, shape);
            List<Map<String, List<Timing>>> passes = new ArrayList<>();
            for (boolean large : List.of(false, true)) {
                try (CaseRunner runner = new CaseRunner(ours, theirs, programs, seed, large ? millis : millis / 2)) {
                    passes.add(runner.run(cases, large ? 10 * size : size));
                    runner.failures().forEach(failure -> failures.add(shape + ": " + failure));
                }
            }
            Set<String> byCpu = cases.stream()
                    .filter(each -> !each.programs().isEmpty() && !each.flags().contains(Case.Flag.OWN))
                    .map(Case::name)
                    .collect(Collectors.toSet());
            passes.getFirst().forEach((name, small) -> {
                List<Timing> large = passes.getLast().get(name);
                if (large != null) {
                    rows.add(new FeatureReport.Row(shape + ": " + name, byCpu.contains(name), small, large));
                }
            });
        }
    }
}
