package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The equality by which a {@code $lookup} can fetch the candidates of many documents at once.
 *
 * @param local the input's field, or the value of the variable that an {@code $expr} compares
 * @param conditions the leading conditions that are the same for every input document
 * @param rest the stages to run on each document's candidates
 */
@NullMarked
record JoinKey(
        FieldPath foreign,
        BiFunction<RawDocument, RunContext, List<BsonValue>> local,
        List<BsonDocument> conditions,
        List<RawDocument> rest) {
    /** These need the foreign collection's indexes, or change what a field path means. */
    private static final Set<String> NOT_BATCHED = Set.of(
            "$text",
            "$geoNear",
            "$search",
            "$searchMeta",
            "$scoreFusion",
            "$vectorSearch",
            "$rankFusion",
            "$meta",
            "$rand",
            "$function",
            "CURRENT");

    /** Returns empty if the subpipeline must query once per document. */
    static Optional<JoinKey> of(Stage.Lookup stage) {
        if (stage.from().isEmpty() || names(stage.source(), NOT_BATCHED)) {
            return Optional.empty();
        }
        List<BsonDocument> plain = new ArrayList<>();
        List<BsonDocument> correlated = new ArrayList<>();
        List<RawDocument> rest = new ArrayList<>(stage.pipeline());
        while (!rest.isEmpty() && rest.getFirst().get("$match") instanceof BsonDocument match) {
            rest.removeFirst();
            Stage.Match.conditions(match)
                    .forEach(condition -> (names(condition, Set.of("$expr")) ? correlated : plain).add(condition));
        }
        if (!correlated.isEmpty()) {
            rest.addFirst(
                    RawDocument.of(new BsonDocument("$match", new BsonDocument("$and", new BsonArray(correlated)))));
        }
        return stage.equality()
                .map(equality -> new JoinKey(
                        equality.foreign(), (document, _) -> JoinValues.local(document, equality.local()), plain, rest))
                .or(() -> correlated.stream()
                        .flatMap(condition -> equalities(condition.get("$expr")))
                        .flatMap(pair -> ofVariable(stage, pair, plain, rest).stream())
                        .findFirst())
                .filter(key -> !key.foreign.hasIndex());
    }

    /** Returns the operands of each required {@code $eq} of two paths, in both orders. */
    private static Stream<List<String>> equalities(@Nullable BsonValue expression) {
        if (expression instanceof BsonDocument call && call.get("$and") instanceof BsonArray parts) {
            return parts.stream().flatMap(JoinKey::equalities);
        }
        if (expression instanceof BsonDocument call
                && call.get("$eq") instanceof BsonArray operands
                && operands.stream().allMatch(BsonValue::isString)) {
            List<String> pair = operands.stream()
                    .map(operand -> operand.asString().getValue())
                    .toList();
            return Stream.of(pair, pair.reversed());
        }
        return Stream.empty();
    }

    private static Optional<JoinKey> ofVariable(
            Stage.Lookup stage, List<String> pair, List<BsonDocument> conditions, List<RawDocument> rest) {
        String field = pair.getFirst();
        if (field.lastIndexOf('$') != 0 || !pair.getLast().startsWith("$$")) {
            return Optional.empty();
        }
        return Optional.ofNullable(stage.let().get(pair.getLast().substring(2)))
                .map(value -> new JoinKey(
                        FieldPath.of(field.substring(1)),
                        (document, context) -> List.of(evaluate(value, document, context)),
                        conditions,
                        rest));
    }

    /** A value that fails or is large is not batched, so that its error comes only if the document is needed. */
    private static BsonValue evaluate(Expression expression, RawDocument document, RunContext context) {
        try {
            BsonValue value = Evaluator.evaluate(expression, document, context);
            return JoinValues.isPlain(value) && new ValueSize("let").add(value).bytes() <= 2L * document.size()
                    ? value
                    : Values.MISSING;
        } catch (CommandException failed) {
            context.interruption().check();
            return Values.MISSING;
        }
    }

    private static boolean names(BsonValue value, Set<String> names) {
        return value instanceof BsonDocument document
                ? document.entrySet().stream()
                        .anyMatch(field -> names.contains(field.getKey()) || names(field.getValue(), names))
                : value instanceof BsonArray array && array.stream().anyMatch(element -> names(element, names));
    }
}
