package io.ostraka.lab.verify;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.lab.model.Verification;
import io.ostraka.lab.simulation.Growth;
import io.ostraka.lab.simulation.IndexedLookups;
import io.ostraka.lab.simulation.PinnedRange;
import io.ostraka.lab.simulation.QueryRouting;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.router.target.Target;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Repeats a key's simulation on an embedded cluster. Only the initial ranges come from the simulation; the cluster
 * splits, balances and routes by itself.
 */
@NullMarked
public final class Verifier {
    private static final String DATABASE = "lab";
    private static final String COLLECTION = "sample";
    private static final String NAMESPACE = DATABASE + "." + COLLECTION;
    private static final String PADDING = "_labPadding";
    private static final int PADDING_OVERHEAD = PADDING.length() + 7;
    private static final int MEGABYTE = 1 << 20;
    private static final int MAX_DOCUMENT_BYTES = 15 * MEGABYTE;
    private static final int MAX_REPLAYED = 1_000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration SPLIT_DELAY = Duration.ofSeconds(1);

    private static final Duration BALANCE_TIMEOUT = Duration.ofMinutes(2);

    private final Analysis analysis;
    private final Candidate candidate;
    private final Growth growth;
    private final MongoClient client;
    private final List<String> notes = new ArrayList<>();
    private boolean timedOut;

    private Verifier(Analysis analysis, Candidate candidate, MongoClient client) {
        this.analysis = analysis;
        this.candidate = candidate;
        this.growth = candidate.measures().growth();
        this.client = client;
    }

