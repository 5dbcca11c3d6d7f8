package io.ostraka.bench.processes;

import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Measures secondary reads with and without hedging while one of two secondaries delays each by 20 ms. */
@NullMarked
public final class HedgingBench {
    private static final int WARM_UP_READS = 10_000;
    private static final int READS = 1_000;

    private HedgingBench() {}

    @SuppressWarnings("deprecation") // The driver deprecates its hedge options.
    public static void run() throws IOException {
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            MongoClient client = cluster.start(1, 3, "--setParameter", "enableTestCommands=1");
            MongoCollection<Document> plain =
                    client.getDatabase("bench").getCollection("c").withReadPreference(ReadPreference.secondary());
            MongoCollection<Document> hedged = plain.withReadPreference(ReadPreference.secondary()
                    .withHedgeOptions(com.mongodb.ReadPreferenceHedgeOptions.builder()
                            .enabled(true)
                            .build()));
            plain.withWriteConcern(WriteConcern.W3).insertOne(new Document("_id", 1));
            for (int i = 0; i < WARM_UP_READS; i++) {
                var _ = read(i % 2 == 0 ? hedged : plain);
            }
            MongoClient slow = cluster.shardMembers().stream()
                    .filter(member -> ProcessCluster.admin(member, "{hello: 1}").getBoolean("secondary"))
                    .findFirst()
                    .orElseThrow();
            ProcessCluster.admin(
                    slow,
                    "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['find'], failInternalCommands: true, blockConnection: true, blockTimeMS: 20}}");
            List<Double> without = new ArrayList<>();
            List<Double> with = new ArrayList<>();
            // In pairs, because the router alternates between the secondaries.
            for (int i = 0; i < READS / 2; i++) {
                without.addAll(List.of(read(plain), read(plain)));
                with.addAll(List.of(read(hedged), read(hedged)));
            }
            System.out.printf(
                    Locale.ROOT,
                    "p99 with one slow secondary: %.1f ms hedged, %.1f ms unhedged, ratio %.2f%n",
                    p99(with),
                    p99(without),
                    p99(with) / p99(without));
        }
    }

    private static double read(MongoCollection<Document> collection) {
        long start = System.nanoTime();
        Objects.requireNonNull(collection.find(new Document("_id", 1)).first());
        return (System.nanoTime() - start) / 1e6;
    }

    private static double p99(List<Double> millis) {
        return millis.stream().sorted().toList().get(millis.size() * 99 / 100);
    }
}
