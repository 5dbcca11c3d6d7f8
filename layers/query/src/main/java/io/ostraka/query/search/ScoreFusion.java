package io.ostraka.query.search;

import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** {@code $scoreFusion}: a document scores the weighted average of its normalized scores, or an expression of them. */
@NullMarked
record ScoreFusion(String normalization, Optional<BsonValue> expression, boolean scoreDetails)
        implements HybridSearch.Method {
    private static final String SIGMOID = "{$divide: [1, {$add: [1, {$exp: {$multiply: [-1, '$raw']}}]}]}";
    private static final String EXTREMES = "{$setWindowFields: {output: {min: {$min: '$raw'}, max: {$max: '$raw'}}}}";
    private static final String SCALED = "{$cond: [{$eq: ['$min', '$max']}, 0.0,"
            + " {$divide: [{$subtract: ['$raw', '$min']}, {$subtract: ['$max', '$min']}]}]}";

    static ScoreFusion parse(SearchOptions fusion) {
        String normalization = fusion.object("input")
                .only("pipelines", "normalization")
                .choice("normalization", List.of("none", "sigmoid", "minMaxScaler"));
        return new ScoreFusion(
                normalization,
                fusion.optional("combination").flatMap(ScoreFusion::expression),
                fusion.flag("scoreDetails"));
    }

    private static Optional<BsonValue> expression(SearchOptions combination) {
        boolean custom = combination
                .only("weights", "method", "expression")
                .choice("method", "avg", List.of("avg", "expression"))
                .equals("expression");
        if (custom != combination.has("expression")) {
            throw combination.invalid("expression", "is required for the method 'expression', and only for that");
        }
        if (custom && combination.has("weights")) {
            throw combination.invalid("expression", "cannot be combined with weights");
        }
        return custom ? Optional.of(combination.value("expression")) : Optional.empty();
    }

    @Override
    public boolean keepsDetails() {
        return scoreDetails || expression.isPresent();
    }

    @Override
    public List<BsonDocument> wrap(FusionInput input) {
        BsonDocument raw = input.score()
                .orElseThrow(() -> ErrorCode.BAD_VALUE.because(
                        "Pipeline '%s' of $scoreFusion must start with $search, $vectorSearch or a $match with $text",
                        input.name()));
        List<BsonDocument> stages = new ArrayList<>(input.stages());
        stages.add(new BsonDocument(
                "$replaceWith",
                BsonDocument.parse("{_id: '$_id', document: '$$ROOT'}").append("raw", raw)));
        if (normalization.equals("minMaxScaler")) {
            stages.add(BsonDocument.parse(EXTREMES));
        }
        BsonValue normalized = switch (normalization) {
            case "sigmoid" -> BsonDocument.parse(SIGMOID);
            case "minMaxScaler" -> BsonDocument.parse(SCALED);
            default -> new BsonString("$raw");
        };
        stages.add(HybridSearch.set(
                "score",
                new BsonDocument("$multiply", new BsonArray(List.of(normalized, new BsonDouble(input.weight()))))));
        if (keepsDetails()) {
            stages.add(HybridSearch.set(
                    input.detailField(),
                    detail(input, new BsonString("$raw"), new BsonString("$score"))
                            .append("details", new BsonArray())));
        }
        return stages;
    }

    private static BsonDocument detail(FusionInput input, BsonValue raw, BsonValue value) {
        return input.newDetail()
                .append("inputPipelineRawScore", raw)
                .append("weight", new BsonDouble(input.weight()))
                .append("value", value);
    }

    @Override
    public List<BsonDocument> combine(List<FusionInput> inputs) {
        BsonDocument score = HybridSearch.set(
                "score",
                expression
                        .map(custom -> withScores(custom, inputs))
                        .orElseGet(() -> BsonDocument.parse("{$divide: ['$score', " + inputs.size() + "]}")));
        if (!scoreDetails) {
            return List.of(score);
        }
        BsonDocument combination =
                new BsonDocument("method", new BsonString(expression.isPresent() ? "custom expression" : "average"));
        expression.ifPresent(custom ->
                combination.put("expression", new BsonString(new BsonDocument("expression", custom).toJson())));
        BsonDocument summary = new BsonDocument(
                        "description", new BsonString("combination of the normalized scores of the input pipelines"))
                .append("normalization", new BsonString(normalization))
                .append("combination", combination);
        return List.of(
                score,
                HybridSearch.setDetails(summary, inputs, input -> detail(input, new BsonInt32(0), new BsonInt32(0))));
    }

    /** Binds each pipeline's name to its score, and field paths to the document. */
    private static BsonDocument withScores(BsonValue expression, List<FusionInput> inputs) {
        BsonDocument variables = new BsonDocument("CURRENT", new BsonString("$document"));
        inputs.forEach(input -> variables.put(
                input.name(), BsonDocument.parse("{$ifNull: ['$" + input.detailField() + ".value', 0]}")));
        return new BsonDocument("$let", new BsonDocument("vars", variables).append("in", expression));
    }
}
