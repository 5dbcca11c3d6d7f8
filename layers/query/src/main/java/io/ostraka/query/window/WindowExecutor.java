package io.ostraka.query.window;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.group.AccumulatedFields;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.FieldSetter;
import io.ostraka.query.stage.SpillableList;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Runs {@code $setWindowFields} on each partition. All outputs are computed from the unmodified input. */
@NullMarked
public final class WindowExecutor implements BlockingStage {
    private static final String NAME = "$setWindowFields";

    /** Up to this size, recomputing a window is as fast as combining partial states. */
    private static final int SHORT_WINDOW = 32;

    private final Stage.WindowFields stage;
    private final RunContext context;
    private final PartitionSort sort;
    private final IdentityHashMap<Expression, Evaluator> evaluators = new IdentityHashMap<>();
    private final List<SpillableList<BsonValue>> found = new ArrayList<>();

    public WindowExecutor(Stage.WindowFields stage, RunContext context) {
        this.stage = stage;
        this.context = context;
        this.sort = new PartitionSort(NAME, stage.partition(), stage.order(), context);
    }

    public Iterator<RawDocument> run(DocumentStream input) {
        return BlockingStage.flat(sort.of(input), this::changed);
    }

    @Override
    public void close() {
        letGo();
        sort.close();
    }

    private void letGo() {
        found.forEach(SpillableList::close);
        found.clear();
    }

    /** Lazily adds the computed fields to a partition's documents. */
    private Iterator<RawDocument> changed(List<RawDocument> partition) {
        letGo();
        for (Stage.WindowFields.Output output : stage.outputs()) {
            SpillableList<BsonValue> values =
                    SpillableList.values(NAME, context, stage.outputs().size());
            found.add(values);
            find(partition, output.computation(), values::add);
        }
        return new Iterator<>() {
            private int at;

            @Override
            public boolean hasNext() {
                return at < partition.size();
            }

            @Override
            public RawDocument next() {
                RawDocument document = partition.get(at);
                try (OperatorMemory memory = new OperatorMemory(NAME, context)) {
                    for (int i = 0; i < found.size(); i++) {
                        context.interruption().check();
                        BsonValue value = found.get(i).get(at);
                        if (!Values.isMissing(value)) {
                            document = FieldSetter.addField(
                                    document, stage.outputs().get(i).path(), value, context);
                            memory.holdIfLarge((long) OperatorMemory.ENCODING_COPIES * document.size());
                        }
                    }
                }
                at++;
                return document;
            }
        };
    }

    private void find(
            List<RawDocument> partition, Stage.WindowFields.Computation computation, Consumer<BsonValue> values) {
        switch (computation) {
            case Stage.WindowFields.Over over -> over(partition, over, values);
            case Stage.WindowFields.Slope slope -> numbers(partition, values).slopes(slope);
            case Stage.WindowFields.Area area -> numbers(partition, values).areas(area);
            case Stage.WindowFields.Covariance both ->
                numbers(partition, values).covariances(both);
            case Stage.WindowFields.MovingAverage average ->
                numbers(partition, values).averages(average);
            case Stage.WindowFields.Filled(var input, var method) -> {
                if (method == Stage.Fill.Method.LOCF) {
                    numbers(partition, values).carried(input);
                } else {
                    numbers(partition, values).interpolated(input);
                }
            }
            case Stage.WindowFields.Rank rank -> rank(partition, rank.kind(), values);
            case Stage.WindowFields.Shift shift -> shift(partition, shift, values);
        }
    }

    private NumberWindows numbers(List<RawDocument> partition, Consumer<BsonValue> values) {
        return new NumberWindows(partition, sortedBy(), context, this::prepared, values);
    }

    private Evaluator prepared(Expression expression) {
        return evaluators.computeIfAbsent(expression, _ -> new Evaluator(expression, context));
    }

    private Optional<FieldPath> sortedBy() {
        return stage.order().parts().stream().map(SortPattern.Part::path).findFirst();
    }

    /** Accumulates incrementally while the window's start is fixed, and recomputes short windows. */
    private void over(List<RawDocument> partition, Stage.WindowFields.Over over, Consumer<BsonValue> values) {
        WindowBounds places = new WindowBounds(partition, over.window(), sortedBy());
        Accumulator accumulator = AccumulatedFields.make(over.accumulated(), BsonNull.VALUE, context);
        Evaluator input = prepared(over.accumulated().input());
        boolean isSmall = accumulator.isSmall();
        int from = 0;
        int taken = 0;
        BsonValue result = Values.MISSING;
        try (OperatorMemory memory = new OperatorMemory(NAME, context);
                MovingWindow moving = new MovingWindow(partition, over.accumulated(), input, context)) {
            for (int i = 0; i < partition.size(); i++) {
                context.interruption().check();
                places.moveTo(i);
                if (places.from() != from && isSmall && places.to() - places.from() > SHORT_WINDOW) {
                    values.accept(moving.result(places.from(), places.to()));
                    continue;
                }
                if (!Values.isMissing(result) && places.from() == from && places.to() == taken) {
                    values.accept(result);
                    continue;
                }
                if (places.from() != from) {
                    accumulator = AccumulatedFields.make(over.accumulated(), BsonNull.VALUE, context);
                    from = places.from();
                    taken = from;
                }
                for (; taken < places.to(); taken++) {
                    RawDocument document = partition.get(taken);
                    accumulator.add(
                            AccumulatedFields.ranked(over.accumulated(), input.evaluate(document), document, context));
                    memory.hold(accumulator.peakBytes());
                }
                result = over.window().slides() ? accumulator.slidingResult() : accumulator.result();
                // The accumulator continues to modify the container that it returned.
                if (result.isArray()) {
                    result = new BsonArray(result.asArray());
                } else if (result.isDocument()) {
                    result = result.asDocument().clone();
                }
                values.accept(result);
            }
        }
    }

    private void rank(List<RawDocument> partition, Stage.WindowFields.Rank.Kind kind, Consumer<BsonValue> values) {
        KeyString last = null;
        long rank = 0;
        long dense = 0;
        for (int i = 0; i < partition.size(); i++) {
            context.interruption().check();
            KeyString key = stage.order().keyOf(partition.get(i), context.collation());
            if (!key.equals(last)) {
                rank = i + 1L;
                dense++;
                last = key;
            }
            values.accept(Values.integer(
                    switch (kind) {
                        case RANK -> rank;
                        case DENSE_RANK -> dense;
                        case DOCUMENT_NUMBER -> i + 1L;
                    }));
        }
    }

    private void shift(List<RawDocument> partition, Stage.WindowFields.Shift shift, Consumer<BsonValue> values) {
        for (int i = 0; i < partition.size(); i++) {
            context.interruption().check();
            long at = i + shift.by();
            boolean there = at >= 0 && at < partition.size();
            BsonValue value = there ? prepared(shift.output()).evaluate(partition.get((int) at)) : Values.MISSING;
            values.accept(Values.isMissing(value) ? shift.otherwise() : value);
        }
    }
}
