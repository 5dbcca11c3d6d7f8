package io.ostraka.query.join;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The equality by which a {@code $lookup} can fetch the candidates of many documents at once.
 *
 * @param local the input's field, or the value of the variable that an {@code $expr} compares
 * @param conditions the leading conditions that are the same for every input document
 * @param comparisons the leading {@code $expr} conditions, if they only compare paths for equality
 * @param rest the stages to run on each document's candidates
 * @param narrows whether those stages can discard candidates, so that a query for one document might read fewer
 */
@NullMarked
record JoinKey(
        FieldPath foreign,
        Function<PipelineRow, List<BsonValue>> local,
        List<BsonDocument> conditions,
        @Nullable BsonValue comparisons,
        List<RawDocument> rest,
        boolean narrows) {
    private static final Set<String> RESHAPING =
            Set.of("$addFields", "$lookup", "$project", "$replaceRoot", "$replaceWith", "$set", "$unset", "$unwind");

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

    /** Whether the later stages of the subpipeline can run on documents that were fetched in advance. */
    static boolean canRunApart(Stage.Lookup stage) {
        return stage.from().isPresent() && !names(stage.source(), NOT_BATCHED);
    }

    /** Returns empty if the subpipeline must query once per document. */
    static Optional<JoinKey> of(Stage.Lookup stage, Slots slots, RunContext context) {
        if (!canRunApart(stage)) {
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
        List<BsonValue> parts = correlated.stream()
                .flatMap(condition -> conjuncts(condition.get("$expr")))
                .toList();
        boolean narrows = !rest.stream().allMatch(each -> RESHAPING.contains(each.firstName()))
                || parts.size() > (stage.equality().isPresent() ? 0 : 1);
        BsonValue comparisons = !parts.isEmpty()
                        && parts.stream()
                                .allMatch(part -> operands(part).findAny().isPresent())
                ? new BsonDocument("$and", new BsonArray(parts))
                : null;
        if (comparisons == null && !correlated.isEmpty()) {
            rest.addFirst(
                    RawDocument.of(new BsonDocument("$match", new BsonDocument("$and", new BsonArray(correlated)))));
        }
        return stage.equality()
                .map(equality -> new JoinKey(
                        equality.foreign(),
                        JoinValues.local(equality.local(), slots),
                        plain,
                        comparisons,
                        rest,
                        narrows))
                .or(() -> parts.stream()
                        .flatMap(JoinKey::operands)
                        .flatMap(pair -> variable(stage, pair).stream()
                                .map(value -> new Evaluator(value, slots, context))
                                .map(value -> new JoinKey(
                                        FieldPath.of(pair.getFirst().substring(1)),
                                        row -> List.of(evaluate(value, row, context)),
                                        plain,
                                        comparisons,
                                        rest,
                                        narrows)))
                        .findFirst())
                .filter(key -> !key.foreign.hasIndex());
    }

    /** Returns the parts of an {@code $expr} that must all hold. Any other condition, given as null, counts as one part. */
    private static Stream<BsonValue> conjuncts(@Nullable BsonValue expression) {
        return expression instanceof BsonDocument call && call.get("$and") instanceof BsonArray parts
                ? parts.stream().flatMap(JoinKey::conjuncts)
                : Stream.of(Objects.requireNonNullElse(expression, BsonNull.VALUE));
    }

    /** Returns the operands of an {@code $eq} of two paths, in both orders. */
    private static Stream<List<String>> operands(BsonValue expression) {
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

    /** If a pair is a foreign field and a path in a {@code let} variable, returns the value that the input gives that path. */
    private static Optional<Expression> variable(Stage.Lookup stage, List<String> pair) {
        if (pair.getFirst().lastIndexOf('$') != 0 || !pair.getLast().startsWith("$$")) {
            return Optional.empty();
        }
        String[] parts = pair.getLast().substring(2).split("\\.", 2);
        Optional<FieldPath> path = parts.length == 1 ? Optional.empty() : Optional.of(FieldPath.of(parts[1]));
        return Optional.ofNullable(stage.let().get(parts[0]))
                .map(value -> new Expression.Let(
                        List.of(new Expression.Entry(parts[0], value)), new Expression.Variable(parts[0], path)));
    }

    /** A value that fails or is large is not batched, so that its error comes only if the document is needed. */
    private static BsonValue evaluate(Evaluator expression, PipelineRow row, RunContext context) {
        try {
            BsonValue value = expression.evaluate(row);
            return JoinValues.isPlain(value) && new ValueSize("let").add(value).bytes() <= 2 * row.size()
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
