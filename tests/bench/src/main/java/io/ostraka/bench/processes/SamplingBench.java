package io.ostraka.bench.processes;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Measures what query sampling and key sampling cost a routed point read. Very short paired rounds cancel out drift. */
@NullMarked
public final class SamplingBench {
    private static final int DOCUMENTS = 1_000;
    private static final int READS = 50;
    private static final int TRICKLE_SECONDS = 6;
    private final ProcessCluster cluster;
    private final MongoClient client;
    private final Random random = new Random(1);

    private SamplingBench(ProcessCluster cluster) throws IOException {
        this.cluster = cluster;
        client = cluster.start(1, 1);
        for (String name : List.of("sampled", "ignored")) {
            ProcessCluster.admin(client, "{shardCollection: 'bench." + name + "', key: {_id: 1}}");
            client.getDatabase("bench")
                    .getCollection(name)
                    .insertMany(IntStream.range(0, DOCUMENTS)
                            .mapToObj(id -> new Document("_id", id))
                            .toList());
        }
        ProcessCluster.admin(client, "{configureQueryAnalyzer: 'bench.sampled', mode: 'full', samplesPerSecond: 50}");
    }

    /** Takes the number of pairs. */
    public static void run(List<String> arguments) throws IOException {
        int pairs = arguments.isEmpty() ? 1_000 : Integer.parseInt(arguments.getFirst());
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            SamplingBench bench = new SamplingBench(cluster);
            bench.compare("query sampling", pairs, pairs, on -> bench.read(on ? "sampled" : "ignored", READS));
            Objects.requireNonNull(
                    bench.client
                            .getDatabase("admin")
                            .aggregate(List.of(Document.parse("{$listSampledQueries: {}}")))
                            .first(),
                    "No query was sampled");
            bench.compare("key sampling", pairs / 4, pairs, on -> {
                ProcessCluster.admin(cluster.shardMembers().getFirst(), "{setParameter: 1, keySampling: " + on + "}");
                return bench.read("ignored", READS);
            });
            // Storing samples in the background slows both halves of a pair, so it is measured on its own.
            System.out.printf(
                    Locale.ROOT,
                    "CPU ms per second at 50 reads/s: %.1f sampled, %.1f not sampled%n",
                    bench.trickle("sampled"),
                    bench.trickle("ignored"));
        }
    }

    private void compare(String feature, int warmUp, int pairs, ToDoubleFunction<Boolean> nanos) {
        double[] logs = new double[pairs];
        for (int pair = -warmUp; pair < pairs; pair++) {
            boolean onFirst = random.nextBoolean();
            logs[Math.max(0, pair)] =
                    (onFirst ? -1 : 1) * Math.log(nanos.applyAsDouble(onFirst) / nanos.applyAsDouble(!onFirst));
        }
        double mean = Arrays.stream(logs).average().orElseThrow();
        System.out.printf(
                Locale.ROOT,
                "Relative throughput with %s: %.3f, standard error %.3f%n",
                feature,
                Math.exp(mean),
                Math.sqrt(
                        Arrays.stream(logs).map(log -> Math.pow(log - mean, 2)).sum() / (pairs - 1) / pairs));
    }

    private double trickle(String collection) {
        long before = cluster.cpuNanos();
        for (int i = 0; i < 50 * TRICKLE_SECONDS; i++) {
            LockSupport.parkNanos(20_000_000 - (long) read(collection, 1));
        }
        return (cluster.cpuNanos() - before) / 1e6 / TRICKLE_SECONDS;
    }

    private double read(String name, int count) {
        MongoCollection<Document> collection = client.getDatabase("bench").getCollection(name);
        long start = System.nanoTime();
        for (int i = 0; i < count; i++) {
            Objects.requireNonNull(collection
                    .find(new Document("_id", random.nextInt(DOCUMENTS)))
                    .first());
        }
        return (double) (System.nanoTime() - start);
    }
}
