package io.ostraka.query.group;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.accumulator.RankingAccumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Creates and feeds the accumulators of grouping and window stages. */
@NullMarked
public final class AccumulatedFields {
    private static final Expression ROOT = new Expression.Variable("ROOT", Optional.empty());

    private final List<Stage.Accumulated> fields;
    private final Evaluator[] inputs;
    private final List<Function<PipelineRow, KeyString>> sortKeys;

    AccumulatedFields(List<Stage.Accumulated> fields, Slots slots, RunContext context) {
        this.fields = fields;
        sortKeys = fields.stream()
                .map(field -> field.order().keys(slots, context.collation()))
                .toList();
        inputs = fields.stream()
                .map(field -> new Evaluator(field.input(), slots, context))
                .toArray(Evaluator[]::new);
    }

    /** Creates an accumulator, whose {@code n} may depend on the group's {@code id}. */
    public static Accumulator make(Stage.Accumulated field, BsonValue id, RunContext context) {
        if (field.parameter() instanceof Expression.Literal(var constant)) {
            return field.kind().make(constant, context.collation());
        }
        RawBuilder key =
                new RawBuilder().elements(id.isDocument() ? RawDocument.of(id.asDocument()) : RawDocument.EMPTY);
        // The initArgs of $accumulator see only the fields of the key.
        RawDocument group = (field.kind().form() == AccumulatorKind.Form.SCRIPT ? key : key.put("_id", id)).build();
        return field.kind().make(Evaluator.evaluate(field.parameter(), group, context), context.collation());
    }

    BsonValue input(int field, PipelineRow row) {
        return inputs[field].evaluate(row);
    }

    void add(int index, Accumulator accumulator, PipelineRow row) {
        Stage.Accumulated field = fields.get(index);
        // An input that nobody needs is still evaluated if it can fail.
        if (!accumulator.isComplete()
                || !(field.input() instanceof Expression.Field || field.input().equals(ROOT))) {
            BsonValue value = input(index, row);
            accumulator.add(
                    field.order().isEmpty()
                            ? value
                            : RankingAccumulator.pair(
                                    sortKeys.get(index).apply(row).bytes(), value));
        }
    }

    /** Pairs a value with its document's sort key, if the accumulator has an order. */
    public static BsonValue ranked(Stage.Accumulated field, BsonValue value, RawDocument document, RunContext context) {
        return field.order().isEmpty()
                ? value
                : RankingAccumulator.pair(
                        field.order().keyOf(document, context.collation()).bytes(), value);
    }
}
