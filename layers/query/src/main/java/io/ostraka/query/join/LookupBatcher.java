package io.ostraka.query.join;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowSizes;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead for an equality {@code $lookup} and queries the foreign collection once per batch, which saves scans and
 * network requests. The first batch holds a page of results and later ones double, so that a small limit returns quickly.
 */
@NullMarked
final class LookupBatcher extends RowStream {
    private static final int DOCUMENTS_MAX = 1_000;
    /** A batch of up to this many documents reserves no memory in advance. */
    private static final int FEW_DOCUMENTS = 16;

    private static final long BYTES_ENOUGH = 4 << 20;
    /** The limit on a batch's matches. Beyond it, each document is looked up separately. */
    private static final long FOUND_BYTES_MAX = 16 << 20;

    /** With more candidates per document, a query of its own can answer a subpipeline sooner, by an index or a limit. */
    private static final int MAX_CANDIDATES = 16;

    private final String from;
    private final JoinKey key;
    private final BsonDocument let;
    private final IndexKeys keys;
    private final DocumentTest hasNothing;
    private final RowStream input;
    private final RunContext context;
    private final Deque<Waiting> ahead = new ArrayDeque<>();
    private final OperatorMemory memory;
    private final RowSizes rowSizes = new RowSizes();
    private @Nullable List<RawDocument> currentMatches;
    private int documents = FEW_DOCUMENTS;
    private long waitingBytes;
    private boolean stopped;

    /** An input row and its matches, which are null if they were not fetched. */
    private static final class Waiting {
        private final PipelineRow row;
        private @Nullable List<BsonValue> values;
        private @Nullable List<RawDocument> found;
        private int last;

        private Waiting(PipelineRow row) {
            this.row = row;
        }

        /** Adds a match once, even if several of its values match; {@code number} identifies it, from 1. */
        private void take(RawDocument match, int number) {
            if (last != number) {
                last = number;
                requireNonNull(found).add(match);
            }
        }
    }

    private LookupBatcher(String from, JoinKey key, BsonDocument let, RowStream input, RunContext context) {
        super(input.slots(), input);
        this.from = from;
        this.memory = new OperatorMemory("$lookup", context);
        this.key = key;
        this.let = let;
        this.input = input;
        this.context = context;
        keys = IndexKeys.of(List.of(new IndexField(key.foreign(), IndexField.Kind.ASCENDING)), context.collation());
        hasNothing = FilterCompiler.compile(
                FilterParser.parse(new BsonDocument(key.foreign().text(), BsonNull.VALUE)), context);
    }

    /** Returns empty if the subpipeline must run per document, or if the field may be an array position. */
    static Optional<LookupBatcher> of(Stage.Lookup stage, RowStream input, RunContext context) {
        return JoinKey.of(stage, input.slots(), context)
                .map(key -> new LookupBatcher(
                        stage.from().orElseThrow(), key, stage.outer().toLet(), input, context));
    }

    JoinKey key() {
        return key;
    }

    /** Leaves all later documents to be looked up separately. */
    void stop() {
        stopped = true;
    }

    @Override
    public @Nullable PipelineRow nextRow() {
        if (ahead.isEmpty()) {
            documents = stopped ? 1 : documents;
            boolean roomy = documents > FEW_DOCUMENTS && memory.tryHold(BYTES_ENOUGH);
            readAhead(roomy ? BYTES_ENOUGH : OperatorMemory.STEP_BYTES);
            if (ahead.size() <= 1) {
                memory.close(); // A single row does not wait.
            } else if (memory.tryHold(waitingBytes)) {
                fetchMatches();
            } else if (waitingBytes > 2 * BYTES_ENOUGH) {
                memory.hold(waitingBytes); // A large row waits behind the others.
            } else {
                documents = 1;
            }
            documents = Math.min(DOCUMENTS_MAX, documents * 2);
        }
        // The row must not stay here, because later stages add to it.
        Waiting next = ahead.poll();
        currentMatches = next == null ? null : next.found;
        return next == null ? null : next.row;
    }

