package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.ACCUMULATOR_NOT_SINGLE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.accumulator.ReduceAccumulator;
import io.ostraka.query.accumulator.ScriptAccumulator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.ScriptExpressions;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Parses the accumulators that run JavaScript. */
@NullMarked
final class ScriptAccumulatorParser {
    private ScriptAccumulatorParser() {}

    /** Returns empty for any other operator. */
    static Optional<Stage.Accumulated> parse(String name, String operator, BsonValue argument, Variables variables) {
        return switch (operator) {
            case AccumulatorKind.SCRIPT -> Optional.of(accumulator(name, argument, variables));
            case ReduceAccumulator.NAME -> Optional.of(reduce(name, argument, variables));
            default -> Optional.empty();
        };
    }

    private static Stage.Accumulated reduce(String name, BsonValue argument, Variables variables) {
        Script reduce = ScriptExpressions.mapReduceScript(argument);
        return new Stage.Accumulated(
                name,
                AccumulatorKind.scripted(ReduceAccumulator.NAME, _ -> new ReduceAccumulator(reduce)),
                variables.expression(argument.asDocument().get("input", BsonNull.VALUE)),
                new Expression.Literal(BsonNull.VALUE),
                SortPattern.NATURAL);
    }

    private static Stage.Accumulated accumulator(String name, BsonValue argument, Variables variables) {
        if (argument.isArray()) {
            throw ACCUMULATOR_NOT_SINGLE.because("The $accumulator accumulator is a unary operator");
        }
        if (!(argument instanceof BsonDocument fields)) {
            throw location(
                    4544703, "$accumulator expects an object as an argument; found: %s", Values.typeName(argument));
        }
        Map<String, Script> scripts = new HashMap<>();
        fields.forEach((field, value) -> {
            switch (field) {
                case "init", "accumulate", "merge", "finalize" -> scripts.put(field, script(field, value, variables));
                case "lang" -> checkLanguage(value);
                case "initArgs", "accumulateArgs" -> {}
                default -> throw location(4544706, "$accumulator got an unexpected field: %s", field);
            }
        });
        ScriptAccumulator.Functions functions = new ScriptAccumulator.Functions(
                required(scripts.get("init"), "init", 4544707),
                required(scripts.get("accumulate"), "accumulate", 4544708),
                required(scripts.get("merge"), "merge", 4544709),
                Optional.ofNullable(scripts.get("finalize")));
        BsonValue input = required(fields.get("accumulateArgs"), "accumulateArgs", 4544710);
        Scripts.checkEnabled(AccumulatorKind.SCRIPT);
        return new Stage.Accumulated(
                name,
                AccumulatorKind.scripted(
                        AccumulatorKind.SCRIPT, initArgs -> new ScriptAccumulator(functions, initArgs)),
                variables.expression(input),
                variables.expression(fields.get("initArgs", new BsonArray())),
                SortPattern.NATURAL);
    }

    private static Script script(String field, BsonValue value, Variables variables) {
        if (!(variables.expression(value) instanceof Expression.Literal(var constant))) {
            throw location(4544701, "$accumulator '%s' must be a constant expression", field);
        }
        return new Script(Script.sourceOf(constant)
                .orElseThrow(() -> location(4544702, "$accumulator '%s' must be a String or Code", field)));
    }

    private static void checkLanguage(BsonValue language) {
        if (!language.isString()) {
            throw location(4544704, "$accumulator lang must be a string; found: %s", Values.typeName(language));
        }
        if (!language.asString().getValue().equals("js")) {
            throw location(4544705, "$accumulator only supports lang: 'js'");
        }
    }

    private static <T> T required(@Nullable T value, String field, int code) {
        if (value == null) {
            throw location(code, "$accumulator missing required argument '%s'", field);
        }
        return value;
    }
}
