package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Estimates the count and time of each query shape over the last five to ten minutes. Thread-safe. */
@NullMarked
final class QueryCosts {
    private static final int MAX_SHAPES = 500;
    private static final int MAX_TEXT_LENGTH = 300;
    private static final int MAX_ARRAY_ELEMENTS = 10;
    private static final long GENERATION_MILLIS = 300_000;

    /** Beyond this many queries in a second, only slow ones and a sample of the others are recorded. */
    private static final int EXACT_PER_SECOND = 200;

    private static final long SLOW_NANOS = 50_000_000;
    private static final int SAMPLE_BITS = 5;

    private record Shape(String namespace, String command, String text) {}

    private record Totals(long count, long nanos) {
        Totals plus(Totals other) {
            return new Totals(count + other.count, nanos + other.nanos);
        }
    }

    private final AtomicInteger recordedThisSecond = new AtomicInteger();
    private Map<Shape, Totals> current = new HashMap<>();
    private Map<Shape, Totals> previous = Map.of();
    private long generation;

    void add(Operation operation, String namespace, Fields fields, long nanos) {
        boolean exact = nanos >= SLOW_NANOS || recordedThisSecond.get() < EXACT_PER_SECOND;
        // Hashing the ID keeps the sample independent of a periodic workload.
        if (exact || (operation.id() * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - SAMPLE_BITS) == 0) {
            long weight = exact ? 1 : 1 << SAMPLE_BITS;
            recordedThisSecond.incrementAndGet();
            record(
                    new Shape(
                            truncate(operation.command().equals("bulkWrite") ? bulkNamespaces(fields) : namespace),
                            operation.command(),
                            truncate(describe(operation.command(), fields))),
                    new Totals(weight, weight * nanos));
        }
    }

    private synchronized void record(Shape shape, Totals totals) {
        if (current.size() >= MAX_SHAPES && !current.containsKey(shape)) {
            current.entrySet().stream()
                    .sorted(Comparator.comparingLong(entry -> entry.getValue().nanos))
                    .limit(MAX_SHAPES / 2)
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(current::remove);
        }
        current.merge(shape, totals, Totals::plus);
    }

    /** Returns the filter or pipeline without its values. A batch is described by its first statement. */
    private static String describe(String command, Fields fields) {
        RawDocument statement = switch (command) {
            case "update", "delete" -> first(fields, command + "s");
            case "bulkWrite" -> first(fields, "ops");
            default -> fields.body();
        };
        StringBuilder text = new StringBuilder();
        for (String name : List.of("filter", "query", "q", "pipeline")) {
            RawCursor value = statement.find(name);
            if (value != null) {
                mask(value, text);
            }
        }
        return text.toString();
    }

    private static RawDocument first(Fields fields, String batch) {
        return fields.documents(batch).flatMap(all -> all.stream().findFirst()).orElse(RawDocument.EMPTY);
    }

    private static String bulkNamespaces(Fields fields) {
        return fields.documents("nsInfo").orElse(List.of()).stream()
                .limit(MAX_ARRAY_ELEMENTS)
                .map(info -> info.get("ns") instanceof BsonString name ? name.getValue() : "")
                .collect(Collectors.joining(", "));
    }

    private static void mask(RawCursor value, StringBuilder text) {
        boolean list =
                value.isArray() && Set.of("pipeline", "$and", "$or", "$nor").contains(value.name());
        if (!list && !value.isDocument()) {
            text.append('?');
            return;
        }
        text.append(list ? '[' : '{');
        int count = 0;
        for (RawCursor child = value.document().cursor();
                text.length() < MAX_TEXT_LENGTH && !(list && count == MAX_ARRAY_ELEMENTS) && child.next();
                count++) {
            text.append(count == 0 ? "" : ", ").append(list ? "" : truncate(child.name()) + ": ");
            mask(child, text);
        }
        text.append(list ? ']' : '}');
    }

    private static String truncate(String text) {
        return text.length() <= MAX_TEXT_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(MAX_TEXT_LENGTH, -1)) + "…";
    }

    synchronized void tick(long nowMillis) {
        recordedThisSecond.set(0);
        if (generation != nowMillis / GENERATION_MILLIS) {
            generation = nowMillis / GENERATION_MILLIS;
            previous = current;
            current = new HashMap<>();
        }
    }

    /** Returns the totals of both generations, so a shape can occur twice. */
    synchronized List<Document> shapes() {
        return Stream.concat(previous.entrySet().stream(), current.entrySet().stream())
                .map(entry -> new Document("ns", entry.getKey().namespace)
                        .append("command", entry.getKey().command)
                        .append("filter", entry.getKey().text)
                        .append("count", entry.getValue().count)
                        .append("totalMicros", entry.getValue().nanos / 1_000))
                .toList();
    }
}
