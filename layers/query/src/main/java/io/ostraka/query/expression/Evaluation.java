package io.ostraka.query.expression;

import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The state of one evaluation: the row, the values of variables, and the memory that intermediate results hold. */
@NullMarked
final class Evaluation extends EvaluationMemory {
    private static final BsonValue[] NO_VARIABLES = {};

    final PipelineRow current;
    final PipelineRow top;
    final BsonValue[] variables;

    Evaluation(PipelineRow current, PipelineRow top, int variables, RunContext context) {
        super(context);
        this.current = current;
        this.top = top;
        this.variables = variables == 0 ? NO_VARIABLES : new BsonValue[variables];
    }
}
