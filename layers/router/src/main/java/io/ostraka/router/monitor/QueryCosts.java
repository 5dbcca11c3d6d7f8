package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Estimates the count and time of each query shape over the last five to ten minutes. Thread-safe. */
@NullMarked
final class QueryCosts {
    private static final int MAX_SHAPES = 500;
    private static final int MAX_TEXT_LENGTH = RequestShape.SHORT_TEXT_LENGTH;
    private static final int MAX_NAMESPACES = 10;
    static final long GENERATION_MILLIS = 300_000;
    private static final int SLOTS = 30;
    private static final long SLOT_MILLIS = GENERATION_MILLIS / SLOTS;

    /** Beyond this many queries in a second, only slow ones and a sample of the others are recorded. */
    private static final int EXACT_PER_SECOND = 200;

    private static final long SLOW_NANOS = 50_000_000;
    private static final int SAMPLE_BITS = 5;

    record Shape(String namespace, String command, String text, String hash) {}

    /** The totals of one generation, overall and for each of its slots. */
    private static final class Totals {
        private final long[] counts = new long[SLOTS];
        private final long[] slotNanos = new long[SLOTS];
        private long count;
        private long nanos;
        private long maxNanos;

        void add(int slot, long queries, long weight, long duration) {
            counts[slot] += queries;
            slotNanos[slot] += weight * duration;
            count += queries;
            nanos += weight * duration;
            maxNanos = Math.max(maxNanos, duration);
        }
    }

    final TenantShapes tenants = new TenantShapes();
    private final AtomicInteger recordedThisSecond = new AtomicInteger();
    private Map<Shape, Totals> current = new HashMap<>();
    private Map<Shape, Totals> previous = Map.of();
    private long generation;
    private int slot;

    void add(Operation operation, String namespace, Fields fields, long nanos) {
        boolean exact = nanos >= SLOW_NANOS || recordedThisSecond.get() < EXACT_PER_SECOND;
        // Hashing the ID keeps the sample independent of a periodic workload.
        if (exact || (operation.id() * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - SAMPLE_BITS) == 0) {
            long weight = exact ? 1 : 1 << SAMPLE_BITS;
            recordedThisSecond.incrementAndGet();
            RequestShape shape = operation.examined().shape().orElseThrow();
            Shape described = new Shape(
                    truncate(operation.command().equals("bulkWrite") ? bulkNamespaces(fields) : namespace),
                    operation.examined().cursor().isPresent() ? shape.command() : operation.command(),
                    shape.text(MAX_TEXT_LENGTH),
                    shape.hash());
            record(described, operation.examined().cursor().isPresent() ? 0 : weight, weight, nanos);
            Optional<Tenant> tenant = operation.examined().tenant();
            if (tenant.isPresent()) {
                tenants.add(tenant.get(), described, operation.client(), weight * nanos);
            }
        }
    }

    /**
     * Adds a command's time.
     *
     * @param queries 0 for a {@code getMore}, which continues a query that has been counted
     * @param weight the number of commands that this one stands for
     */
    synchronized void record(Shape shape, long queries, long weight, long nanos) {
        if (current.size() >= MAX_SHAPES && !current.containsKey(shape)) {
            current.entrySet().stream()
                    .sorted(Comparator.comparingLong(entry -> entry.getValue().nanos))
                    .limit(MAX_SHAPES / 2)
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(current::remove);
        }
        current.computeIfAbsent(shape, _ -> new Totals()).add(slot, queries, weight, nanos);
    }

    private static String bulkNamespaces(Fields fields) {
        return fields.documents("nsInfo").orElse(List.of()).stream()
                .limit(MAX_NAMESPACES)
                .map(info -> info.get("ns") instanceof BsonString name ? name.getValue() : "")
                .collect(Collectors.joining(", "));
    }

    private static String truncate(String text) {
        return truncate(text, MAX_TEXT_LENGTH);
    }

    static String truncate(String text, int length) {
        return text.length() <= length ? text : text.substring(0, text.offsetByCodePoints(length, -1)) + "…";
    }

    synchronized void tick(long nowMillis) {
        recordedThisSecond.set(0);
        slot = (int) (Math.floorMod(nowMillis, GENERATION_MILLIS) / SLOT_MILLIS);
        if (generation != Math.floorDiv(nowMillis, GENERATION_MILLIS)) {
            generation = Math.floorDiv(nowMillis, GENERATION_MILLIS);
            tenants.startGeneration();
            previous = current;
            current = new HashMap<>();
        }
    }

    /**
     * Returns the totals of both generations, so a shape can occur twice.
     *
     * @param history whether to add the counts and times of the completed slots of the last five minutes
     */
    synchronized List<Document> shapes(boolean history) {
        List<Document> shapes = new ArrayList<>();
        previous.forEach((shape, totals) -> shapes.add(describe(shape, totals, history, slot)));
        current.forEach((shape, totals) -> shapes.add(describe(shape, totals, history, slot - SLOTS)));
        return shapes;
    }

    private static Document describe(Shape shape, Totals totals, boolean history, int firstSlot) {
        Document described = new Document("ns", shape.namespace)
                .append("command", shape.command)
                .append("filter", shape.text)
                .append("queryShapeHash", shape.hash)
                .append("count", totals.count)
                .append("totalMicros", totals.nanos / 1_000)
                .append("maxMicros", totals.maxNanos / 1_000);
        return history
                ? described
                        .append("counts", window(totals.counts, firstSlot, 1))
                        .append("micros", window(totals.slotNanos, firstSlot, 1_000))
                : described;
    }

    private static List<Long> window(long[] slots, int first, long unit) {
        return IntStream.range(first, first + SLOTS)
                .mapToObj(i -> i >= 0 && i < SLOTS ? slots[i] / unit : 0L)
                .toList();
    }
}
