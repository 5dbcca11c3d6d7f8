package io.ostraka.bench.compare;

import com.mongodb.MongoCommandException;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.workload.GrowthGenerator;
import io.ostraka.workload.GrowthGenerator.Dimension;
import io.ostraka.workload.GrowthGenerator.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ostraka bench growth}: finds requests whose cost grows faster than on MongoDB. */
@NullMarked
@CommandLine.Command(
        name = "ostraka bench growth",
        description = {
            "Grows one dimension of random requests by ten, and compares the servers' CPU time and answers.",
            "It flags a request whose time grows over twice as fast as MongoDB's, and ends over 3 ms above it."
        },
        showDefaultValues = true,
        sortOptions = false)
public final class GrowthBench implements Callable<Integer> {
    private static final int SCALE = 10;
    private static final double MAX_RELATIVE_GROWTH = 2;
    private static final double NOISE_MILLIS = 3;
    private static final long ROUND_NANOS = 40_000_000;

    /** A suspect runs this long before it is flagged, because the JIT compiler may not have reached its code. */
    private static final long CONFIRMATION_NANOS = 4_000_000_000L;

    @Parameters(index = "0", paramLabel = "DIR", description = "MongoDB's programs.")
    private Path other = Path.of("");

    @Option(names = "--seeds", split = ",", description = "Seeds of the requests.")
    private List<Long> seeds = GeneratedComparison.freshSeeds();

    @Option(names = "--dimensions", split = ",", description = "What grows.")
    private List<Dimension> dimensions = List.of(Dimension.values());

    @Option(names = "--requests", description = "Requests for each seed and dimension. Sharded ones get a third.")
    private int requests = 15;

    @Option(names = "--help", usageHelp = true, description = "Print this help.")
    private boolean help;

    private final List<String> findings = new ArrayList<>();

    /** The CPU time of a request at both scales, in milliseconds. */
    private record Cost(double small, double large, List<String> answers) {
        double growth() {
            return large / small;
        }
    }

    private record Round(long cpuNanos, String answer) {}

    private GrowthBench() {}

