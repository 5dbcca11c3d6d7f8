package io.ostraka.router.target;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts and times the most recently used shapes of broadcast queries, over the last ten minutes. Thread-safe. */
@NullMarked
public final class BroadcastShapes {
    /** The field with the key of a global index that would target a shape. */
    public static final String INDEX_KEY = "globalIndexKey";

    private static final int MAX_SHAPES = 200;
    private static final int MAX_TEXT_LENGTH = 300;
    private static final int MAX_CAUSE_LENGTH = 500;
    private static final int SLOTS = 20;
    private static final long SLOT_NANOS = 30_000_000_000L;

    /** Why a shape is broadcast, and the key of a global index that would target it. */
    record Cause(String text, Optional<BsonDocument> indexKey) {
        Cause limited() {
            return new Cause(
                    truncate(text), indexKey.filter(key -> RawDocument.of(key).size() <= MAX_CAUSE_LENGTH));
        }
    }

    private record Key(Namespace namespace, Generation generation, String hash) {}

    private record Slot(long number, LongAdder count, LongAdder nanos) {}

    /** @param slots oldest first, and never empty */
    private record Totals(String command, String text, Cause cause, boolean unfiltered, Deque<Slot> slots) {}

    /** In the order of their last use. */
    private final SequencedMap<Key, Totals> shapes = new LinkedHashMap<>(16, 0.75f, true);

    /** Counts a broadcast, and returns the total to which its duration must be added. */
    LongAdder record(RoutingTable table, RequestShape shape, boolean unfiltered, Supplier<Cause> cause, long nowNanos) {
        Key key = new Key(table.namespace(), table.generation(), shape.hash());
        return count(key, null, nowNanos).orElseGet(() -> {
            Totals created = new Totals(
                    shape.command(),
                    shape.text(MAX_TEXT_LENGTH),
                    cause.get().limited(),
                    unfiltered,
                    new ArrayDeque<>());
            return count(key, created, nowNanos).orElseThrow();
        });
    }

    /** Returns empty if the shape is unknown and {@code created} is null. A new shape is described outside the monitor. */
    private synchronized Optional<LongAdder> count(Key key, @Nullable Totals created, long nowNanos) {
        Totals totals = shapes.computeIfAbsent(key, _ -> created);
        if (totals == null) {
            return Optional.empty();
        }
        if (shapes.size() > MAX_SHAPES) {
            shapes.pollFirstEntry();
        }
        Deque<Slot> slots = totals.slots();
        long number = Math.floorDiv(nowNanos, SLOT_NANOS);
        if (slots.isEmpty() || slots.getLast().number() < number) {
            expire(slots, nowNanos);
            slots.add(new Slot(number, new LongAdder(), new LongAdder()));
            while (number - shapes.firstEntry().getValue().slots().getLast().number() >= SLOTS) {
                shapes.pollFirstEntry();
            }
        }
        slots.getLast().count().increment();
        return Optional.of(slots.getLast().nanos());
    }

    private static void expire(Deque<Slot> slots, long nowNanos) {
        slots.removeIf(slot -> Math.floorDiv(nowNanos, SLOT_NANOS) - slot.number() >= SLOTS);
    }

    private static String truncate(String text) {
        return text.codePointCount(0, text.length()) <= MAX_CAUSE_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_CAUSE_LENGTH)) + "…";
    }

    /** Returns the shapes that ran in the last ten minutes, and forgets the others. */
    public synchronized List<BsonDocument> recent(long nowNanos) {
        shapes.values().forEach(totals -> expire(totals.slots(), nowNanos));
        shapes.values().removeIf(totals -> totals.slots().isEmpty());
        List<BsonDocument> recent = new ArrayList<>();
        shapes.forEach((shape, totals) -> recent.add(describe(shape, totals)));
        return recent;
    }

    private static BsonDocument describe(Key shape, Totals totals) {
        long count = 0;
        long nanos = 0;
        for (Slot slot : totals.slots()) {
            count += slot.count().sum();
            nanos += slot.nanos().sum();
        }
        Document described = new Document("ns", shape.namespace().toString())
                .append("timestamp", shape.generation().timestamp())
                .append("command", totals.command())
                .append("filter", totals.text())
                .append("queryShapeHash", shape.hash())
                .append("unfiltered", totals.unfiltered())
                .append("cause", totals.cause().text())
                .append("count", count)
                .append("totalMicros", nanos / 1_000);
        totals.cause().indexKey().ifPresent(key -> described.append(INDEX_KEY, key));
        return described.toBsonDocument();
    }
}
