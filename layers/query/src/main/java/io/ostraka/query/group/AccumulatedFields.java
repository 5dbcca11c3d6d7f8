package io.ostraka.query.group;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.accumulator.RankingAccumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Scope;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Creates and feeds the accumulators of grouping and window stages. */
@NullMarked
public final class AccumulatedFields {
    private AccumulatedFields() {}

    /** Creates an accumulator, whose {@code n} may depend on the group's {@code id}. */
    public static Accumulator make(Stage.Accumulated field, BsonValue id, RunContext context) {
        if (field.parameter() instanceof Expression.Literal(var constant)) {
            return field.kind().make(constant, context.collation());
        }
        RawBuilder key =
                new RawBuilder().elements(id.isDocument() ? RawDocument.of(id.asDocument()) : RawDocument.EMPTY);
        // The initArgs of $accumulator see only the fields of the key.
        RawDocument group = (field.kind().form() == AccumulatorKind.Form.SCRIPT ? key : key.put("_id", id)).build();
        return field.kind().make(Evaluator.evaluate(field.parameter(), new Scope(group, context)), context.collation());
    }

    public static void add(Stage.Accumulated field, Accumulator accumulator, RawDocument document, Scope scope) {
        BsonValue value = Evaluator.evaluate(field.input(), scope);
        accumulator.add(
                field.order().isEmpty()
                        ? value
                        : RankingAccumulator.pair(
                                field.order()
                                        .keyOf(document, scope.context().collation())
                                        .bytes(),
                                value));
    }
}
