package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.DOCUMENTS_NOT_OBJECTS;
import static io.ostraka.core.error.ErrorCode.NEW_ROOT_NOT_OBJECT;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.RootChange;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.group.BucketAutoExecutor;
import io.ostraka.query.group.GroupExecutor;
import io.ostraka.query.join.GraphLookupExecutor;
import io.ostraka.query.join.GraphPrefetcher;
import io.ostraka.query.join.LookupStream;
import io.ostraka.query.join.UnionStream;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchCounts;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.BoundedSort;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.sort.SpillForm;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import io.ostraka.query.window.DensifyExecutor;
import io.ostraka.query.window.WindowExecutor;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonValue;

/** Opens stages as streams over streams. */
final class StageStreams {
    /** The fields in which the first half of a sample sends a document and its lot. */
    private static final String LOT = "lot";

    private static final String DRAWN = "document";

    private StageStreams() {}

    static DocumentStream open(Stage stage, DocumentStream input, RunContext context) {
        return switch (stage) {
            case Stage.Match match -> filtering(RowStream.of(input), match.filter(), context);
            case Stage.Project project -> projecting(RowStream.of(input), project.projection(), context);
            case Stage.ReplaceRoot root -> replacingRoot(RowStream.of(input), root, context);
            case Stage.Unwind unwind -> new UnwindStream(unwind, RowStream.of(input), () -> false, context);
            case Stage.Group group -> {
                RowStream rows = RowStream.of(input);
                GroupExecutor run = new GroupExecutor(group, rows.slots(), context);
                yield later(input, () -> run.run(rows), run);
            }
            case Stage.Sort(var by, var limit) -> sorting(RowStream.of(input), by, limit, context);
            case Stage.Limit(var count) -> limiting(RowStream.of(input), count);
            case Stage.Skip(var count) -> skipping(RowStream.of(input), count);
            case Stage.Sample sample -> sampling(input, sample, context);
            case Stage.Search(SearchQuery.Counting query, var _)
            when !query.partial() -> addingCounts(query, input, context);
            case Stage.FromOutside _, Stage.Search _ -> input;
            case Stage.Fusion(var argument, var order) ->
                mapping(input, FusionStep.of(argument, order, context.collation()));
            case Stage.BucketAuto auto -> {
                BucketAutoExecutor run = new BucketAutoExecutor(auto, context);
                yield later(input, () -> run.run(input), run);
            }
            case Stage.WindowFields fields -> {
                WindowExecutor run = new WindowExecutor(fields, context);
                yield later(input, () -> run.run(input), run);
            }
            case Stage.Densify densify -> {
                DensifyExecutor run = new DensifyExecutor(densify, context);
                yield later(input, () -> run.run(input), run);
            }
            case Stage.Fill fill -> {
                WindowExecutor run = new WindowExecutor(fill.asWindows(), context);
                yield later(input, () -> run.run(input), run);
            }
            case Stage.Facet facet -> {
                FacetRun run = new FacetRun(facet, context);
                yield later(input, () -> run.run(input), run);
            }
            case Stage.GraphLookup lookup -> {
                GraphPrefetcher ahead = new GraphPrefetcher(lookup, input, context);
                yield mapping(ahead, document -> GraphLookupExecutor.apply(lookup, document, ahead, context));
            }
            case Stage.Lookup lookup -> new LookupStream(lookup, Pipeline::optimized, RowStream.of(input), context);
            case Stage.Redact redact -> redacting(redact, input, context);
            case Stage.UnionWith union -> new UnionStream(union, input, context);
            case Stage.Out _, Stage.Merge _ ->
                throw new IllegalStateException("what writes is run by whoever opens the rest");
            case Stage.Tell(var metadata, var received) ->
                mapping(
                        input,
                        document ->
                                received ? Metadata.decode(document, metadata) : Metadata.encode(document, metadata));
            case Stage.SortKeys(var by) ->
                mapping(
                        input,
                        document -> Metadata.SORT_KEY.withArray(document, by.valuesOf(document, context.collation())));
            case Stage.Untold _ -> mapping(input, Metadata::without);
            case Stage.GeoNear near -> mapping(input, document -> GeoNearRun.told(near, document));
            case Stage.Documents documents -> literalDocuments(documents, input, context);
        };
    }

    /** A stream whose documents come from another one, which it closes. */
    private abstract static class Over implements DocumentStream {
        final DocumentStream input;

        Over(DocumentStream input) {
            this.input = input;
        }

        @Override
        public void close() {
            input.close();
        }
    }

    private static RowStream filtering(RowStream input, Filter filter, RunContext context) {
        Predicate<PipelineRow> test = FilterCompiler.compile(filter, input.slots(), context);
        return new RowStream(input.slots(), input) {
            @Override
            public PipelineRow nextRow() {
                PipelineRow row = input.nextRow();
                while (row != null && !test.test(row)) {
                    context.interruption().check();
                    row = input.nextRow();
                }
                return row;
            }
        };
    }

