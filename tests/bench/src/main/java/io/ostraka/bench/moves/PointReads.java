package io.ostraka.bench.moves;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.bson.Document;

/** Clients that read documents by their {@code _id}, and how long each read took. */
final class PointReads implements AutoCloseable {
    private static final int THREADS = 16;
    private static final long LONGEST_NANOS = 60_000_000_000L;
    private static final int DIGITS = 3;

    private final AtomicBoolean ended = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();
    private final int documents;
    private volatile Histogram now = fresh();

    private PointReads(int documents) {
        this.documents = documents;
    }

    /**
     * An open loop: reads at a fixed rate, whether the ones before have been answered or not. What is late makes those after it
     * late, as it does to users; times count from when a read was due.
     *
     * @param collections read in turn; more than one for several routers
     * @param documents with an {@code _id} from 0
     */
    static PointReads atRate(List<MongoCollection<Document>> collections, int documents, int perSecond) {
        long gap = 1_000_000_000L * THREADS / perSecond;
        long start = System.nanoTime();
        PointReads reads = new PointReads(documents);
        for (int i = 0; i < THREADS; i++) {
            int number = i;
            MongoCollection<Document> from = collections.get(i % collections.size());
            reads.start(random -> {
                for (long due = start + gap * number / THREADS; !reads.ended.get(); due += gap) {
                    long left;
                    while ((left = due - System.nanoTime()) > 0) {
                        LockSupport.parkNanos(left);
                    }
                    reads.read(from, random, due);
                }
            });
        }
        return reads;
    }

    /** A closed loop: each client reads again as soon as it has its answer, so the machine is at its limit. */
    static PointReads atOnce(List<MongoCollection<Document>> collections, int documents) {
        PointReads reads = new PointReads(documents);
        for (int i = 0; i < THREADS; i++) {
            MongoCollection<Document> from = collections.get(i % collections.size());
            reads.start(random -> {
                while (!reads.ended.get()) {
                    reads.read(from, random, System.nanoTime());
                }
            });
        }
        return reads;
    }

    private void start(Consumer<Random> client) {
        Random random = new Random(threads.size());
        threads.add(Thread.ofPlatform().name("reads").start(() -> client.accept(random)));
    }

    private void read(MongoCollection<Document> from, Random random, long due) {
        if (from.find(Filters.eq("_id", random.nextInt(documents))).first() == null) {
            throw new IllegalStateException("a document is missing");
        }
        now.recordValue(Math.min(LONGEST_NANOS, System.nanoTime() - due));
    }

    private static Histogram fresh() {
        return new ConcurrentHistogram(LONGEST_NANOS, DIGITS);
    }

    /** What was measured since this was asked last. */
    Histogram window() {
        Histogram before = now;
        now = fresh();
        return before;
    }

    @Override
    public void close() throws InterruptedException {
        ended.set(true);
        for (Thread thread : threads) {
            thread.join();
        }
    }
}
