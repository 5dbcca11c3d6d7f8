package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead for {@code $graphLookup} and explores the graph for a batch of documents with one query per depth. The batch
 * size doubles from one, so that a small limit returns quickly. Searches query whatever was not prefetched.
 */
@NullMarked
public final class GraphPrefetcher implements DocumentStream {
    private static final int MAX_DOCUMENTS = 256;
    private static final long MAX_BYTES = 4 << 20;
    private static final int OVERHEAD_BYTES = 128;

    private final Stage.GraphLookup stage;
    private final DocumentStream input;
    private final RunContext context;
    private final IndexKeys keys;
    private final OperatorMemory memory;
    private final Deque<RawDocument> ahead = new ArrayDeque<>();
    /** All documents whose {@code connectToField} has a value. */
    private final Map<KeyString, List<RawDocument>> matches = new HashMap<>();

    private long bytes;
    private int batchSize = 1;
    private int maxBatchSize;

    public GraphPrefetcher(Stage.GraphLookup stage, DocumentStream input, RunContext context) {
        this.stage = stage;
        this.input = input;
        this.context = context;
        keys = IndexKeys.of(List.of(new IndexField(stage.connectTo(), IndexField.Kind.ASCENDING)), context.collation());
        memory = new OperatorMemory("$graphLookup", context);
        // Other start expressions may fail or be random, so only the search evaluates them.
        maxBatchSize = stage.startWith() instanceof Expression.Field
                        && !stage.connectTo().hasIndex()
                ? MAX_DOCUMENTS
                : 1;
    }

    /** Returns the next input document. */
    @Override
    public @Nullable RawDocument next() {
        if (ahead.isEmpty()) {
            if (bytes > MAX_BYTES / 2) {
                release();
            }
            ahead.addAll(input.batch(batchSize, OperatorMemory.STEP_BYTES));
            if (ahead.size() > 1 && !explore()) {
                release();
                maxBatchSize = ahead.size() / 2;
            }
            batchSize = Math.min(maxBatchSize, 2 * batchSize);
        }
        return ahead.poll();
    }

    /** Returns the documents that a value connects to, or null if they were not prefetched. */
    @Nullable
    List<RawDocument> matches(KeyString value) {
        return matches.get(value);
    }

    /** Returns false if the batch's part of the graph cannot be held. */
    private boolean explore() {
        List<BsonValue> frontier = new ArrayList<>();
        for (RawDocument document : ahead) {
            if (!extend(frontier, GraphLookupExecutor.startValues(stage, document, context))) {
                return false;
            }
        }
        for (long depth = 0; !frontier.isEmpty() && (stage.depthMax() < 0 || depth <= stage.depthMax()); depth++) {
            Map<KeyString, List<RawDocument>> level = new HashMap<>();
            BsonArray values = new BsonArray();
            for (BsonValue value : frontier) {
                if (!value.isNull() && JoinValues.isPlain(value)) {
                    KeyString key = context.collation().key(value);
                    if (!matches.containsKey(key) && level.putIfAbsent(key, new ArrayList<>()) == null) {
                        values.add(value);
                        if (!hold(key.bytes().length)) {
                            return false;
                        }
                    }
                }
            }
            frontier.clear();
            if (!values.isEmpty() && !read(values, level, frontier)) {
                return false;
            }
            matches.putAll(level);
        }
        return true;
    }

    private boolean read(BsonArray values, Map<KeyString, List<RawDocument>> level, List<BsonValue> next) {
        try (DocumentStream stream = GraphLookupExecutor.query(stage, values, context)) {
            for (RawDocument found = stream.next(); found != null; found = stream.next()) {
                context.interruption().check();
                // Without an _id, a search could not recognize a document that two values match.
                if (found.find("_id") == null || !hold(found.size())) {
                    return false;
                }
                RawDocument document = found.compact();
                for (KeyString key : keys.of(document).keys()) {
                    List<RawDocument> same = level.get(key);
                    if (same != null) {
                        same.add(document);
                    }
                }
                if (!extend(next, JoinValues.at(document, stage.connectFrom()))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Adds values to a frontier. Returns false if their decoded form cannot be held. */
    private boolean extend(List<BsonValue> frontier, List<BsonValue> values) {
        ValueSize size = new ValueSize("$graphLookup");
        values.forEach(size::add);
        frontier.addAll(values);
        bytes += size.heapBytes();
        return bytes <= MAX_BYTES && memory.tryHold(bytes);
    }

    private boolean hold(long more) {
        bytes += more + OVERHEAD_BYTES;
        return bytes <= MAX_BYTES && memory.tryHold(bytes);
    }

    private void release() {
        matches.clear();
        bytes = 0;
        memory.close();
    }

    @Override
    public void close() {
        release();
        input.close();
    }
}