    public static Verification verify(Analysis analysis, Candidate candidate, ProgressListener progress) {
        // Chunks hold at least 1 MB, so documents are padded until the cluster has as many chunks as the simulation.
        Sample sample = analysis.data().sample();
        long chunkBytes = candidate.measures().growth().chunkBytes();
        double minimumBytes = sample.documents().stream()
                .mapToLong(document -> document.fields().size() + PADDING_OVERHEAD)
                .sum();
        int chunkMegabytes = (int) Math.ceil(minimumBytes / sample.bytes() * chunkBytes / MEGABYTE);
        ClusterSettings settings = ClusterSettings.DEFAULT
                .withShards(analysis.scenario().shards())
                .withChunkMegabytes(chunkMegabytes)
                .withBalancerIdle(BALANCE_TIMEOUT)
                .withOrphanDelay(Duration.ZERO);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Verifier verifier = new Verifier(analysis, candidate, client);
            verifier.createCollection();
            verifier.grow((double) chunkMegabytes * MEGABYTE / chunkBytes, progress);
            return verifier.measure();
        } catch (MongoException e) {
            throw new LabException(
                    "cannot verify " + candidate.name() + " on the embedded cluster: " + e.getMessage(), e);
        }
    }

    private void createCollection() {
        admin(new Document("balancerStop", 1));
        admin(new Document("enableSharding", DATABASE)
                .append("primaryShard", Growth.shardId(0).name()));
        Document shard = new Document("shardCollection", NAMESPACE)
                .append("key", candidate.key().pattern());
        admin(candidate.key().isHashed(0) ? shard.append("numInitialChunks", 1) : shard);
        // The prediction models balancing by size, and the replay's speed must not affect the result.
        admin(new Document("configureCollectionBalancing", NAMESPACE).append("balanceByLoad", false));
        List<BsonDocument> bounds = new ArrayList<>(growth.initialSplits());
        bounds.forEach(point -> admin(new Document("split", NAMESPACE).append("middle", point)));
        bounds.addFirst(candidate.key().bounds().min());
        bounds.add(candidate.key().bounds().max());
        for (int i = 0; i + 1 < bounds.size(); i++) {
            admin(new Document("moveRange", NAMESPACE)
                    .append("min", bounds.get(i))
                    .append("max", bounds.get(i + 1))
                    .append("toShard", Growth.shardId(i).name()));
        }
        for (PinnedRange range : growth.pinnedRanges()) {
            admin(new Document("addShardToZone", Growth.shardId(range.shard()).name()).append("zone", range.zone()));
            admin(new Document("updateZoneKeyRange", NAMESPACE)
                    .append("min", range.min())
                    .append("max", range.max())
                    .append("zone", range.zone()));
        }
    }

    private void grow(double scale, ProgressListener progress) {
        List<SampledDocument> documents = analysis.sampleOf(candidate).documents();
        int periods = growth.insertShares().size();
        int loaded = 0;
        for (int period = 0; period <= periods; period++) {
            int end = Growth.periodStart(period, periods, documents.size());
            insert(documents.subList(loaded, end), scale);
            loaded = end;
            if (candidate.measures().values().monotonicity().equals("rising")) {
                // A late split would move the top chunk, or not, depending on a race with the balancer.
                Clock.SYSTEM.pause(SPLIT_DELAY.toNanos());
            }
            await(() -> {
                admin(new Document("balancerStart", 1)); // Also wakes an idle balancer.
                return admin(new Document("balancerCollectionStatus", NAMESPACE))
                        .getBoolean("balancerCompliant");
            });
            admin(new Document("balancerStop", 1));
            progress.update("Verifying " + candidate.name(), period, periods);
        }
        await(() -> distribution().stream()
                .allMatch(shard -> shard.get("numOrphanedDocs", Number.class).longValue() == 0));
    }

    private void insert(List<SampledDocument> documents, double scale) {
        MongoCollection<BsonDocument> collection =
                client.getDatabase(DATABASE).getCollection(COLLECTION, BsonDocument.class);
        List<BsonDocument> batch = new ArrayList<>();
        long batchBytes = 0;
        for (int i = 0; i < documents.size(); i++) {
            SampledDocument document = documents.get(i);
            int size = (int) Math.min(MAX_DOCUMENT_BYTES, document.bytes() * scale);
            batch.add(document.fields()
                    .toBson()
                    .append(
                            PADDING,
                            new BsonBinary(
                                    new byte
                                            [Math.max(
                                                    0, size - document.fields().size() - PADDING_OVERHEAD)])));
            batchBytes += size;
            if (batchBytes >= MEGABYTE || i + 1 == documents.size()) {
                collection.insertMany(batch, new InsertManyOptions().ordered(false));
                batch.clear();
                batchBytes = 0;
            }
        }
    }

    private void await(BooleanSupplier condition) {
        timedOut = timedOut || !poll(condition, BALANCE_TIMEOUT);
    }

    private static boolean poll(BooleanSupplier condition, Duration timeout) {
        long deadline = Clock.SYSTEM.nanos() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (Clock.SYSTEM.nanos() - deadline > 0) {
                return false;
            }
            Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        }
        return true;
    }

    private Verification measure() {
        int shards = analysis.scenario().shards();
        QueryRouting.Tally measured = new QueryRouting.Tally(shards);
        List<Query> replayed = replay(measured);
        QueryRouting.Tally predicted = QueryRouting.of(
                        growth.table(), analysis.data().collection(), replayed, IndexedLookups.NONE, shards)
                .all();
        List<Verification.Comparison> comparisons = new ArrayList<>();
        if (!replayed.isEmpty()) {
            comparisons.add(new Verification.Comparison(
                    "Single-shard queries", predicted.singleShardShare(), measured.singleShardShare()));
            comparisons.add(new Verification.Comparison(
                    "Broadcast queries", predicted.broadcastShare(), measured.broadcastShare()));
            comparisons.add(new Verification.Comparison(
                    "Share of the shards per query", predicted.meanShards() / shards, measured.meanShards() / shards));
        }
        double[] bytes = new double[shards];
        distribution()
                .forEach(shard -> bytes[Growth.shardNumber(new ShardId(shard.getString("shardName")))] =
                        shard.get("ownedSizeBytes", Number.class).doubleValue());
        for (int shard = 0; shard < shards; shard++) {
            comparisons.add(new Verification.Comparison(
                    "Data on " + Growth.shardId(shard),
                    growth.dataShares().get(shard),
                    bytes[shard] / Arrays.stream(bytes).sum()));
        }
        if (timedOut) {
            notes.add("The balancer did not settle within " + BALANCE_TIMEOUT.toMinutes() + " minutes.");
        }
        return new Verification(candidate.key(), replayed.size(), comparisons, notes);
    }

    /** Sends each query's filter through the router with {@code explain}, which names the shards that it reached. */
    private List<Query> replay(QueryRouting.Tally tally) {
        List<Query> queries = new ArrayList<>(analysis.data().queries());
        Collections.shuffle(queries, new SplittableRandom(1));
        List<Query> replayed = new ArrayList<>();
        Map<String, Integer> failures = new TreeMap<>();
        for (Query query : queries.subList(0, Math.min(MAX_REPLAYED, queries.size()))) {
            Document find = new Document("find", COLLECTION)
                    .append("filter", FilterPrinter.print(query.filter()))
                    .append("let", query.variables().toLet());
            query.collation()
                    .or(analysis.data().collection()::collation)
                    .ifPresent(collation -> find.append("collation", collation.toBson()));
            try {
                Document plan = client.getDatabase(DATABASE)
                        .runCommand(new Document("explain", find).append("verbosity", "queryPlanner"))
                        .getEmbedded(List.of("queryPlanner", "winningPlan"), Document.class);
                Set<ShardId> reached = plan.getList("shards", Document.class).stream()
                        .map(shard -> new ShardId(shard.getString("shardName")))
                        .collect(Collectors.toSet());
                tally.add(query, new Target(reached, Optional.ofNullable(plan.getString("whyBroadcast"))));
                replayed.add(query);
            } catch (MongoCommandException e) {
                failures.merge(e.getErrorCodeName(), 1, Integer::sum);
            }
        }
        failures.forEach(
                (code, count) -> notes.add(count + " queries failed with " + code + " and are in neither column."));
        return replayed;
    }

    private List<Document> distribution() {
        return client.getDatabase("admin")
                .aggregate(List.of(
                        new Document("$shardedDataDistribution", new Document()),
                        new Document("$match", new Document("ns", NAMESPACE))))
                .into(new ArrayList<>())
                .getFirst()
                .getList("shards", Document.class);
    }

    private Document admin(Document command) {
        return client.getDatabase("admin").runCommand(command);
    }
}
