package io.ostraka.acceptance.power;

import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Projections;
import io.ostraka.acceptance.histories.Workload;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.bson.Document;

/** Inserts documents of varying sizes. Unlike other workloads, it can be checked while its clients run. */
final class SizedInserts implements Workload {
    static final String NAMESPACE = "d.sized";
    private static final int WRITERS = 6;

    private final long seed;
    private final AtomicInteger nextId = new AtomicInteger();
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
    private volatile int maxBytes = 100;
    private volatile Duration pause = Duration.ofMillis(20);

    SizedInserts(long seed) {
        this.seed = seed;
    }

    private static MongoCollection<Document> collection(MongoClient client) {
        return client.getDatabase("d").getCollection("sized");
    }

    /** Sets the largest size of a document, and each client's pause between two inserts. */
    void setLoad(int maxBytes, Duration pause) {
        this.maxBytes = maxBytes;
        this.pause = pause;
    }

    int acknowledged() {
        return acknowledged.size();
    }

    @Override
    public void prepare(MongoClient client) {
        insert(client);
    }

    @Override
    public List<Worker> workers() {
        return Collections.nCopies(WRITERS, this::work);
    }

    private void work(MongoClient client, BooleanSupplier running) {
        while (running.getAsBoolean()) {
            try {
                insert(client);
            } catch (MongoException e) {
                // The outcome is unknown, so the document may or may not exist.
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    /** Inserts one document of random bytes, which no compression shrinks. */
    void insert(MongoClient client) {
        int id = nextId.getAndIncrement();
        SplittableRandom random = new SplittableRandom(seed + id);
        byte[] payload = new byte[random.nextInt(maxBytes)];
        random.nextBytes(payload);
        insert(client, id, payload);
    }

    void insert(MongoClient client, String payload) {
        insert(client, nextId.getAndIncrement(), payload);
    }

    private void insert(MongoClient client, int id, Object payload) {
        collection(client).insertOne(new Document("_id", id).append("payload", payload));
        acknowledged.add(id);
    }

    /** Fails if a document is missing that was acknowledged before this call. */
    @Override
    public void check(MongoClient client, String about) {
        Set<Integer> lost = new TreeSet<>(acknowledged);
        collection(client)
                .withReadConcern(ReadConcern.LINEARIZABLE)
                .find()
                .projection(Projections.include("_id"))
                .batchSize(1_000_000)
                .forEach(document -> lost.remove(document.getInteger("_id")));
        if (!lost.isEmpty()) {
            throw new AssertionError(lost.size() + " acknowledged inserts are lost " + about + ", beginning with "
                    + lost.stream().limit(20).toList());
        }
    }

    @Override
    public String summary() {
        return acknowledged.size() + " inserts acknowledged";
    }
}