    /** Returns the exit code. */
    public static int run(List<String> arguments) {
        return new CommandLine(new GrowthBench())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments.toArray(String[]::new));
    }

    @Override
    public Integer call() throws IOException {
        System.out.printf(Locale.ROOT, "%-24s %-24s%n", "Ostraka: ms, ms, growth", "MongoDB");
        for (boolean sharded : List.of(false, true)) {
            List<Dimension> chosen = dimensions.stream()
                    .filter(each -> each.isSharded() == sharded)
                    .toList();
            if (chosen.isEmpty()) {
                continue;
            }
            try (ProcessCluster ostraka = new ProcessCluster(Installation.THIS_BUILD);
                    ProcessCluster mongodb = new ProcessCluster(Installation.at(other))) {
                Deployment ours = start(ostraka, sharded);
                Deployment theirs = start(mongodb, sharded);
                for (Dimension dimension : chosen) {
                    measure(dimension, ours, theirs);
                }
            }
        }
        System.out.printf(Locale.ROOT, "%nSeeds %s: %d flagged%n", seeds, findings.size());
        findings.forEach(System.out::println);
        return findings.isEmpty() ? 0 : 1;
    }

    private static Deployment start(ProcessCluster processes, boolean sharded) throws IOException {
        if (!sharded) {
            return Deployment.start(processes, "member");
        }
        Deployment deployment = new Deployment(
                processes, processes.start(GrowthGenerator.SHARDS, 1, "--wiredTigerCacheSizeGB", "0.25"), true, false);
        deployment.reset();
        for (int i = 0; i < GrowthGenerator.SHARDS; i++) {
            deployment.admin("{addShardToZone: 'shard" + i + "', zone: 'z" + i + "'}");
        }
        return deployment;
    }

    private void measure(Dimension dimension, Deployment ours, Deployment theirs) {
        for (Deployment on : List.of(ours, theirs)) {
            load(on, dimension, 1);
            load(on, dimension, SCALE);
        }
        Set<String> seen = new HashSet<>();
        for (long seed : seeds) {
            GrowthGenerator small = new GrowthGenerator(seed, dimension, 1);
            GrowthGenerator large = new GrowthGenerator(seed, dimension, SCALE);
            for (int i = dimension.isSharded() ? Math.ceilDiv(requests, 3) : requests; i > 0; i--) {
                List<Request> scales = List.of(small.request(), large.request());
                if (seen.add(scales.getFirst().name())) {
                    compare(dimension, scales, ours, theirs);
                }
            }
        }
    }

    private static void load(Deployment on, Dimension dimension, int scale) {
        String name = collection(dimension, scale);
        for (int i = 0; on.sharded() && i < GrowthGenerator.SHARDS; i++) {
            on.admin(String.format(
                    Locale.ROOT,
                    "{updateZoneKeyRange: 'bench.%s', min: {t: %s}, max: {t: %s}, zone: 'z%d'}",
                    name,
                    i == 0 ? "MinKey" : i,
                    i == GrowthGenerator.SHARDS - 1 ? "MaxKey" : i + 1,
                    i));
        }
        if (on.sharded()) {
            on.admin("{shardCollection: 'bench." + name + "', key: {t: 1}}");
        }
        for (String command : new GrowthGenerator(0, dimension, scale).setup()) {
            on.run(command.replace("@coll", name));
        }
    }

    private static String collection(Dimension dimension, int scale) {
        return dimension.name().toLowerCase(Locale.ROOT) + scale;
    }

    private void compare(Dimension dimension, List<Request> scales, Deployment ours, Deployment theirs) {
        Cost our = cost(ours, dimension, scales, ROUND_NANOS);
        Cost their = cost(theirs, dimension, scales, ROUND_NANOS);
        if (isSuspect(our, their)) {
            our = cost(ours, dimension, scales, CONFIRMATION_NANOS);
            their = cost(theirs, dimension, scales, CONFIRMATION_NANOS / 8);
        }
        String line = String.format(
                Locale.ROOT,
                "%8.1f %8.1f %6.1f %8.1f %8.1f %6.1f  %s: %s",
                our.small,
                our.large,
                our.growth(),
                their.small,
                their.large,
                their.growth(),
                dimension.name().toLowerCase(Locale.ROOT),
                scales.getFirst().name());
        System.out.println(line);
        if (!our.answers.equals(their.answers)) {
            findings.add(line + " answers " + our.answers + " instead of " + their.answers);
        } else if (isSuspect(our, their)) {
            findings.add(line);
        }
    }

    private static boolean isSuspect(Cost ours, Cost theirs) {
        return ours.growth() > MAX_RELATIVE_GROWTH * theirs.growth() && ours.large > theirs.large + NOISE_MILLIS;
    }

    private static Cost cost(Deployment on, Dimension dimension, List<Request> scales, long nanos) {
        Round large = cheapest(on, collection(dimension, SCALE), scales.getLast(), nanos);
        Round small = cheapest(on, collection(dimension, 1), scales.getFirst(), nanos / 2);
        return new Cost(small.cpuNanos / 1e6, large.cpuNanos / 1e6, List.of(small.answer, large.answer));
    }

    /**
     * Takes the lower quartile of several rounds. Background work adds to a round's time, and the kernel's late count of a
     * compiler thread's time can subtract from it. One round is enough if it is slow.
     */
    private static Round cheapest(Deployment on, String collection, Request request, long nanos) {
        List<Supplier<String>> before = request.before().stream()
                .map(command -> prepare(on, collection, command))
                .toList();
        Supplier<String> timed = prepare(on, collection, request.command());
        List<Long> times = new ArrayList<>();
        String answer = "";
        long start = System.nanoTime();
        while (times.isEmpty() || System.nanoTime() - start < nanos * (times.size() < 3 ? 8 : 1)) {
            before.forEach(Supplier::get);
            long cpu = on.processes().requestCpuNanos();
            answer = timed.get();
            long spent = on.processes().requestCpuNanos() - cpu;
            if (spent > 0) {
                times.add(spent);
            }
        }
        before.forEach(Supplier::get);
        Collections.sort(times);
        return new Round(times.get(times.size() / 4), answer);
    }

    /** Returns an action that sends a command, and returns a digest of its answer. */
    private static Supplier<String> prepare(Deployment on, String collection, String json) {
        BsonDocument body = BsonDocument.parse(json.replace("@coll", collection).replace("@db", "bench"));
        String database = body.remove("$db") instanceof BsonString name ? name.getValue() : "bench";
        RawBsonDocument command = new RawBsonDocument(body, new BsonDocumentCodec());
        return () -> {
            try {
                RawBsonDocument reply = on.client().getDatabase(database).runCommand(command, RawBsonDocument.class);
                return Answers.digest(List.of(reply), Set.of());
            } catch (MongoCommandException e) {
                return "an error";
            }
        };
    }
}