    private static RowStream projecting(RowStream input, Projection projection, RunContext context) {
        Projector projector = Projector.of(projection, input.slots(), context);
        return new RowStream(input.slots(), input) {
            @Override
            public PipelineRow nextRow() {
                PipelineRow row = input.nextRow();
                return row == null ? null : projector.apply(row);
            }
        };
    }

    private static DocumentStream replacingRoot(RowStream rows, Stage.ReplaceRoot root, RunContext context) {
        Expression.Entry field = RootChange.of(root.newRoot());
        if (field != null) {
            // Changing one field of the row needs no copy of the others.
            Projection.Branch change =
                    new Projection.Branch(Map.of(field.name(), new Projection.Computed(field.value())));
            return projecting(rows, new Projection(Projection.Mode.EXCLUSION, change, new BsonDocument()), context);
        }
        Evaluator newRoot = new Evaluator(root.newRoot(), rows.slots(), context);
        return new RowStream(new Slots(), rows) {
            @Override
            public PipelineRow nextRow() {
                PipelineRow row = rows.nextRow();
                return row == null ? null : newRoot(newRoot.view(row), row, slots(), context);
            }
        };
    }

    private static DocumentStream sorting(RowStream input, SortPattern by, long limit, RunContext context) {
        BoundedSort<RawDocument> sort = new BoundedSort<>(limit, DocumentForm.INSTANCE, context);
        Function<PipelineRow, KeyString> keys = by.keys(input.slots(), context.collation());
        return later(
                input,
                () -> {
                    SortInput rows = new SortInput(sort, keys, limit > 0);
                    input.forEachRow(context, rows::add);
                    rows.flush();
                    return sort.inOrder();
                },
                sort);
    }

    private static DocumentStream redacting(Stage.Redact redact, DocumentStream input, RunContext context) {
        Slots slots = new Slots();
        Evaluator decider = new Evaluator(redact.decision(), slots, context);
        return new Over(input) {
            @Override
            public RawDocument next() {
                for (RawDocument document = input.next(); document != null; document = input.next()) {
                    context.interruption().check();
                    RawDocument left = new Redacting(decider, slots, document).result();
                    if (left != null) {
                        return left.withMetadata(document.metadata());
                    }
                }
                return null;
            }
        };
    }

    private static DocumentStream mapping(DocumentStream input, UnaryOperator<RawDocument> map) {
        return new Over(input) {
            @Override
            public RawDocument next() {
                RawDocument document = input.next();
                return document == null ? null : map.apply(document);
            }
        };
    }

    private static RowStream limiting(RowStream input, long count) {
        return new RowStream(input.slots(), input) {
            private long left = count;

            @Override
            public PipelineRow nextRow() {
                return left-- > 0 ? input.nextRow() : null;
            }
        };
    }

    private static RowStream skipping(RowStream input, long count) {
        return new RowStream(input.slots(), input) {
            private long left = count;

            @Override
            public PipelineRow nextRow() {
                PipelineRow row = input.nextRow();
                for (; left > 0 && row != null; left--) {
                    row = input.nextRow();
                }
                return row;
            }
        };
    }

    /** A blocking stage, which reads all its input when it is first pulled and releases {@code held} at its end. */
    private static DocumentStream later(DocumentStream input, Supplier<Iterator<RawDocument>> all, BlockingStage held) {
        return new Over(input) {
            private Iterator<RawDocument> iterator;

            @Override
            public RawDocument next() {
                if (iterator == null) {
                    iterator = all.get();
                }
                if (iterator.hasNext()) {
                    return iterator.next();
                }
                // Later stages may need the memory long before the cursor is closed.
                iterator = Collections.emptyIterator();
                held.close();
                return null;
            }

            @Override
            public void close() {
                held.close();
                super.close();
            }
        };
    }

    private static DocumentStream later(
            DocumentStream input, Supplier<Iterator<RawDocument>> all, BoundedSort<?> sort) {
        return later(input, all, (BlockingStage) sort::close);
    }

    /** Documents on disk are their own bytes. */
    enum DocumentForm implements SpillForm<RawDocument> {
        INSTANCE;

        @Override
        public byte[] encode(RawDocument document) {
            return document.pack();
        }

        @Override
        public RawDocument decode(byte[] bytes) {
            return RawDocument.unpack(bytes, 0);
        }
    }

