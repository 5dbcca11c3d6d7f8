package io.ostraka.bench.compare;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.bson.BsonInt32;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Compares the throughput and p99 of single operations from 16 threads, just after startup and when warm. */
@NullMarked
final class ConcurrentComparison {
    private static final int THREADS = 16;
    private static final int ROUNDS = 10;
    private static final int ROUND_MILLIS = 600;

    private enum Action {
        FIND,
        INSERT_ONE,
        INCREMENT,
        INSERT_100
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Result(long[] latencies, long nanos, long cpuNanos) {
        static final Result NONE = new Result(new long[0], 0, 0);

        Result plus(Result other) {
            return new Result(
                    LongStream.concat(Arrays.stream(latencies), Arrays.stream(other.latencies))
                            .toArray(),
                    nanos + other.nanos,
                    cpuNanos + other.cpuNanos);
        }

        double perSecond() {
            return latencies.length * 1e9 / nanos;
        }

        double p99Millis() {
            return Arrays.stream(latencies)
                            .sorted()
                            .skip(latencies.length * 99L / 100)
                            .findFirst()
                            .orElseThrow()
                    / 1e6;
        }

        double cpuMicros() {
            return cpuNanos / 1e3 / latencies.length;
        }
    }

    private final Deployment on;
    private final int size;
    private final AtomicInteger inserted = new AtomicInteger();
    private final SplittableRandom seeds = new SplittableRandom(1);
    private final List<RawBsonDocument> templates;

    private ConcurrentComparison(Deployment on, int size) {
        this.on = on;
        this.size = size;
        templates = Orders.range(0, 10_000, id -> Orders.order(id, size));
        on.createOrders("orders", "_id");
        on.createOrders("inserted", "_id");
        var _ = on.fill("orders", size, id -> Orders.order(id, size));
    }

    static void run(Deployment ostraka, Deployment mongodb, int size, int warmUpSeconds) {
        ConcurrentComparison theirs = new ConcurrentComparison(mongodb, size);
        // This also warms up the client, which would otherwise slow whichever side runs first.
        for (Action action : Action.values()) {
            var _ = theirs.measure(action, 2_000);
        }
        ConcurrentComparison ours = new ConcurrentComparison(ostraka, size);

        for (Action action : Action.values()) {
            report(action + ", first 10 s", ours.measure(action, 2_500), theirs.measure(action, 2_500));
        }
        for (int pass = 0; pass < warmUpSeconds / 3; pass++) {
            for (Action action : List.of(Action.FIND, Action.INSERT_ONE, Action.INCREMENT)) {
                var _ = ours.measure(action, 1_000);
            }
        }
        for (Action action : Action.values()) {
            Result our = Result.NONE;
            Result their = Result.NONE;
            for (int round = 0; round < ROUNDS; round++) {
                our = our.plus(ours.measure(action, ROUND_MILLIS));
                their = their.plus(theirs.measure(action, ROUND_MILLIS));
            }
            report(action + ", warm", our, their);
        }
        // Peak memory is compared afterwards, so both sides must hold the same data.
        int most = Math.max(ours.inserted.get(), theirs.inserted.get());
        for (ConcurrentComparison side : List.of(ours, theirs)) {
            while (side.inserted.get() < most) {
                side.perform(Action.INSERT_100, side.seeds);
            }
            Answers.checkEqual("inserts", side.on.collection("inserted").countDocuments(), side.inserted.longValue());
        }
    }

    private static void report(String name, Result ours, Result theirs) {
        System.out.printf(
                Locale.ROOT,
                "%-24s %7.0f/s against %7.0f/s %5.2f; p99 %6.1f against %6.1f ms; server CPU %.0f against %.0f us%n",
                name,
                ours.perSecond(),
                theirs.perSecond(),
                ours.perSecond() / theirs.perSecond(),
                ours.p99Millis(),
                theirs.p99Millis(),
                ours.cpuMicros(),
                theirs.cpuMicros());
    }

    private Result measure(Action action, long millis) {
        long cpu = on.processes().cpuNanos();
        long start = System.nanoTime();
        List<CompletableFuture<LongStream>> threads = seeds.splits(THREADS)
                .map(random -> CompletableFuture.supplyAsync(
                        () -> {
                            LongStream.Builder times = LongStream.builder();
                            for (long now = System.nanoTime();
                                    now - start < millis * 1_000_000;
                                    now = System.nanoTime()) {
                                perform(action, random);
                                times.add(System.nanoTime() - now);
                            }
                            return times.build();
                        },
                        Thread.ofPlatform()::start))
                .toList();
        long[] times = threads.stream().flatMapToLong(CompletableFuture::join).toArray();
        return new Result(times, System.nanoTime() - start, on.processes().cpuNanos() - cpu);
    }

    private void perform(Action action, RandomGenerator random) {
        switch (action) {
            case FIND -> {
                BsonInt32 customer = templates
                        .get(random.nextInt(Math.min(size, templates.size())))
                        .getInt32("customer");
                Answers.checkEqual(
                        "find",
                        customer,
                        Objects.requireNonNull(on.orders()
                                        .find(new Document("customer", customer))
                                        .first())
                                .getInt32("customer"));
            }
            case INSERT_ONE -> on.collection("inserted").insertOne(newOrder(inserted.getAndIncrement()));
            case INCREMENT ->
                Answers.checkEqual(
                        "$inc",
                        1L,
                        on.orders()
                                .updateOne(
                                        new Document("_id", random.nextInt(size)),
                                        new Document("$inc", new Document("views", 1)))
                                .getModifiedCount());
            case INSERT_100 ->
                Answers.checkEqual(
                        "insertMany",
                        100,
                        on.insert("inserted", Orders.range(inserted.getAndAdd(100), 100, this::newOrder)));
        }
    }

    /** Copies a template with another {@code _id}, because generating orders would take CPU time from the servers. */
    private RawBsonDocument newOrder(int id) {
        int idOffset = Integer.BYTES + "_id".length() + 2;
        byte[] bytes =
                templates.get(id % templates.size()).getByteBuffer().array().clone();
        return new RawBsonDocument(ByteBuffer.wrap(bytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(idOffset, id)
                .array());
    }
}
