package io.ostraka.query.join;

import static io.ostraka.core.error.ErrorCode.LOOKUP_TOO_BIG;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Scope;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs {@code $lookup}: adds an array of foreign matches to each document. */
@NullMarked
public final class LookupStream implements DocumentStream {
    private final OperatorMemory memory;

    private final Stage.Lookup stage;
    private final Optional<LookupBatcher> ahead;
    private final DocumentStream input;
    private final RunContext context;
    private @Nullable RawDocument sameForAll;
    private @Nullable SpillableList<RawDocument> heldForAll;

    public LookupStream(Stage.Lookup stage, DocumentStream input, RunContext context) {
        this.stage = stage;
        this.memory = new OperatorMemory("$lookup", context);
        this.context = context;
        ahead = LookupBatcher.of(stage, input, context);
        this.input = ahead.isPresent() ? ahead.get() : input;
    }

    /** Returns the input. Call {@link #matches} for each document before reading the next. */
    public DocumentStream documents() {
        return input;
    }

    @Override
    public @Nullable RawDocument next() {
        RawDocument document = input.next();
        if (document == null) {
            return null;
        }
        context.interruption().check();
        RawDocument result = FieldSetter.set(document, stage.as(), joined(document));
        memory.hold(sameForAll == null ? 0 : sameForAll.size());
        return result;
    }

    private RawDocument joined(RawDocument document) {
        if (stage.equality().isPresent() || !stage.let().isEmpty()) {
            return read(document);
        }
        if (sameForAll == null) {
            sameForAll = read(document);
        }
        return sameForAll;
    }

    /** Streams a document's matches. Uncorrelated results are read once and cached. */
    public DocumentStream matches(RawDocument document) {
        if (stage.equality().isPresent() || !stage.let().isEmpty()) {
            return open(document);
        }
        if (heldForAll == null) {
            heldForAll = SpillableList.documents("$lookup", context);
            try (DocumentStream stream = open(document)) {
                for (RawDocument next = stream.next(); next != null; next = stream.next()) {
                    context.interruption().check();
                    heldForAll.add(next.compact());
                }
            }
        }
        return DocumentStream.of(heldForAll);
    }

    private DocumentStream open(RawDocument document) {
        Optional<List<RawDocument>> found = ahead.flatMap(LookupBatcher::found);
        if (found.isPresent()) {
            return DocumentStream.of(found.get());
        }
        Scope scope = new Scope(document, context);
        Map<String, BsonValue> let = Variables.evaluate(stage.let(), scope);
        List<RawDocument> pipeline = new ArrayList<>(stage.pipeline());
        boolean brings =
                !pipeline.isEmpty() && "$documents".equals(pipeline.getFirst().firstName());
        stage.equality().ifPresent(equality -> pipeline.add(brings ? 1 : 0, RawDocument.of(match(equality, document))));
        return context.foreign()
                .read(stage.from(), pipeline, stage.outer().with(let).toLet());
    }

    private RawDocument read(RawDocument document) {
        RawBuilder found = new RawBuilder();
        int at = 0;
        try (DocumentStream stream = open(document)) {
            for (RawDocument next = stream.next(); next != null; next = stream.next()) {
                context.interruption().check();
                memory.hold(OperatorMemory.ENCODING_COPIES * ((long) found.size() + next.size()));
                found.put(Integer.toString(at++), next);
                if (found.size() > ValueSize.MAX_BYTES) {
                    throw LOOKUP_TOO_BIG.because(
                            "Total size of documents in %s matching pipeline's $lookup stage exceeds maximum document"
                                    + " size of %d bytes",
                            stage.from().orElse("$documents"), ValueSize.MAX_BYTES);
                }
            }
        }
        return found.build();
    }

    private static BsonDocument match(Stage.Equality equality, RawDocument document) {
        return new BsonDocument(
                "$match", JoinValues.filter(equality.foreign(), JoinValues.local(document, equality.local())));
    }

    @Override
    public void close() {
        try (input;
                memory) {
            if (heldForAll != null) {
                heldForAll.close();
            }
        }
    }
}
