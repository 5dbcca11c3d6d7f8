package io.ostraka.bench.compare;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Runs the benchmarks that start Ostraka beside MongoDB. */
@NullMarked
public final class CompareCommand {
    private CompareCommand() {}

    /** Takes MongoDB's program directory, the shape, the number of documents, and a warm-up time or seeds. */
    public static void run(String benchmark, List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("Name the directory that contains MongoDB's mongod and mongos");
        }
        String shape = argument(arguments, 1, "member");
        int size = Integer.parseInt(argument(arguments, 2, "100000"));
        try (ProcessCluster ostraka = new ProcessCluster(Installation.THIS_BUILD);
                ProcessCluster mongodb = new ProcessCluster(Installation.at(Path.of(arguments.getFirst())))) {

            Deployment ours = Deployment.start(ostraka, shape);
            Deployment theirs = Deployment.start(mongodb, shape);

            switch (benchmark) {
                case "concurrent" ->
                    ConcurrentComparison.run(ours, theirs, size, Integer.parseInt(argument(arguments, 3, "60")));
                case "standard" ->
                    new StandardComparison().run(ours, theirs, size, Integer.parseInt(argument(arguments, 3, "60")));
                case "generated" -> new GeneratedComparison(ours, theirs).runSeeds(size, seeds(arguments));
                default -> new PipelineComparison(ours, theirs).run(size, seeds(arguments));
            }
            System.out.printf(
                    Locale.ROOT,
                    "Peak resident memory: %d MB against %d MB%n",
                    ostraka.peakResidentMegabytes(),
                    mongodb.peakResidentMegabytes());
        }
    }

    private static List<Long> seeds(List<String> arguments) {
        return arguments.size() > 3
                ? arguments.stream().skip(3).map(Long::valueOf).toList()
                : GeneratedComparison.freshSeeds();
    }

    private static String argument(List<String> arguments, int index, String fallback) {
        return index < arguments.size() ? arguments.get(index) : fallback;
    }
}
