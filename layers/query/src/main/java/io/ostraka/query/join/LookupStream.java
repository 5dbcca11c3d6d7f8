package io.ostraka.query.join;

import static io.ostraka.core.error.ErrorCode.LOOKUP_TOO_BIG;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.stage.SubPipeline;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs {@code $lookup}: adds an array of foreign matches to each document. */
@NullMarked
public final class LookupStream extends RowStream {
    /** A larger row is encoded first. It may keep a whole unwound array alive, which would leave no room for a batch. */
    private static final int MAX_CHANGED_ROW_BYTES = 4 << 10;

    /** Rows of an {@code $unwind} keep sharing their values if a copy would be larger than this. */
    private static final int MAX_COPIED_BYTES = 16 << 10;

    private final OperatorMemory memory;

    private final Stage.Lookup stage;
    private final CandidateStages candidateStages;
    private final Optional<LookupBatcher> ahead;
    private final RowStream input;
    private final RunContext context;
    private final FieldSetter as;
    private final Function<PipelineRow, Map<String, BsonValue>> let;
    private final Optional<Function<PipelineRow, BsonDocument>> equality;
    private final int uncorrelatedStages;
    private @Nullable RawCursor sameForAll;
    private @Nullable SpillableList<RawDocument> heldForAll;

    /** Whether the subpipeline is random; null until it has run, because it includes the stages of a view. */
    private @Nullable Boolean random;

    public LookupStream(
            Stage.Lookup stage,
            BiFunction<List<RawDocument>, Variables, SubPipeline> parser,
            RowStream rows,
            RunContext context) {
        super(rows.slots(), rows);
        RowStream input = encodingLargeRows(rows);
        let = Variables.prepare(stage.let(), slots(), context);
        equality = stage.equality()
                .map(fields -> JoinValues.local(fields.local(), slots())
                        .andThen(values -> new BsonDocument("$match", JoinValues.filter(fields.foreign(), values))));
        this.as = new FieldSetter(stage.as(), slots());

        this.stage = stage;
        this.memory = new OperatorMemory("$lookup", context);
        this.context = context;
        ahead = LookupBatcher.of(stage, input, context);
        uncorrelatedStages = ahead.isPresent() ? 0 : UncorrelatedPrefix.length(stage);
        candidateStages = new CandidateStages(
                stage,
                ahead.map(batcher -> batcher.key().comparisons()).orElse(null),
                ahead.map(batcher -> batcher.key().rest())
                        .orElse(stage.pipeline()
                                .subList(uncorrelatedStages, stage.pipeline().size())),
                parser,
                context);
        this.input = ahead.isPresent() ? ahead.get() : input;
    }

    private static RowStream encodingLargeRows(RowStream rows) {
        return new RowStream(rows.slots(), rows) {
            @Override
            public @Nullable PipelineRow nextRow() {
                PipelineRow row = rows.nextRow();
                if (row == null || row.size() <= MAX_CHANGED_ROW_BYTES) {
                    return row;
                }
                return row.sharesValues() && row.encodedSize() > MAX_COPIED_BYTES ? row : row.encoded();
            }
        };
    }

    /** Returns the input. Call {@link #matches} for each row before reading the next. */
    public RowStream input() {
        return input;
    }

    @Override
    public @Nullable PipelineRow nextRow() {
        PipelineRow row = input.nextRow();
        if (row == null) {
            return null;
        }
        context.interruption().check();
        as.set(row, joined(row));
        // Each join of a chain enlarges the row, which the next stage may encode.
        memory.holdIfLarge(OperatorMemory.ENCODING_COPIES * row.size());
        memory.hold(sameForAll == null ? 0 : sameForAll.array().length);
        return row;
    }

    private boolean differsByDocument() {
        return stage.equality().isPresent() || !stage.let().isEmpty() || Objects.equals(random, true);
    }

    private RawCursor joined(PipelineRow row) {
        if (differsByDocument()) {
            return read(row);
        }
        if (sameForAll == null) {
            sameForAll = read(row);
        }
        return sameForAll;
    }

    /** Streams a row's matches. Uncorrelated results are read once and cached. */
    public DocumentStream matches(PipelineRow row) {
        if (differsByDocument()) {
            return open(row);
        }
        return DocumentStream.of(heldForAll == null ? hold(open(row)) : heldForAll);
    }

    private SpillableList<RawDocument> hold(DocumentStream stream) {
        try (stream) {
            SpillableList<RawDocument> held = SpillableList.documents("$lookup", context);
            heldForAll = held;
            BlockingStage.forEach(stream, context, next -> held.add(next.compact()));
            return held;
        }
    }

    /** Returns the output of the uncorrelated stages, unless it is random. */
    private Optional<List<RawDocument>> uncorrelated() {
        if (random == null && heldForAll == null) {
            DocumentStream stream = context.foreign()
                    .read(
                            stage.from(),
                            stage.pipeline().subList(0, uncorrelatedStages),
                            stage.outer().toLet());
            if (!stream.isRandom()) {
                return Optional.of(hold(stream));
            }
            stream.close();
        }
        return Optional.ofNullable(heldForAll);
    }

    private DocumentStream open(PipelineRow row) {
        Optional<List<RawDocument>> found =
                uncorrelatedStages > 0 ? uncorrelated() : ahead.flatMap(LookupBatcher::found);
        Map<String, BsonValue> values = let.apply(row);
        if (found.isPresent()) {
            return candidateStages.open(found.get(), values);
        }
        Variables variables = stage.outer().with(values);
        List<RawDocument> pipeline = new ArrayList<>(stage.pipeline());
        equality.ifPresent(match -> pipeline.add(sourceLength(pipeline), RawDocument.of(match.apply(row))));
        DocumentStream matches = context.foreign().read(stage.from(), pipeline, variables.toLet());
        if (random == null) {
            random = matches.isRandom();
        }
        if (random) {
            ahead.ifPresent(LookupBatcher::stop);
        }
        return matches;
    }

    /** Returns the number of leading stages that produce the documents to join. */
    private static int sourceLength(List<RawDocument> pipeline) {
        for (int i = pipeline.size() - 1; i >= 0; i--) {
            RawDocument each = pipeline.get(i);
            if (SearchQuery.isStage(each)
                    || "$documents".equals(each.firstName())
                    || FusionStep.NAME.equals(each.firstName())) {
                return i + 1;
            }
        }
        return 0;
    }

    private RawCursor read(PipelineRow row) {
        RawBuilder found = new RawBuilder().openArray("");
        int at = 0;
        try (DocumentStream stream = open(row)) {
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
        return found.buildValue();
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
