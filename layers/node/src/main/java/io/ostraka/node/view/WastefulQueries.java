package io.ostraka.node.view;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.plan.IndexableQuery;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Counts the shapes of recent queries that examined far more than they returned. Thread-safe. */
@NullMarked
public final class WastefulQueries {
    /** The number of request shapes that are remembered for each index. */
    public static final int MAX_HASHES = 20;

    private static final int MAX_SHAPES = 100;

    /** An index examines a key and a document for each result, so it can save nine tenths only beyond this ratio. */
    private static final int MIN_RATIO = 20;

    private static final int MIN_EXAMINED = 1_000;

    /** A shape is frequent from about this many queries, and this many keys and documents, in a minute. */
    private static final double FREQUENT_QUERIES = 4;

    private static final double FREQUENT_EXAMINED = 50_000;
    private static final Duration MEMORY = Duration.ofMinutes(1);

    /** The queries that the same index would serve. The counts start again when the collection's indexes change. */
    public record Shape(int collection, List<Long> indexes, String keyPattern, Collation collation) {}

    /** The latest query of a shape, and its work. */
    public record Example(Shape shape, Namespace namespace, IndexableQuery query, long examined, long returned) {}

    private static final class Counts {
        final SequencedSet<String> hashes = new LinkedHashSet<>();
        Example latest;
        long lastOperation;
        double queries;
        double examined;
        Duration idle = Duration.ZERO;

        Counts(Example latest) {
            this.latest = latest;
        }
    }

    private final Map<Shape, Counts> shapes = new HashMap<>();

    static boolean isWasteful(long examined, long returned) {
        return examined >= MIN_EXAMINED && examined / MIN_RATIO >= returned;
    }

    /** Identifies a collection's indexes and their states. */
    public static List<Long> indexesOf(ReadableCollection collection) {
        return collection.indexes().stream()
                .map(index -> 4L * index.ident()
                        + (index.isReady() ? 2 : 0)
                        + (index.definition().hidden() ? 1 : 0))
                .toList();
    }

    void record(
            ReadableCollection collection,
            IndexableQuery query,
            long operation,
            Optional<String> hash,
            long examined,
            long returned) {
        Shape shape = new Shape(
                collection.ident(),
                indexesOf(collection),
                query.keyPatterns().getFirst().toJson(),
                query.collation());
        add(new Example(shape, collection.namespace(), query, examined, returned), operation, hash);
    }

    private synchronized void add(Example example, long operation, Optional<String> hash) {
        if (shapes.size() >= MAX_SHAPES && !shapes.containsKey(example.shape())) {
            shapes.values()
                    .remove(Collections.min(shapes.values(), Comparator.comparingDouble(counts -> counts.examined)));
        }
        Counts counts = shapes.computeIfAbsent(example.shape(), _ -> new Counts(example));
        counts.latest = example;
        hash.ifPresent(counts.hashes::addFirst);
        if (counts.hashes.size() > MAX_HASHES) {
            counts.hashes.removeLast();
        }
        // A join repeats its query for each document, but is only one report.
        counts.queries += counts.lastOperation == operation ? 0 : 1;
        counts.lastOperation = operation;
        counts.examined += example.examined();
        counts.idle = Duration.ZERO;
    }

    /** Returns the hashes of the requests that have lately run a shape, latest first. */
    public synchronized List<String> requestHashes(Shape shape) {
        Counts counts = shapes.get(shape);
        return counts == null ? List.of() : List.copyOf(counts.hashes);
    }

    /** Lets time pass, and returns the frequent shapes, costliest first. */
    public synchronized List<Example> frequentAfter(Duration elapsed) {
        double decay = Math.exp(-(double) elapsed.toMillis() / MEMORY.toMillis());
        for (Counts counts : shapes.values()) {
            counts.queries *= decay;
            counts.examined *= decay;
            counts.idle = counts.idle.plus(elapsed);
        }
        shapes.values().removeIf(counts -> counts.idle.compareTo(MEMORY) > 0);
        return shapes.values().stream()
                .filter(counts -> counts.queries >= FREQUENT_QUERIES && counts.examined >= FREQUENT_EXAMINED)
                .sorted(Comparator.comparingDouble(counts -> -counts.examined))
                .map(counts -> counts.latest)
                .toList();
    }

    synchronized void forget(Set<Integer> idents) {
        shapes.keySet().removeIf(shape -> idents.contains(shape.collection()));
    }
}
