package io.ostraka.router.target;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Counts and times the most recently used shapes of broadcast queries. Thread-safe. */
@NullMarked
public final class BroadcastShapes {
    private static final int MAX_SHAPES = 200;
    private static final int MAX_TEXT_LENGTH = 500;
    private static final long RETAINED_NANOS = 600_000_000_000L;

    private record Shape(Namespace namespace, Generation generation, String command, String filter) {}

    private record Totals(String cause, LongAdder count, LongAdder nanos, AtomicLong lastNanos) {}

    private final Map<Shape, Totals> shapes = new ConcurrentHashMap<>();

    void record(RoutingTable table, Filter filter, Supplier<String> cause, Operation operation) {
        Shape shape = new Shape(
                table.namespace(),
                table.generation(),
                operation.command(),
                truncate(mask(FilterPrinter.print(filter))));
        Totals known = shapes.get(shape);
        Totals totals = known != null ? known : create(shape, cause.get(), operation.startedNanos());
        totals.count().increment();
        totals.lastNanos().lazySet(operation.startedNanos());
        operation.examined().chargeDurationTo(totals.nanos());
    }

    private synchronized Totals create(Shape shape, String cause, long now) {
        forgetOld(now);
        if (shapes.size() >= MAX_SHAPES) {
            shapes.remove(Collections.min(
                            shapes.entrySet(),
                            Comparator.comparingLong(
                                    entry -> entry.getValue().lastNanos().get()))
                    .getKey());
        }
        return shapes.computeIfAbsent(
                shape, _ -> new Totals(truncate(cause), new LongAdder(), new LongAdder(), new AtomicLong(now)));
    }

    private void forgetOld(long nowNanos) {
        shapes.values().removeIf(totals -> nowNanos - totals.lastNanos().get() > RETAINED_NANOS);
    }

    private static String mask(BsonValue value) {
        return switch (value) {
            case BsonDocument document when document.size() == 1 && document.containsKey("$eq") -> "?";
            case BsonDocument document ->
                document.entrySet().stream()
                        .map(field -> field.getKey() + ": " + mask(field.getValue()))
                        .sorted()
                        .collect(Collectors.joining(", ", "{", "}"));
            case BsonArray array ->
                array.stream()
                        .map(BroadcastShapes::mask)
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(", ", "[", "]"));
            default -> "?";
        };
    }

    private static String truncate(String text) {
        return text.codePointCount(0, text.length()) <= MAX_TEXT_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_TEXT_LENGTH)) + "…";
    }

    /** Returns the shapes that ran in the last ten minutes, and forgets the others. */
    public synchronized List<BsonDocument> recent(long nowNanos) {
        forgetOld(nowNanos);
        List<BsonDocument> recent = new ArrayList<>();
        shapes.forEach((shape, totals) ->
                recent.add(new Document("ns", shape.namespace().toString())
                        .append("timestamp", shape.generation().timestamp())
                        .append("command", shape.command())
                        .append("filter", shape.filter())
                        .append("cause", totals.cause())
                        .append("count", totals.count().sum())
                        .append("totalMicros", totals.nanos().sum() / 1_000)
                        .toBsonDocument()));
        return recent;
    }
}
