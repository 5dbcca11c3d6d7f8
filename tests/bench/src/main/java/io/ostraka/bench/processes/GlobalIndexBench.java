package io.ostraka.bench.processes;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Updates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Compares global indexes with broadcasts and transactions, and colocated joins with MongoDB's, on 12 shard processes. */
@NullMarked
public final class GlobalIndexBench {
    private static final int SHARDS = 12;
    private static final int DOCUMENTS = 10_000;
    private static final int LINES_PER_ORDER = 3;
    private static final int JOINED_ORDERS = 500;
    private static final int THREADS = 4;
    private static final int ROUNDS = 7;
    private static final int MEASURED_ROUNDS = 3;
    private static final long ROUND_NANOS = 3_000_000_000L;

    private final MongoClient client;
    private final AtomicInteger ids = new AtomicInteger(DOCUMENTS);
    /** Each takes a number below {@link #DOCUMENTS}, and returns whether its result was right. */
    private final Map<String, IntPredicate> workloads = new LinkedHashMap<>();

    private GlobalIndexBench(MongoClient client) {
        this.client = client;
    }

    /** Measures this build, and then the MongoDB in the given directory. */
    public static void run(Optional<Path> mongodb) throws IOException {
        for (Optional<Path> installation : new LinkedHashSet<>(List.of(Optional.<Path>empty(), mongodb))) {
            try (ProcessCluster cluster = new ProcessCluster(installation)) {
                GlobalIndexBench bench = new GlobalIndexBench(cluster.start(SHARDS, 1));
                if (!cluster.runsMongodb()) {
                    bench.addIndexWorkloads();
                }
                bench.addJoin(cluster.runsMongodb() ? "" : ", colocateWith: 'bench.orders'");
                System.out.println(
                        (cluster.runsMongodb() ? "MongoDB" : "Ostraka") + ", operations/s in the last rounds");
                bench.measure();
            }
        }
    }

    private MongoCollection<Document> create(
            String name, String key, String options, int count, IntFunction<Document> documents) {
        ProcessCluster.admin(
                client, "{shardCollection: 'bench." + name + "', key: {" + key + ": 'hashed'}" + options + "}");
        MongoCollection<Document> collection = client.getDatabase("bench").getCollection(name);
        collection.insertMany(
                IntStream.range(0, count).mapToObj(documents).toList(), new InsertManyOptions().ordered(false));
        return collection;
    }

    private static Document user(int id) {
        return new Document("_id", id).append("email", id + "@example.com").append("n", 0);
    }

    private void addIndexWorkloads() {
        for (String kind : List.of("local", "global")) {
            MongoCollection<Document> users = create(kind, "_id", "", DOCUMENTS, GlobalIndexBench::user);
            boolean global = kind.equals("global");
            client.getDatabase("bench")
                    .runCommand(Document.parse(
                            "{createIndexes: '" + kind + "', indexes: [{key: {email: 1}, name: 'email', unique: "
                                    + global + ", global: " + global + "}]}"));
            workloads.put(
                    "find by email, " + kind + " index",
                    id -> users.find(Filters.eq("email", user(id).get("email"))).first() != null);
            workloads.put(
                    "update of another field, " + kind + " index",
                    id -> users.updateOne(Filters.eq("_id", id), Updates.inc("n", 1))
                                    .getModifiedCount()
                            == 1);
            if (global) {
                workloads.put("insert, global index", _ -> insert(users));
            } else {
                workloads.put("transaction of two inserts", _ -> insertTwo(users));
            }
        }
    }

    private boolean insert(MongoCollection<Document> users) {
        return users.insertOne(user(ids.incrementAndGet())).wasAcknowledged();
    }

    private boolean insertTwo(MongoCollection<Document> users) {
        try (ClientSession session = client.startSession()) {
            return session.withTransaction(() -> users.insertOne(session, user(ids.incrementAndGet()))
                            .wasAcknowledged()
                    && users.insertOne(session, user(ids.incrementAndGet())).wasAcknowledged());
        }
    }

    private void addJoin(String colocation) {
        MongoCollection<Document> orders =
                create("orders", "_id", "", DOCUMENTS + JOINED_ORDERS, id -> new Document("_id", id));
        var _ = create(
                "lines",
                "order",
                colocation,
                LINES_PER_ORDER * (DOCUMENTS + JOINED_ORDERS),
                id -> new Document("order", id / LINES_PER_ORDER).append("price", id));
        workloads.put(
                "join of " + JOINED_ORDERS + " orders",
                first -> orders.aggregate(List.of(
                                Aggregates.match(Filters.and(
                                        Filters.gte("_id", first), Filters.lt("_id", first + JOINED_ORDERS))),
                                Aggregates.lookup("lines", "_id", "order", "lines")))
                        .map(order -> order.getList("lines", Document.class).size())
                        .into(new ArrayList<>())
                        .equals(Collections.nCopies(JOINED_ORDERS, LINES_PER_ORDER)));
    }

    /** Alternates the workloads, so that warm-up and noise affect all alike. */
    private void measure() {
        SplittableRandom random = new SplittableRandom(1);
        Map<String, List<String>> rates = new LinkedHashMap<>();
        for (int round = 0; round < ROUNDS; round++) {
            workloads.forEach((name, workload) -> {
                long began = System.nanoTime();
                long count = random
                        .splits(THREADS)
                        .map(own -> CompletableFuture.supplyAsync(
                                () -> repeat(name, workload, own, began), Thread.ofPlatform()::start))
                        .toList()
                        .stream()
                        .mapToLong(CompletableFuture::join)
                        .sum();
                rates.computeIfAbsent(name, _ -> new ArrayList<>())
                        .add(String.format(
                                Locale.ROOT, "%.1f", 1e9 * (double) count / (double) (System.nanoTime() - began)));
            });
        }
        rates.forEach((name, all) -> System.out.println(name + ": " + all.subList(ROUNDS - MEASURED_ROUNDS, ROUNDS)));
    }

    private static long repeat(String name, IntPredicate workload, RandomGenerator random, long began) {
        long count = 0;
        for (; System.nanoTime() - began < ROUND_NANOS; count++) {
            if (!workload.test(random.nextInt(DOCUMENTS))) {
                throw new IllegalStateException("Wrong result: " + name);
            }
        }
        return count;
    }
}
