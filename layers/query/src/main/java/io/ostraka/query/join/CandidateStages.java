package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.stage.SubPipeline;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stages that turn the documents that a {@code $lookup} has fetched in advance into one input's matches. Parsing
 * replaces variables with their values, so the stages that use one are parsed for each input. Not thread-safe.
 */
@NullMarked
final class CandidateStages {
    private final Stage.Lookup lookup;
    private final BiFunction<List<RawDocument>, Variables, SubPipeline> parser;
    private final RunContext context;
    private final @Nullable Expression condition;
    private final List<RawDocument> stages;
    private final boolean correlated;
    private @Nullable SubPipeline parsed;

    /** The stages run on the candidates for which {@code condition}, a comparison that cannot fail, holds. */
    CandidateStages(
            Stage.Lookup lookup,
            @Nullable BsonValue condition,
            List<RawDocument> stages,
            BiFunction<List<RawDocument>, Variables, SubPipeline> parser,
            RunContext context) {
        this.lookup = lookup;
        this.parser = parser;
        this.context = context;
        this.stages = stages;
        this.condition = condition == null
                ? null
                : ExpressionParser.parse(condition, lookup.outer(), lookup.let().keySet());
        correlated = stages.stream()
                .anyMatch(
                        stage -> UncorrelatedPrefix.usesAny(stage, lookup.let().keySet()));
    }

    /** Returns the matches of the input that has these variables. */
    DocumentStream open(List<RawDocument> candidates, Map<String, BsonValue> let) {
        DocumentStream matches = DocumentStream.of(matching(candidates, let));
        if (stages.isEmpty()) {
            return matches;
        }
        Variables variables = correlated ? lookup.outer().with(let) : lookup.outer();
        SubPipeline pipeline = parsed == null ? parser.apply(stages, variables) : parsed;
        parsed = correlated ? null : pipeline;
        return ChargedStream.ofPipeline(pipeline.open(matches, context), stages, variables.toLet(), context);
    }

    private List<RawDocument> matching(List<RawDocument> candidates, Map<String, BsonValue> let) {
        if (condition == null) {
            return candidates;
        }
        List<Expression.Entry> values = let.entrySet().stream()
                .map(entry -> new Expression.Entry(entry.getKey(), new Expression.Literal(entry.getValue())))
                .toList();
        Evaluator test = new Evaluator(new Expression.Let(values, condition), context);
        return candidates.stream()
                .filter(candidate -> {
                    context.interruption().check();
                    return Values.isTrue(test.evaluate(candidate));
                })
                .toList();
    }
}
