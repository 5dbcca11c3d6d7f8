package io.ostraka.bench.soak;

import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Transfers, replacements and snapshot reads on a data set of constant size, whose totals must never change. Thread-safe. */
@NullMarked
final class SoakLoad implements AutoCloseable {
    static final int ACCOUNTS = 10_000;
    private static final int CLIENTS = 4;
    private static final long PAUSE_NANOS = 200_000_000;

    private final MongoClient client;
    private final MongoCollection<Document> accounts;
    private final List<CompletableFuture<Void>> workers;
    private final List<Long> latencies = new ArrayList<>();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger unknown = new AtomicInteger();
    private final AtomicInteger operations = new AtomicInteger();
    private volatile boolean stopped;

    SoakLoad(MongoClient client) {
        this.client = client;
        accounts = client.getDatabase("soak").getCollection("accounts");
        accounts.createIndex(new Document("balance", 1));
        accounts.insertMany(IntStream.range(0, ACCOUNTS)
                .mapToObj(id -> new Document("_id", id)
                        .append("balance", 0)
                        .append("visits", 0)
                        .append("note", "x".repeat(500)))
                .toList());
        workers = IntStream.range(0, CLIENTS)
                .mapToObj(seed -> CompletableFuture.runAsync(
                        () -> work(new Random(seed)), Thread.ofPlatform().daemon()::start))
                .toList();
    }

    private void work(Random random) {
        while (!stopped) {
            long start = System.nanoTime();
            Bson one = Filters.eq(random.nextInt(ACCOUNTS));
            Bson other = Filters.eq(random.nextInt(ACCOUNTS));
            try (ClientSession session = client.startSession()) {
                switch (random.nextInt(4)) {
                    case 0 ->
                        session.withTransaction(() -> {
                            accounts.updateOne(session, one, Updates.inc("balance", -1));
                            return accounts.updateOne(session, other, Updates.inc("balance", 1));
                        });
                    case 1 ->
                        session.withTransaction(() -> accounts.insertOne(
                                session, Objects.requireNonNull(accounts.findOneAndDelete(session, one))));
                    case 2 ->
                        acknowledged.addAndGet((int) accounts.updateOne(one, Updates.inc("visits", 1))
                                .getModifiedCount());
                    default -> Check.that(accounts.countDocuments(one) == 1, "each account exists once");
                }
            } catch (MongoException e) {
                unknown.incrementAndGet();
                System.out.println("An operation failed: " + e.getMessage());
            }
            synchronized (latencies) {
                latencies.add(System.nanoTime() - start);
                operations.incrementAndGet();
            }
            Clock.SYSTEM.pause(PAUSE_NANOS);
        }
    }

    /** Returns the sorted latencies since the last call. */
    List<Long> takeLatencies() {
        synchronized (latencies) {
            List<Long> sorted = latencies.stream().sorted().toList();
            latencies.clear();
            return sorted;
        }
    }

    /** Throws if a client has seen a wrong result, or a snapshot has the wrong totals. */
    void check() {
        workers.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
        int least = acknowledged.get();
        Document totals = Objects.requireNonNull(accounts.withReadConcern(ReadConcern.SNAPSHOT)
                .aggregate(List.of(Document.parse(
                        "{$group: {_id: 0, n: {$sum: 1}, balance: {$sum: '$balance'}, visits: {$sum: '$visits'}}}")))
                .first());
        int most = acknowledged.get() + unknown.get() + (stopped ? 0 : CLIENTS);
        if (totals.getInteger("n") != ACCOUNTS
                || totals.getInteger("balance") != 0
                || totals.getInteger("visits") < least
                || totals.getInteger("visits") > most) {
            throw new IllegalStateException(
                    "Wrong totals " + totals.toJson() + "; expected " + least + " to " + most + " visits");
        }
    }

    @Override
    public void close() {
        stopped = true;
        workers.forEach(CompletableFuture::join);
        check();
        System.out.println(operations + " operations, of which " + unknown + " failed");
    }
}