    private static PipelineRow newRoot(BsonValue value, PipelineRow row, Slots slots, RunContext context) {
        if (!value.isDocument()) {
            throw NEW_ROOT_NOT_OBJECT.because(
                    "'newRoot' expression must evaluate to an object, but resulting value was: %s. Type of resulting"
                            + " value: '%s'. Input document: %s",
                    Values.show(value), Values.typeName(value), Values.show(row.whole()));
        }
        try (OperatorMemory memory = new OperatorMemory("$replaceRoot", context)) {
            ValueSize size = new ValueSize("$replaceRoot").add(value);
            memory.hold(size.heapBytes() + OperatorMemory.ENCODING_COPIES * size.bytes());
            BsonDocument fields =
                    row.sharesValues() && size.isMostlyShared() ? Views.shallowCopy(value.asDocument()) : null;
            return fields == null
                    ? new PipelineRow(slots, RawDocument.of(value.asDocument()).withMetadata(row.metadata()))
                    : PipelineRow.sharing(slots, fields, row.metadata());
        }
    }

    private static DocumentStream sampling(DocumentStream input, Stage.Sample sample, RunContext context) {
        BoundedSort<RawDocument> lots = new BoundedSort<>(sample.count(), DocumentForm.INSTANCE, context);
        DocumentStream winners = later(input, () -> sample(input, sample, lots, context), lots);
        boolean wrapped =
                sample.part() == Stage.Group.Part.COMBINE || sample.tells() && sample.part() == Stage.Group.Part.WHOLE;
        return wrapped ? mapping(winners, winner -> unwrap(winner, sample.tells())) : winners;
    }

    /** Each document draws a lot, here or where it came from, and the smallest lots win: all have the same chance. */
    private static Iterator<RawDocument> sample(
            DocumentStream input, Stage.Sample sample, BoundedSort<RawDocument> lots, RunContext context) {
        if (sample.count() == 0) {
            return Collections.emptyIterator();
        }

        boolean drawn = sample.part() == Stage.Group.Part.COMBINE;
        RandomGenerator generator = context.splitRandom();
        DoubleSupplier random =
                sample.population() > 0 ? lowestOf(sample.population(), generator) : generator::nextDouble;
        boolean keepsLot = sample.part() == Stage.Group.Part.PARTIAL || sample.tells() && !drawn;
        BlockingStage.forEach(input, context, document -> {
            BsonValue lot = drawn ? document.get(LOT) : new BsonDouble(random.getAsDouble());
            RawCursor own = drawn ? document.find(DRAWN) : null;
            if (drawn && (lot == null || own == null || !own.isDocument())) {
                throw BAD_VALUE.because("A merging $sample received documents that are not partial sample results");
            }
            RawDocument kept = document;
            if (keepsLot) {
                // Routers of every release expect a shard's metadata within the drawn document.
                RawDocument content = sample.part() == Stage.Group.Part.PARTIAL ? Metadata.encode(document) : document;
                kept = new RawBuilder(document.size() + 64)
                        .put(LOT, lot)
                        .put(DRAWN, content)
                        .build()
                        .withMetadata(content.metadata());
            }
            lots.add(KeyString.of(lot), kept.compact(), kept.sizeWithMetadata());
        });
        return lots.inOrder();
    }

    private static RawDocument unwrap(RawDocument winner, boolean tells) {
        RawDocument document = winner.find(DRAWN).document().compact().withMetadata(winner.metadata());
        return tells ? Metadata.RAND_VAL.with(document, Values.toDouble(winner.get(LOT))) : document;
    }

    private static DocumentStream addingCounts(SearchQuery.Counting query, DocumentStream input, RunContext context) {
        OperatorMemory memory = new OperatorMemory(query.stageName(), context);
        return later(
                input,
                () -> {
                    SearchCounts counts = new SearchCounts(query);
                    BlockingStage.forEach(input, context, partial -> memory.hold(counts.add(partial)));
                    return List.of(counts.total()).iterator();
                },
                memory::close);
    }

    private static DocumentStream literalDocuments(Stage.Documents stage, DocumentStream input, RunContext context) {
        OperatorMemory memory = new OperatorMemory("$documents", context);
        return later(input, () -> documents(stage, memory, context), memory::close);
    }

    private static Iterator<RawDocument> documents(
            Stage.Documents documents, OperatorMemory memory, RunContext context) {
        BsonValue value = Evaluator.evaluate(documents.documents(), RawDocument.EMPTY, context);
        if (!value.isArray() || !value.asArray().stream().allMatch(BsonValue::isDocument)) {
            throw (value.isArray() ? NEW_ROOT_NOT_OBJECT : DOCUMENTS_NOT_OBJECTS)
                    .because("$documents needs an array of objects, not %s", Values.show(value));
        }
        memory.hold(new ValueSize("$documents").add(value).heapBytes());
        return value.asArray().stream()
                .map(each -> RawDocument.of(each.asDocument()))
                .iterator();
    }

    /** Generates, in ascending order, the lowest of {@code population} uniform values, which weights shards by their size. */
    private static DoubleSupplier lowestOf(long population, RandomGenerator random) {
        return new DoubleSupplier() {
            private long remaining = population;
            private double above = 1;

            @Override
            public double getAsDouble() {
                above *= Math.pow(random.nextDouble(), 1.0 / remaining--);
                return 1 - above;
            }
        };
    }
}