    /** Returns the matches of the last document, if they were fetched. */
    Optional<List<RawDocument>> found() {
        return Optional.ofNullable(currentMatches);
    }

    private void readAhead(long enoughBytes) {
        waitingBytes = 0;
        while (ahead.size() < documents && waitingBytes < enoughBytes) {
            PipelineRow row = input.nextRow();
            if (row == null) {
                return;
            }
            Waiting waiting = new Waiting(row);
            ahead.add(waiting);
            if (row.sharesValues() && documents > 1) {
                // Each row copies the join values that come from a shared field.
                waitingBytes += heapBytes(local(waiting));
            }
            waitingBytes += rowSizes.addedHeapBytes(row);
        }
    }

    /** Estimates the heap that join values and their keys occupy. */
    private static long heapBytes(List<BsonValue> values) {
        ValueSize size = new ValueSize("$lookup");
        long bytes = 0;
        for (BsonValue value : values) {
            bytes += 2 * size.clear().add(value).heapBytes();
        }
        return bytes;
    }

    private void fetchMatches() {
        Map<KeyString, Collection<Waiting>> wanted = new HashMap<>();
        Collection<Waiting> withoutValue = new ArrayList<>();
        BsonArray values = new BsonArray();
        for (Waiting each : ahead) {
            List<BsonValue> local = local(each);
            if (local.isEmpty()) {
                continue;
            }
            each.found = new ArrayList<>();
            for (BsonValue value : local) {
                Collection<Waiting> same = value.isNull()
                        ? withoutValue
                        : wanted.computeIfAbsent(context.collation().key(value), _ -> new ArrayList<>());
                if (same.isEmpty()) {
                    values.add(value);
                }
                same.add(each);
            }
        }
        if (!values.isEmpty() && !read(values, wanted, withoutValue)) {
            ahead.forEach(each -> each.found = null);
            documents = 1;
        }
    }

    /** Fetches the batch's matches. Returns false if they exceed the limit. */
    private boolean read(
            BsonArray values, Map<KeyString, Collection<Waiting>> wanted, Collection<Waiting> withoutValue) {
        BsonDocument match = new BsonDocument(key.foreign().text(), new BsonDocument("$in", values));
        List<RawDocument> pipeline = Stream.concat(Stream.of(match), key.conditions().stream())
                .map(condition -> RawDocument.of(new BsonDocument("$match", condition)))
                .toList();
        long bytes = 0;
        int count = 0;
        try (DocumentStream stream = context.foreign().read(Optional.of(from), pipeline, let)) {
            for (RawDocument next = stream.next(); next != null; next = stream.next()) {
                context.interruption().check();
                RawDocument document = next.compact();
                int number = ++count;
                bytes += document.size();
                stopped |= key.narrows() && count > MAX_CANDIDATES * (values.size() + 2);
                if (stopped || bytes > FOUND_BYTES_MAX || !memory.tryHold(waitingBytes + bytes)) {
                    return false;
                }
                for (KeyString value : keys.of(document).keys()) {
                    Collection<Waiting> takers = wanted.getOrDefault(value, List.of());
                    bytes += (long) Integer.BYTES * takers.size();
                    takers.forEach(each -> each.take(document, number));
                }
                if (!withoutValue.isEmpty() && hasNothing.test(document)) {
                    bytes += (long) Integer.BYTES * withoutValue.size();
                    withoutValue.forEach(each -> each.take(document, number));
                }
            }
        }
        return true;
    }

    /** Returns a row's join values, or none unless all are plain. */
    private List<BsonValue> local(Waiting waiting) {
        if (waiting.values == null) {
            List<BsonValue> all = key.local().apply(waiting.row);
            waiting.values = all.stream().allMatch(JoinValues::isPlain) ? all : List.of();
        }
        return waiting.values;
    }

    @Override
    public void close() {
        memory.close();
        input.close();
    }
}
