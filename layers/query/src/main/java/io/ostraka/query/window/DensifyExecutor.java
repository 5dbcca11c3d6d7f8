package io.ostraka.query.window;

import static io.ostraka.core.error.ErrorCode.DENSIFY_TOO_MANY;
import static io.ostraka.core.error.ErrorCode.location;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.StoredValues;
import io.ostraka.query.value.Values;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs {@code $densify} on each partition. */
@NullMarked
public final class DensifyExecutor implements BlockingStage {
    private static final int MADE_MAX = 500_000;

    private final Stage.Densify stage;
    private final RunContext context;
    private final PartitionSort sort;
    private @Nullable BsonValue least; // Across all partitions; null before the first value.
    private @Nullable BsonValue most;
    private int made;

    public DensifyExecutor(Stage.Densify stage, RunContext context) {
        this.stage = stage;
        this.context = context;

        SortPattern order = new SortPattern(List.of(new SortPattern.Part(stage.field(), false)));
        this.sort = new PartitionSort("$densify", GapParser.partitionKey(stage.partitionBy()), order, context);
    }

    public Iterator<RawDocument> run(DocumentStream input) {
        Iterator<List<RawDocument>> partitions = sort.of(trackingBounds(input));
        if (!partitions.hasNext() && stage.partitionBy().isEmpty()) {
            return densify(List.of());
        }
        return BlockingStage.flat(partitions, this::densify);
    }

    @Override
    public void close() {
        sort.close();
    }

    /** Passes documents through while tracking the minimum and maximum value. */
    private DocumentStream trackingBounds(DocumentStream input) {
        return new DocumentStream() {
            @Override
            public RawDocument next() {
                RawDocument document = input.next();
                if (document != null) {
                    extendBounds(value(document, stage.field()));
                }
                return document;
            }

            @Override
            public void close() {
                input.close();
            }
        };
    }

    private void extendBounds(BsonValue value) {
        if (Values.isNullish(value)) {
            return;
        }
        if (!(stage.unit().isPresent() ? value.isDateTime() : Values.isNumber(value))) {
            throw location(
                    value.isDateTime() || Values.isNumber(value) ? 6053600 : 5733201,
                    "PlanExecutor error during aggregation :: caused by :: Densify field type must be numeric, or a"
                            + " date where there is a unit, but is %s",
                    Values.typeName(value));
        }
        least = least == null || before(value, least) ? value : least;
        most = most == null || before(most, value) ? value : most;
    }

    private static boolean before(BsonValue one, BsonValue other) {
        return ValueOrder.ORDER.compare(one, other) < 0;
    }

    private static BsonValue value(RawDocument document, FieldPath path) {
        RawCursor found = path.find(document);
        return found == null ? Values.MISSING : StoredValues.decode(found);
    }

    /** Lazily interleaves a partition's documents with generated ones. */
    private Iterator<RawDocument> densify(List<RawDocument> partition) {
        Optional<Grid> grid = grid(partition);
        return new Iterator<>() {
            private int at;

            @Override
            public boolean hasNext() {
                return at < partition.size() || (grid.isPresent() && grid.get().isWithin());
            }

            @Override
            public RawDocument next() {
                if (at == partition.size()) {
                    return grid.orElseThrow().make();
                }
                RawDocument document = partition.get(at);
                BsonValue value = value(document, stage.field());
                if (grid.isPresent() && !Values.isNullish(value)) {
                    if (grid.get().isBefore(value)) {
                        return grid.get().make();
                    }
                    grid.get().pass(value);
                }
                at++;
                return document;
            }
        };
    }

    /** Returns the partition's steps, if it has a starting value. Documents without a value sort first. */
    private Optional<Grid> grid(List<RawDocument> partition) {
        RawDocument like = partition.isEmpty() ? RawDocument.EMPTY : partition.getFirst();
        return switch (stage.bounds()) {
            case Stage.Densify.Between(var from, var to) -> Optional.of(new Grid(from, to, false, like));
            case Stage.Densify.Full() ->
                Optional.ofNullable(least)
                        .filter(_ -> !Values.isNullish(value(partition.getLast(), stage.field())))
                        .map(from -> new Grid(from, requireNonNull(most), true, like));
            case Stage.Densify.OfPartition() -> {
                int first = 0;
                while (first < partition.size() && Values.isNullish(value(partition.get(first), stage.field()))) {
                    first++;
                }
                yield first == partition.size()
                        ? Optional.empty()
                        : Optional.of(new Grid(
                                value(partition.get(first), stage.field()),
                                value(partition.getLast(), stage.field()),
                                true,
                                like));
            }
        };
    }

    /** Generates documents for the unoccupied steps of one partition. */
    private final class Grid {

        private final BsonValue to;
        private final boolean inclusive;
        private final RawDocument like;

        private final BsonValue from;
        private BsonValue next;
        private long steps;

        /** Takes the partition fields from the document {@code like}. */
        Grid(BsonValue from, BsonValue to, boolean inclusive, RawDocument like) {

            this.from = from;
            this.to = to;
            this.inclusive = inclusive;
            this.like = like;
            next = from.isDateTime() ? from : Arithmetic.add(from, Arithmetic.zeroLike(stage.step()));
        }

        boolean isWithin() {
            int order = ValueOrder.ORDER.compare(next, to);
            return inclusive ? order <= 0 : order < 0;
        }

        boolean isBefore(BsonValue value) {
            return isWithin() && before(next, value);
        }

        /** Skips a step that a document occupies. */
        void pass(BsonValue value) {
            if (isWithin() && ValueOrder.equal(next, value)) {
                next = value;
                advance();
            }
        }

        RawDocument make() {
            context.interruption().check();
            if (++made > MADE_MAX) {
                throw DENSIFY_TOO_MANY.because(
                        "Generated more than %d documents in $densify; use a greater step", MADE_MAX);
            }
            RawDocument document = RawDocument.EMPTY;
            for (FieldPath path : stage.partitionBy()) {
                BsonValue value = value(like, path);
                if (!Values.isMissing(value)) {
                    document = FieldSetter.set(document, path, value);
                }
            }
            document = FieldSetter.set(document, stage.field(), next);
            advance();
            return document;
        }

        /** A date counts from the start, because a short month would otherwise move all later steps. */
        private void advance() {
            steps++;
            next = stage.unit().isEmpty()
                    ? Arithmetic.add(next, stage.step())
                    : new BsonDateTime(stage.unit()
                            .get()
                            .add(from.asDateTime().getValue(), steps * Values.toLong(stage.step()), DateZone.UTC));
        }
    }
}
