package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the lab's recommendations with the true history of generated applications. */
@Tag("cluster")
class GeneratedAdviceTest {
    private static final long FIRST_SEED = Seeds.fixed(1);

    private static final boolean FULL = Boolean.getBoolean("ostraka.full");

    @TempDir
    Path directory;

    @Tag("long")
    @Test
    void recommendsWellForOneApplication() throws IOException {
        assertThat(misses(1)).isEmpty();
    }

    @Tag("long")
    @Test
    @Timeout(1_800)
    void recommendsWellFor95PercentOfApplications() throws IOException {
        int applications = FULL ? 200 : 40;
        assertThat(misses(applications)).hasSizeLessThanOrEqualTo(applications / 20);
    }

    private List<String> misses(int applications) throws IOException {
        List<String> misses = new ArrayList<>();
        List<String> unwarned = new ArrayList<>();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + applications; seed++) {
            GeneratedApplication application = new GeneratedApplication(seed);
            List<Document> candidates = application.rank(directory);
            Document best = trueBest(application, candidates);
            HistoryReplay chosen = HistoryReplay.of(application, candidates.getFirst());
            double least = HistoryReplay.of(application, best).load();
            String outcome = String.format(
                    Locale.ROOT,
                    "seed %d (%s): %s has load %.2f, %s has %.2f",
                    seed,
                    application,
                    describe(candidates.getFirst()),
                    chosen.load(),
                    describe(best),
                    least);
            if (chosen.load() > 1.2 * least) {
                misses.add(outcome);
                System.out.println(outcome);
            }
            if (chosen.insertShare() > 2.0 / application.shards
                    && !candidates.getFirst().getList("problems", String.class).contains("hot shard")) {
                unwarned.add(outcome);
            }
        }
        System.out.println(misses.size() + " misses in " + applications + " applications");
        assertThat(unwarned).as("hot shards without a warning").isEmpty();
        return misses;
    }

    private static String describe(Document candidate) {
        return candidate.get("key", Document.class).toJson() + candidate.get("problems") + " predicted "
                + candidate.get("busiestShardLoad");
    }

    private static Document trueBest(GeneratedApplication application, List<Document> candidates) {
        return candidates.stream()
                .map(candidate -> Map.entry(
                        candidate, HistoryReplay.of(application, candidate).load()))
                .min(Map.Entry.comparingByValue())
                .orElseThrow()
                .getKey();
    }

    @Tag("long")
    @ParameterizedTest
    @Timeout(600)
    @MethodSource("measuredApplications")
    void aRealClusterConfirmsTheRecommendation(int number) throws IOException {
        GeneratedApplication application = new GeneratedApplication(FIRST_SEED + number);
        List<Document> candidates = application.rank(directory);
        Document best = trueBest(application, candidates);
        double chosen = measure(application, candidates.getFirst());
        double least = best.equals(candidates.getFirst()) ? chosen : measure(application, best);
        double replayed = HistoryReplay.of(application, candidates.getFirst()).load();
        System.out.printf(
                Locale.ROOT,
                "%s: measured %.2f, replayed %.2f, best key measured %.2f%n",
                application,
                chosen,
                replayed,
                least);
        assertThat(chosen).isLessThanOrEqualTo(1.2 * least).isBetween(0.75 * replayed, 1.25 * replayed);
    }

    /** Returns all ten at full size, and otherwise three that change with each run. The test's name shows the number. */
    static IntStream measuredApplications() {
        return FULL
                ? IntStream.range(0, 10)
                : new Random(Seeds.fresh()).ints(0, 10).distinct().limit(3);
    }

    /** Runs the history, and returns the busiest shard's requests per operation, as the shards count them. */
    private static double measure(GeneratedApplication application, Document candidate) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(application.shards));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase admin = client.getDatabase("admin");
            MongoDatabase database = client.getDatabase("app");
            MongoCollection<BsonDocument> items = database.getCollection("items", BsonDocument.class);
            Document key = candidate.get("key", Document.class);
            admin.runCommand(new Document("balancerStop", 1));
            database.getCollection("parents", BsonDocument.class).insertMany(application.parents());
            boolean hashedPrefix = "hashed".equals(key.values().iterator().next());
            // The balancer ignores differences of a few megabytes.
            BsonString padding = new BsonString(hashedPrefix ? "x".repeat(4_000) : "");
            items.insertMany(application.initial.stream()
                    .map(each -> each.toBson().append("padding", padding))
                    .toList());
            List.of("tenant", "user", "number", "parent").forEach(field -> items.createIndex(new Document(field, 1)));
            items.createIndex(key);
            admin.runCommand(new Document("shardCollection", "app.items").append("key", key));
            admin.runCommand(new Document("reshardCollection", "app.items")
                    .append("key", key)
                    .append("numInitialChunks", application.shards)
                    .append("forceRedistribution", true));
            if (hashedPrefix) {
                balance(client);
            }
            int next = 0;
            for (Document zone : candidate.getList("zones", Document.class)) {
                String shard = "shard" + (next++ % application.shards);
                // A zone's range can span several chunks.
                List<Object> bounds = new ArrayList<>(List.of(zone.get("min")));
                client.getDatabase("config")
                        .getCollection("chunks")
                        .find(new Document("min", new Document("$gt", zone.get("min")).append("$lt", zone.get("max"))))
                        .sort(new Document("min", 1))
                        .forEach(chunk -> bounds.add(chunk.get("min")));
                bounds.add(zone.get("max"));
                for (int i = 1; i < bounds.size(); i++) {
                    admin.runCommand(new Document("moveRange", "app.items")
                            .append("min", bounds.get(i - 1))
                            .append("max", bounds.get(i))
                            .append("toShard", shard));
                }
            }
            Map<String, Long> before = requests(items);
            for (GeneratedApplication.Step step : application.steps) {
                if (step.command().get("updates") instanceof BsonArray updates) {
                    BsonDocument update = updates.getFirst().asDocument();
                    items.updateOne(update.getDocument("q"), update.getDocument("u"));
                } else {
                    assertThat(database.runCommand(step.command())).doesNotContainKey("writeErrors");
                }
            }
            return requests(items).entrySet().stream()
                            .mapToDouble(shard -> shard.getValue() - before.get(shard.getKey()))
                            .max()
                            .orElseThrow()
                    / application.steps.size();
        }
    }

    private static Map<String, Long> requests(MongoCollection<BsonDocument> collection) {
        Map<String, Long> counts = new HashMap<>();
        collection
                .aggregate(List.of(Document.parse("{$collStats: {latencyStats: {}}}")))
                .forEach(shard -> counts.put(
                        shard.getString("shard").getValue(),
                        Stream.of("reads", "writes")
                                .mapToLong(kind -> shard.getDocument("latencyStats")
                                        .getDocument(kind)
                                        .getNumber("ops")
                                        .longValue())
                                .sum()));
        return counts;
    }

    /** Resharding divides hash values evenly, so skewed data is even only after the balancer has run. */
    private static void balance(MongoClient client) {
        MongoDatabase admin = client.getDatabase("admin");
        MongoCollection<Document> chunks = client.getDatabase("config").getCollection("chunks");
        long initial = chunks.countDocuments();
        admin.runCommand(new Document("configureCollectionBalancing", "app.items").append("chunkSize", 1));
        admin.runCommand(new Document("balancerStart", 1));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
        while (chunks.countDocuments() < 4 * initial
                || !admin.runCommand(new Document("balancerCollectionStatus", "app.items"))
                        .getBoolean("balancerCompliant")) {
            assertThat(System.nanoTime()).as("the balancer finishes").isLessThan(deadline);
            Clock.SYSTEM.pause(100_000_000);
        }
        admin.runCommand(new Document("balancerStop", 1));
    }
}
