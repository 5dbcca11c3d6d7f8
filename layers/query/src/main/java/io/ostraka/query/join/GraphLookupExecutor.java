package io.ostraka.query.join;

import static io.ostraka.core.error.ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs the breadth-first search of {@code $graphLookup} for one document. */
@NullMarked
public final class GraphLookupExecutor {
    /** The memory overhead of a set entry. */
    private static final int KEY_OVERHEAD_BYTES = 64;

    private static final int BATCH_BYTES = 1 << 20;

    private final Stage.GraphLookup stage;
    private final RunContext context;
    private final GraphPrefetcher prefetched;
    private final Set<KeyString> visited = new HashSet<>();
    private final Set<KeyString> asked = new HashSet<>();
    private final SpillableList<RawDocument> found;
    private final OperatorMemory memory;
    private long keyBytes;

    private GraphLookupExecutor(
            Stage.GraphLookup stage, GraphPrefetcher prefetched, RunContext context, SpillableList<RawDocument> found) {
        this.prefetched = prefetched;
        this.stage = stage;
        this.context = context;
        this.found = found;
        this.memory = new OperatorMemory("$graphLookup", context);
    }

    /** Returns the document with all its matches, which must fit in memory. */
    public static RawDocument apply(
            Stage.GraphLookup stage, RawDocument document, GraphPrefetcher prefetched, RunContext context) {
        try (SpillableList<RawDocument> all = SpillableList.documents("$graphLookup", context.with(SpillSpace.NONE));
                OperatorMemory encoding = new OperatorMemory("$graphLookup", context)) {
            new GraphLookupExecutor(stage, prefetched, context, all).walk(document);
            RawBuilder array = new RawBuilder();
            for (int i = 0; i < all.size(); i++) {
                encoding.hold(OperatorMemory.ENCODING_COPIES
                        * ((long) array.size() + all.get(i).size()));
                array.put(Integer.toString(i), all.get(i));
            }
            return FieldSetter.set(document, stage.as(), array.build());
        }
    }

    /** Streams a document's matches, spilling to disk if needed. */
    public static DocumentStream found(
            Stage.GraphLookup stage, RawDocument document, GraphPrefetcher prefetched, RunContext context) {
        SpillableList<RawDocument> all = SpillableList.documents("$graphLookup", context);
        try {
            new GraphLookupExecutor(stage, prefetched, context, all).walk(document);
        } catch (RuntimeException e) {
            all.close();
            throw e;
        }
        Iterator<RawDocument> each = all.iterator();
        return new DocumentStream() {
            @Override
            public @Nullable RawDocument next() {
                return each.hasNext() ? each.next() : null;
            }

            @Override
            public void close() {
                all.close();
            }
        };
    }

    private void walk(RawDocument document) {
        try (memory) {
            walk(startValues(stage, document, context));
        }
    }

    private void walk(List<BsonValue> start) {
        Map<KeyString, BsonValue> first = new LinkedHashMap<>();
        start.forEach(value -> enter(first, value));
        Map<KeyString, BsonValue> frontier = first;
        for (long depth = 0; !frontier.isEmpty() && (stage.depthMax() < 0 || depth <= stage.depthMax()); depth++) {
            context.interruption().check();
            frontier = expand(frontier, depth);
        }
    }

    /** Adds a value to the frontier unless it was already visited. */
    private void enter(Map<KeyString, BsonValue> frontier, BsonValue value) {
        KeyString key = context.collation().key(value);
        if (asked.add(key)) {
            keep(key);
            frontier.put(key, value);
        }
    }

    /** Accounts for a visited key, which stays in memory. */
    private void keep(KeyString key) {
        keyBytes += key.bytes().length + KEY_OVERHEAD_BYTES;
        memory.hold(2 * keyBytes);
        if (keyBytes > context.limits().groupBytesMax()) {
            throw QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED.because(
                    "The documents visited by $graphLookup exceed the memory limit of %d bytes. Use maxDepth "
                            + "or restrictSearchWithMatch.",
                    context.limits().groupBytesMax());
        }
    }

    /** Queries the frontier in batches that fit into a request, and returns the next frontier. */
    private Map<KeyString, BsonValue> expand(Map<KeyString, BsonValue> frontier, long depth) {
        Map<KeyString, BsonValue> next = new LinkedHashMap<>();
        List<BsonValue> unknown = new ArrayList<>();
        frontier.forEach((key, value) -> {
            List<RawDocument> matches = prefetched.matches(key);
            if (matches == null) {
                unknown.add(value);
            } else {
                matches.forEach(document -> take(document, depth, next));
            }
        });
        for (Iterator<BsonValue> values = unknown.iterator(); values.hasNext(); ) {
            BsonArray batch = new BsonArray();
            ValueSize size = new ValueSize("$graphLookup");
            while (values.hasNext() && size.bytes() < BATCH_BYTES) {
                batch.add(values.next());
                size.add(batch.getLast());
            }
            step(batch, depth, next);
        }
        return next;
    }

    static List<BsonValue> startValues(Stage.GraphLookup stage, RawDocument document, RunContext context) {
        BsonValue start = Evaluator.evaluate(stage.startWith(), document, context);
        return start.isArray() ? start.asArray() : Values.isMissing(start) ? List.of() : List.of(start);
    }

    /** Finds the documents that any of the values connects to. */
    static DocumentStream query(Stage.GraphLookup stage, BsonArray values, RunContext context) {
        BsonArray conditions = new BsonArray(List.of(JoinValues.filter(stage.connectTo(), values)));
        if (values.contains(BsonNull.VALUE)) {
            conditions.add(new BsonDocument(stage.connectTo().text(), new BsonDocument("$exists", BsonBoolean.TRUE)));
        }
        if (!stage.restriction().isEmpty()) {
            conditions.add(stage.restriction());
        }
        BsonValue match = conditions.size() == 1 ? conditions.getFirst() : new BsonDocument("$and", conditions);
        List<RawDocument> pipeline = List.of(RawDocument.of(new BsonDocument("$match", match)));

        return context.foreign()
                .read(Optional.of(stage.from()), pipeline, stage.outer().toLet());
    }

    private void step(BsonArray values, long depth, Map<KeyString, BsonValue> next) {
        try (DocumentStream stream = query(stage, values, context)) {
            for (RawDocument document = stream.next(); document != null; document = stream.next()) {
                context.interruption().check();
                take(document, depth, next);
            }
        }
    }

    private void take(RawDocument document, long depth, Map<KeyString, BsonValue> next) {
        BsonValue id = document.get("_id");
        if (id != null) {
            KeyString key = KeyString.of(id);
            if (!visited.add(key)) {
                return;
            }
            keep(key);
        }
        found.add(
                stage.depthField().isPresent()
                        ? FieldSetter.set(document, stage.depthField().get(), new BsonInt64(depth))
                        : document.compact());
        JoinValues.at(document, stage.connectFrom()).forEach(value -> enter(next, value));
    }
}
