package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;

/**
 * The documents a {@code $lookup} by one field is for, a few ahead: the other collection is asked once for what belongs to all of
 * them. Without an index that spares a scan for each, on a router a request. One at first and twice as many each time, so that who
 * wants few documents does not wait for many.
 */
final class LookupBatcher implements DocumentStream {
    private static final int DOCUMENTS_MAX = 1_000;
    /** A batch of up to this many documents reserves no memory in advance. */
    private static final int FEW_DOCUMENTS = 16;

    private static final long BYTES_ENOUGH = 4 << 20;
    /** What is held of the other collection; where more belongs to a batch, each of its documents is looked up alone. */
    private static final long FOUND_BYTES_MAX = 16 << 20;

    private final String from;
    private final Stage.Equality equality;
    private final BsonDocument let;
    private final IndexKeys keys;
    private final DocumentTest hasNothing;
    private final DocumentStream input;
    private final RunContext context;
    private final Deque<Waiting> ahead = new ArrayDeque<>();
    private final OperatorMemory memory;
    private Waiting current;
    private int documents = 1;

    /** A document, and what belongs to it; null if that was not asked for. */
    private static final class Waiting {
        private final RawDocument document;
        private List<RawDocument> found;
        private int last;

        private Waiting(RawDocument document) {
            this.document = document;
        }

        /** @param number of the match, from 1: it may belong here for several of its values */
        private void take(RawDocument match, int number) {
            if (last != number) {
                last = number;
                found.add(match);
            }
        }
    }

    private LookupBatcher(
            String from, Stage.Equality equality, BsonDocument let, DocumentStream input, RunContext context) {
        this.from = from;
        this.memory = new OperatorMemory("$lookup", context);
        this.equality = equality;
        this.let = let;
        this.input = input;
        this.context = context;
        keys = IndexKeys.of(
                List.of(new IndexField(equality.foreign(), IndexField.Kind.ASCENDING)), context.collation());
        hasNothing = FilterCompiler.compile(
                FilterParser.parse(new BsonDocument(equality.foreign().text(), BsonNull.VALUE)), context);
    }

    /** Empty for a {@code $lookup} whose pipeline sees what belongs to one document alone, or whose field may be an array's element. */
    static Optional<LookupBatcher> of(Stage.Lookup stage, DocumentStream input, RunContext context) {
        return stage.equality()
                .filter(equality -> stage.from().isPresent()
                        && stage.pipeline().isEmpty()
                        && stage.let().isEmpty()
                        && !equality.foreign().hasIndex())
                .map(equality -> new LookupBatcher(
                        stage.from().get(), equality, stage.outer().toLet(), input, context));
    }

    @Override
    public RawDocument next() {
        if (ahead.isEmpty()) {
            boolean roomy = documents > FEW_DOCUMENTS && memory.tryHold(BYTES_ENOUGH);
            input.batch(documents, roomy ? BYTES_ENOUGH : OperatorMemory.STEP_BYTES)
                    .forEach(document -> ahead.add(new Waiting(document)));
            if (!memory.tryHold(waitingBytes())) {
                documents = 1;
            } else if (ahead.size() > 1) {
                look();
            }
            documents = Math.min(DOCUMENTS_MAX, documents * 2);
        }
        current = ahead.poll();
        return current == null ? null : current.document;
    }

    /** What belongs to the document given last, if it is known by now. */
    Optional<List<RawDocument>> found() {
        return Optional.ofNullable(current.found);
    }

    private long waitingBytes() {
        return ahead.stream().mapToLong(each -> each.document.size()).sum();
    }

    private void look() {
        Map<KeyString, Collection<Waiting>> wanted = new HashMap<>();
        Collection<Waiting> withoutValue = new ArrayList<>();
        BsonArray values = new BsonArray();
        for (Waiting each : ahead) {
            Optional<List<BsonValue>> local = local(each.document);
            if (local.isEmpty()) {
                continue;
            }
            each.found = new ArrayList<>();
            for (BsonValue value : local.get()) {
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

    /** @return false if there is too much of it to be held */
    private boolean read(
            BsonArray values, Map<KeyString, Collection<Waiting>> wanted, Collection<Waiting> withoutValue) {
        BsonDocument match = new BsonDocument(equality.foreign().text(), new BsonDocument("$in", values));
        List<RawDocument> pipeline = List.of(RawDocument.of(new BsonDocument("$match", match)));
        long bytes = 0;
        long waiting = waitingBytes();
        int count = 0;
        try (DocumentStream stream = context.foreign().read(Optional.of(from), pipeline, let)) {
            for (RawDocument next = stream.next(); next != null; next = stream.next()) {
                context.interruption().check();
                RawDocument document = next.compact();
                int number = ++count;
                bytes += document.size();
                if (bytes > FOUND_BYTES_MAX || !memory.tryHold(waiting + bytes)) {
                    return false;
                }
                for (KeyString key : keys.of(document).keys()) {
                    Collection<Waiting> takers = wanted.getOrDefault(key, List.of());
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

    /** What a document looks for; empty if that is more than a few plain values. */
    private Optional<List<BsonValue>> local(RawDocument document) {
        return Optional.of(JoinValues.local(document, equality.local()))
                .filter(all -> all.stream().allMatch(LookupBatcher::isPlain));
    }

    /** Whether a document that has this value has it as a key, and only such a document. */
    private static boolean isPlain(BsonValue value) {
        return switch (value.getBsonType()) {
            case NULL, DOUBLE, INT32, INT64, DECIMAL128, STRING, OBJECT_ID, BOOLEAN, DATE_TIME, BINARY, TIMESTAMP ->
                true;
            default -> false;
        };
    }

    @Override
    public void close() {
        memory.close();
        input.close();
    }
}
