package io.ostraka.query.search;

import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Rewrites {@code $rankFusion} and {@code $scoreFusion} as a union of their pipelines. Each pipeline wraps its documents as <code>
 * {_id, document, score}</code>, a group adds up the scores, and a {@link FusionStep} unwraps the documents.
 */
@NullMarked
public final class HybridSearch {
    public static final String RANK_FUSION = "$rankFusion";
    public static final String SCORE_FUSION = "$scoreFusion";

    /** A way to combine pipelines. */
    interface Method {
        /** Returns an input's stages, followed by those that wrap its documents. */
        List<BsonDocument> wrap(FusionInput input);

        /** Returns the stages that compute {@code score} and {@code details} from a group. */
        List<BsonDocument> combine(List<FusionInput> inputs);

        /** Whether the wrapped documents have their input's {@link FusionInput#detailField}. */
        boolean keepsDetails();
    }

    private HybridSearch() {}

    /** Expands a leading fusion, and returns any other pipeline as it is. */
    public static List<RawDocument> expand(Optional<String> collection, List<RawDocument> pipeline) {
        String name =
                pipeline.isEmpty() ? "" : String.valueOf(pipeline.getFirst().firstName());
        if (collection.isEmpty() || !(name.equals(RANK_FUSION) || name.equals(SCORE_FUSION))) {
            return pipeline;
        }
        SearchOptions fusion = new SearchOptions("pipeline", pipeline.getFirst().toBson())
                .only(name)
                .object(name)
                .only("input", "combination", "scoreDetails");
        Method method = name.equals(RANK_FUSION) ? RankFusion.parse(fusion) : ScoreFusion.parse(fusion);
        List<FusionInput> inputs = FusionInput.allOf(fusion);

        List<BsonDocument> stages = new ArrayList<>(method.wrap(inputs.getFirst()));
        for (FusionInput input : inputs.subList(1, inputs.size())) {
            stages.add(new BsonDocument(
                    "$unionWith",
                    new BsonDocument("coll", new BsonString(collection.get()))
                            .append("pipeline", new BsonArray(method.wrap(input)))));
        }
        BsonDocument group =
                BsonDocument.parse("{_id: '$_id', document: {$first: '$document'}, score: {$sum: '$score'}}");
        if (method.keepsDetails()) {
            inputs.forEach(input -> group.put(
                    input.detailField(), new BsonDocument("$max", new BsonString("$" + input.detailField()))));
        }
        stages.add(new BsonDocument("$group", group));
        stages.addAll(method.combine(inputs));
        stages.add(BsonDocument.parse("{$sort: {score: -1, _id: 1}}"));
        stages.add(FusionStep.unwrapping());
        return Stream.concat(
                        stages.stream().map(RawDocument::of), pipeline.stream().skip(1))
                .toList();
    }

    static BsonDocument set(String field, BsonValue expression) {
        return new BsonDocument("$set", new BsonDocument(field, expression));
    }

    /** Returns the stage that sets {@code details} to a summary and each input's detail, in the order of their names. */
    static BsonDocument setDetails(
            BsonDocument summary, List<FusionInput> inputs, Function<FusionInput, BsonDocument> ifAbsent) {
        BsonDocument details = new BsonDocument("value", new BsonString("$score"));
        summary.forEach((name, value) -> details.put(name, new BsonDocument("$literal", value)));
        details.put(
                "details",
                new BsonArray(inputs.stream()
                        .sorted(Comparator.comparing(FusionInput::name))
                        .map(input -> new BsonDocument(
                                "$ifNull",
                                new BsonArray(
                                        List.of(new BsonString("$" + input.detailField()), ifAbsent.apply(input)))))
                        .toList()));
        return set("details", details);
    }
}
