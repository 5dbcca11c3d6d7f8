package io.ostraka.bench.compare;

import com.mongodb.client.model.IndexOptions;
import io.ostraka.bench.report.Figure;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Loads both sides, runs the single-client workloads, and prints MongoDB's time divided by Ostraka's. */
@NullMarked
final class Comparison {
    private static final int LOAD_BATCH = 5_000;
    private static final int CLIENT_WARM_UP_ORDERS = 50_000;
    /** Beyond this number of orders, the other collections stop growing and only a sample is compared at the end. */
    private static final int FULL_SIZE = 1_000_000;

    private final Deployment ours;
    private final Deployment theirs;
    private final List<Figure> figures = new ArrayList<>();

    Comparison(Deployment ours, Deployment theirs) {
        this.ours = ours;
        this.theirs = theirs;
    }

    List<Figure> run(int size, Predicate<String> selected) {
        // The client's own warm-up would otherwise slow whichever side loads first. Both sides get the same.
        for (Deployment on : List.of(theirs, ours)) {
            on.reset();
            var _ = load(on, Math.min(size, CLIENT_WARM_UP_ORDERS));
            on.reset();
            on.processes().awaitIdle();
        }
        report("unordered load", load(ours, size), load(theirs, size));
        List.of(ours, theirs).forEach(on -> loadOthers(on, Math.min(size, FULL_SIZE)));
        List.of(ours, theirs).forEach(on -> on.processes().awaitIdle());
        Stream.of(ReadWorkloads.finds(size), ReadWorkloads.pipelines(), WriteWorkloads.all(size))
                .flatMap(List::stream)
                .filter(workload -> selected.test(workload.name()))
                .forEach(workload -> compare(workload, size));
        Document compared = Document.parse(size > FULL_SIZE ? "{_id: {$gte: " + (size - FULL_SIZE / 10) + "}}" : "{}");
        checkEqual(
                "stored orders",
                Workload.checksum(ours.orders().find(compared), false),
                Workload.checksum(theirs.orders().find(compared), false));
        System.out.printf(
                Locale.ROOT,
                "Geometric mean of %d workloads: %.2f; lowest: %.2f%n",
                figures.size(),
                Figure.geometricMean(figures).ratio(),
                figures.stream().mapToDouble(Figure::ratio).min().orElseThrow());
        return figures;
    }

    List<Figure> runScripts(int size, Predicate<String> selected) {
        List.of(ours, theirs).forEach(on -> {
            var _ = load(on, size);
        });
        ScriptWorkloads.all().stream()
                .filter(workload -> selected.test(workload.name()))
                .forEach(workload -> compare(workload, size));
        return figures;
    }

    /** Loads one side at a time, so that its background work does not slow the other. */
    private static long load(Deployment on, int size) {
        on.shardOrders("orders", "customer");
        // MongoDB maintains indexes that exceed its cache so slowly that users build them after the load.
        boolean indexFirst = size <= FULL_SIZE;
        if (indexFirst) {
            on.indexOrders("orders");
        }
        long nanos = fill(on, "orders", size, id -> Orders.order(id, size));
        if (!indexFirst) {
            long start = System.nanoTime();
            on.indexOrders("orders");
            nanos += System.nanoTime() - start;
        }
        on.processes().awaitIdle();
        return nanos;
    }

    /** Inserts documents and returns the nanoseconds spent waiting for the server. */
    static long fill(Deployment on, String collection, int count, IntFunction<RawBsonDocument> generator) {
        long nanos = 0;
        for (int from = 0; from < count; from += LOAD_BATCH) {
            List<RawBsonDocument> batch = Orders.range(from, Math.min(LOAD_BATCH, count - from), generator);
            long start = System.nanoTime();
            checkEqual("load", on.insert(collection, batch), batch.size());
            nanos += System.nanoTime() - start;
        }
        return nanos;
    }

    private static void loadOthers(Deployment on, int size) {
        on.run("{create: 'readings', timeseries: {timeField: 'at', metaField: 'sensor'}}");
        on.run("{create: 'log', capped: true, size: 100000}");
        on.run("{create: 'summaries', viewOn: 'orders', pipeline: [{$project: {total: 1, lines: {$size: '$items'}}}]}");
        on.collection("counters").createIndex(new Document("name", 1), new IndexOptions().unique(true));
        on.collection("jobs").createIndex(new Document("at", 1));
        var _ = fill(on, "customers", size / Orders.PER_CUSTOMER, Orders::customer);
        var _ = fill(on, "readings", size / 5, Orders::reading);
        on.collection("customers").createIndex(new Document("about", "text"));
        on.collection("customers").createIndex(new Document("home", "2dsphere"));
    }

    private void compare(Workload workload, int size) {
        Rounds rounds = new Rounds(workload, ours, theirs);
        rounds.run(size > FULL_SIZE);
        report(workload.name(), rounds.ourNanos(), rounds.theirNanos());
        if (!rounds.remark().isEmpty()) {
            System.out.println(rounds.remark());
        }
    }

    static void checkEqual(String name, Object one, Object other) {
        if (!one.equals(other)) {
            throw new IllegalStateException("The answers to '" + name + "' differ: " + one + " and " + other);
        }
    }

    void report(String name, long ourNanos, long theirNanos) {
        figures.add(Figure.cost(name, "ms", ourNanos / 1e6, theirNanos / 1e6));
        System.out.printf(
                Locale.ROOT,
                "%-36s %9.1f ms against %9.1f ms %6.2f%n",
                name,
                ourNanos / 1e6,
                theirNanos / 1e6,
                figures.getLast().ratio());
    }
}
