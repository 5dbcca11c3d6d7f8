package io.ostraka.bench.stream;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Opens the streams of one case, inserts at a fixed rate, and checks that each event reaches its stream exactly once. */
@NullMarked
final class WatchedInserts implements AutoCloseable {
    private static final int WRITERS = 32;
    static final int CONCURRENT_OPENS = 50;
    private static final int TIMEOUT_SECONDS = 120;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final AtomicLong NEXT_ID = new AtomicLong();

    /** Both arrays are sorted, in nanoseconds from the sending of an insert: to its reply, and to its event. */
    record Round(double perSecond, long[] latencies, long[] delays) {}

    private record Expected(int stream, long sentAt, Samples delays) {}

    private static final class Samples {
        private final List<Long> values = new ArrayList<>();

        synchronized void add(long value) {
            values.add(value);
        }

        synchronized long[] sorted() {
            return values.stream().mapToLong(Long::longValue).sorted().toArray();
        }
    }

    private final MongoCollection<BsonDocument> target;
    private final WatcherCase watcherCase;
    private final int tenants;
    private final List<Thread> readers = new ArrayList<>();
    private final Map<Long, Expected> undelivered = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private volatile boolean closed;

    WatchedInserts(MongoDatabase writes, WatcherCase watcherCase, int tenants) {
        this.target = writes.getCollection(WatcherCase.COLLECTION, BsonDocument.class);
        this.watcherCase = watcherCase;
        this.tenants = tenants;
    }

    /** Returns once every stream is open. */
    void open(MongoDatabase reads, int awaitMillis) throws InterruptedException {
        Semaphore opening = new Semaphore(CONCURRENT_OPENS);
        AtomicInteger opened = new AtomicInteger();
        for (int i = 0; i < watcherCase.streams(tenants); i++) {
            int stream = i;
            readers.add(start(() -> {
                opening.acquire();
                try (MongoCursor<RawBsonDocument> cursor = reads.getCollection(watcherCase.collection(stream))
                        .watch(watcherCase.pipeline(stream))
                        .maxAwaitTime(awaitMillis, TimeUnit.MILLISECONDS)
                        .withDocumentClass(RawBsonDocument.class)
                        .cursor()) {
                    opened.incrementAndGet();
                    opening.release();
                    while (!closed) {
                        RawBsonDocument event = cursor.tryNext();
                        if (event != null) {
                            receive(stream, event);
                        }
                    }
                } finally {
                    opening.release();
                }
            }));
        }
        await(() -> opened.get() == readers.size(), "not all streams had opened");
    }

    /** Returns once every event has arrived. If the servers cannot keep up, the round has fewer inserts. */
    Round insert(int rate, int seconds) throws InterruptedException {
        Samples latencies = new Samples();
        Samples delays = new Samples();
        AtomicLong next = new AtomicLong();
        long start = System.nanoTime();
        long duration = seconds * SECOND;
        List<Thread> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(start(() -> {
                while (System.nanoTime() - start < duration) {
                    long due = next.getAndIncrement() * SECOND / rate;
                    TimeUnit.NANOSECONDS.sleep(start + Math.min(due, duration) - System.nanoTime());
                    if (due < duration) {
                        latencies.add(insertOne(delays));
                    }
                }
            }));
        }
        for (Thread writer : writers) {
            writer.join();
        }
        long elapsed = System.nanoTime() - start;
        await(undelivered::isEmpty, "not all events had arrived; try a lower rate");
        long[] sorted = latencies.sorted();
        return new Round(sorted.length * 1e9 / elapsed, sorted, delays.sorted());
    }

    private long insertOne(Samples delays) {
        long id = NEXT_ID.getAndIncrement();
        SplittableRandom random = new SplittableRandom(id);
        int key = random.nextInt(tenants);
        int field = random.nextInt(tenants);
        int stream = watcherCase.receiver(key, field);
        long sentAt = System.nanoTime();
        if (stream != WatcherCase.NO_STREAM) {
            undelivered.put(id, new Expected(stream, sentAt, delays));
        }
        target.insertOne(new BsonDocument("_id", new BsonInt64(id))
                .append("key", new BsonInt32(key))
                .append("field", new BsonInt32(field)));
        return System.nanoTime() - sentAt;
    }

    private void receive(int stream, RawBsonDocument event) {
        long now = System.nanoTime();
        undelivered.compute(event.getDocument("documentKey").getInt64("_id").getValue(), (_, expected) -> {
            if (expected == null || expected.stream() != stream) {
                throw new IllegalStateException("Stream " + stream + " received a repeated or wrong event: " + event);
            }
            expected.delays().add(now - expected.sentAt());
            return null;
        });
    }

    private interface Job {
        void run() throws InterruptedException;
    }

    private Thread start(Job job) {
        return Thread.ofVirtual().start(() -> {
            try {
                job.run();
            } catch (InterruptedException | RuntimeException e) {
                failure.compareAndSet(null, new IllegalStateException("Case " + watcherCase + " failed", e));
            }
        });
    }

    private void await(BooleanSupplier condition, String problem) {
        long start = System.nanoTime();
        while (failure.get() == null && !condition.getAsBoolean()) {
            if (System.nanoTime() - start > TIMEOUT_SECONDS * SECOND) {
                throw new IllegalStateException(
                        "Case " + watcherCase + " failed: after " + TIMEOUT_SECONDS + " seconds, " + problem);
            }
            Clock.SYSTEM.pause(5_000_000);
        }
        throwFailure();
    }

    private void throwFailure() {
        RuntimeException first = failure.getAndSet(null);
        if (first != null) {
            throw first;
        }
    }

    /** Closes the streams, and throws if one has failed or received an unexpected event since the last round. */
    @Override
    public void close() {
        closed = true;
        await(() -> readers.stream().noneMatch(Thread::isAlive), "not all streams had closed");
    }
}
