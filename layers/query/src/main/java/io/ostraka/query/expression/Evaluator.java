package io.ostraka.query.expression;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.Values;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An expression that is prepared for one operation: its fields and variables have slots. A result without a value is
 * {@link Values#MISSING}. Thread-safe.
 */
@NullMarked
public final class Evaluator {
    private final Slots slots;
    private final RunContext context;
    private final ExpressionCompiler.Step root;
    private final int variables;
    private final Expression expression;

    /** The slot of an expression that is a top-level field, or -1. */
    private final int field;

    /** Prepares an expression for documents. */
    public Evaluator(Expression expression, RunContext context) {
        this(expression, new Slots(), context);
    }

    /** Prepares an expression for rows with these slots. */
    public Evaluator(Expression expression, Slots slots, RunContext context) {
        this.slots = slots;
        this.context = context;
        ExpressionCompiler compiler = new ExpressionCompiler(slots, context);
        root = compiler.compile(expression);
        variables = compiler.variableSlots();
        this.expression = expression;
        field = expression instanceof Expression.Field(var path) && path.length() == 1 ? slots.of(path.first()) : -1;
    }

    /** Evaluates an expression that is needed only once. */
    public static BsonValue evaluate(Expression expression, RawDocument document, RunContext context) {
        return expression instanceof Expression.Literal(var constant)
                ? constant
                : new Evaluator(expression, context).evaluate(document);
    }

    /** Returns a value that may be retained. */
    public BsonValue evaluate(RawDocument document) {
        return evaluate(new PipelineRow(slots, document));
    }

    /** Returns a value that may be retained. */
    public BsonValue evaluate(PipelineRow row) {
        if (!needsState()) {
            return Views.detach(view(row));
        }
        try (Evaluation evaluation = new Evaluation(row, row, variables, context)) {
            return Views.detach(root.value(evaluation));
        }
    }

    /** Returns a value that may keep the row's bytes alive, and so must not outlive it. */
    public BsonValue view(PipelineRow row) {
        return view(row, row);
    }

    /** Like {@link #view(PipelineRow)}, for a subdocument of the row that {@code $$ROOT} names. */
    public BsonValue view(PipelineRow current, PipelineRow top) {
        if (!needsState()) {
            return expression instanceof Expression.Literal(var constant) ? constant : current.get(field);
        }
        try (Evaluation evaluation = new Evaluation(current, top, variables, context)) {
            return root.value(evaluation);
        }
    }

    private boolean needsState() {
        return field < 0 && !(expression instanceof Expression.Literal);
    }

    /** Returns the value if the expression is a field that the row holds in encoded form. Otherwise returns null. */
    public @Nullable RawCursor encoded(PipelineRow row) {
        RawCursor value = field < 0 || row.isDecoded(field) ? null : row.find(field);
        // A stored undefined reads as missing.
        return value == null || value.typeByte() == BsonType.UNDEFINED.getValue() ? null : value;
    }
}
