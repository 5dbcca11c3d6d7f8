package io.ostraka.bench.lab;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.bench.target.TargetProcess;
import io.ostraka.bench.target.TargetSpec;
import io.ostraka.server.log.ServerLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Compares point reads with query sampling off and at its highest rate, alternating on one server. */
@NullMarked
public final class SamplingBench {
    private static final int DOCUMENTS = 10_000;
    private static final int THREADS = 4;
    /** Samples are stored once a second, so a round includes the cost of one flush. */
    private static final Duration ROUND = Duration.ofSeconds(1);

    private SamplingBench() {}

    public static void run(int pairs, String target) throws IOException, InterruptedException, ExecutionException {
        if (pairs < 2 || !Set.of("node", "cluster").contains(target)) {
            throw new IllegalArgumentException("use at least 2 pairs, and the target node or cluster");
        }
        try (ServerLog _ = ServerLog.quiet(System.err);
                TargetProcess server = TargetProcess.start(TargetSpec.parse(target));
                MongoClient client = MongoClients.create(server.uri());
                ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
            collection(client)
                    .insertMany(IntStream.range(0, DOCUMENTS)
                            .mapToObj(i -> new Document("_id", i))
                            .toList());
            double[] logRatios = new double[pairs];
            for (int pair = -pairs / 2; pair < pairs; pair++) {
                boolean onFirst = pair % 2 == 0;
                double ratio = (double) round(client, threads, onFirst) / round(client, threads, !onFirst);
                if (pair >= 0) {
                    logRatios[pair] = Math.log(onFirst ? ratio : 1 / ratio);
                }
            }
            double mean = Arrays.stream(logRatios).average().orElseThrow();
            double error = Math.sqrt(Arrays.stream(logRatios)
                            .map(value -> Math.pow(value - mean, 2))
                            .sum()
                    / (pairs - 1)
                    / pairs);
            long samples = stored(client);
            System.out.printf(
                    Locale.ROOT,
                    "%s: throughput with sampling / without = %.3f (standard error %.3f, %d pairs, %,d samples stored)%n",
                    target,
                    Math.exp(mean),
                    error,
                    pairs,
                    samples);
        }
    }

    private static long round(MongoClient client, ExecutorService threads, boolean sampling)
            throws InterruptedException, ExecutionException {
        Document configure =
                new Document("configureQueryAnalyzer", "bench.sampled").append("mode", sampling ? "full" : "off");
        client.getDatabase("admin").runCommand(sampling ? configure.append("samplesPerSecond", 50) : configure);
        MongoCollection<Document> collection = collection(client);
        long end = System.nanoTime() + ROUND.toNanos();
        Callable<Integer> reader = () -> {
            int reads = 0;
            while (System.nanoTime() < end) {
                Objects.requireNonNull(collection
                        .find(new Document("_id", reads++ % DOCUMENTS))
                        .first());
            }
            return reads;
        };
        long total = 0;
        for (Future<Integer> reads : threads.invokeAll(Collections.nCopies(THREADS, reader))) {
            total += reads.get();
        }

        // The remaining samples must not be stored during the next round.
        Thread.sleep(ROUND);

        return total;
    }

    private static long stored(MongoClient client) {
        long samples =
                client.getDatabase("config").getCollection("sampledQueries").countDocuments();
        if (samples == 0) {
            throw new IllegalStateException("no query was sampled");
        }
        return samples;
    }

    private static MongoCollection<Document> collection(MongoClient client) {
        return client.getDatabase("bench").getCollection("sampled");
    }
}
