package io.ostraka.bench.compare;

import io.ostraka.bench.report.Figure;
import io.ostraka.workload.PipelineGenerator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Compares the CPU time that the servers take for each document of a pipeline: five fixed ones, and others drawn from seeds. */
@NullMarked
final class PipelineComparison {
    private static final int PIPELINES = 20;
    private static final int WARM_UP_PIPELINES = 400;
    private static final int WARM_UP_DOCUMENTS = 2_000;

    /** The operating system counts CPU time in steps of 10 ms. */
    private static final long MIN_NANOS = 1_000_000_000;

    private static final List<String> FIXED = List.of(
            "[{$match: {discount: -1}}]",
            "[{$group: {_id: {c: '$customer', s: '$status'}, a: {$avg: '$total'}, m: {$max: '$discount'}}}, {$skip: 1e9}]",
            "[{$unwind: '$tags'}, {$sortByCount: '$tags'}]",
            "[{$addFields: {net: {$subtract: ['$total', '$discount']}}}, {$set: {big: {$gt: ['$net', 500]}}},"
                    + " {$project: {status: 1, net: 1, big: 1}}, {$match: {net: {$gt: 10}}},"
                    + " {$group: {_id: '$status', n: {$sum: '$net'}}}]",
            "[{$sort: {name: 1}}, {$skip: 1e9}]");

    private final Deployment ours;
    private final Deployment theirs;

    PipelineComparison(Deployment ours, Deployment theirs) {
        this.ours = ours;
        this.theirs = theirs;
    }

    void run(int size, List<Long> seeds) {
        load(Math.min(size, WARM_UP_DOCUMENTS));
        Stream.generate(new PipelineGenerator(-1)::pipeline)
                .limit(WARM_UP_PIPELINES)
                .forEach(pipeline -> send(ours, pipeline));
        load(size);
        FIXED.forEach(pipeline -> compare(pipeline, size));
        for (long seed : seeds) {
            List<Figure> figures = Stream.generate(new PipelineGenerator(seed)::pipeline)
                    .limit(PIPELINES)
                    .map(pipeline -> compare(pipeline, size))
                    .toList();
            System.out.printf(
                    Locale.ROOT,
                    "Seed %d: geometric mean %.2f; lowest %.2f%n",
                    seed,
                    Figure.geometricMean(figures).ratio(),
                    figures.stream().mapToDouble(Figure::ratio).min().orElseThrow());
        }
    }

    private void load(int size) {
        for (Deployment on : List.of(ours, theirs)) {
            PipelineGenerator generator = new PipelineGenerator(0);
            on.collection("generated").drop();
            on.shardOrders("generated", "_id");
            var _ = on.fill("generated", size, id -> RawBsonDocument.parse(generator.document(id)));
            on.processes().awaitIdle();
        }
    }

    private Figure compare(String pipeline, int size) {
        Answers.checkEqual(pipeline, send(ours, pipeline), send(theirs, pipeline));
        Figure figure = Figure.cost(pipeline, "ns", cpuNanos(ours, pipeline) / size, cpuNanos(theirs, pipeline) / size);
        System.out.printf(
                Locale.ROOT,
                "%6.2f %8.0f ns against %8.0f ns  %s%n",
                figure.ratio(),
                figure.ostraka(),
                figure.mongodb(),
                pipeline);
        return figure;
    }

    private static double cpuNanos(Deployment on, String pipeline) {
        long before = on.processes().cpuNanos();
        int rounds = 0;
        for (long start = System.nanoTime(); System.nanoTime() - start < MIN_NANOS; rounds++) {
            var _ = send(on, pipeline);
        }
        return (double) (on.processes().cpuNanos() - before) / rounds;
    }

    private static long send(Deployment on, String pipeline) {
        long documents = GeneratedComparison.send(
                on, RawBsonDocument.parse("{aggregate: 'generated', cursor: {}, pipeline: " + pipeline + "}"));
        if (documents < 0) {
            throw new IllegalStateException("The pipeline " + pipeline + " failed with code " + -documents);
        }
        return documents;
    }
}
