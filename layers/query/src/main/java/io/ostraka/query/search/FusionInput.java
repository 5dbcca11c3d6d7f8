package io.ostraka.query.search;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** One input pipeline of a fusion. Its stages only select and order documents. */
@NullMarked
record FusionInput(int position, String name, List<BsonDocument> stages, double weight) {
    private static final String[] STAGES = {
        "$search", "$vectorSearch", "$geoNear", "$sort", "$match", "$sample", "$skip", "$limit"
    };

    static List<FusionInput> allOf(SearchOptions fusion) {
        SearchOptions pipelines = fusion.object("input").object("pipelines");
        if (pipelines.names().isEmpty()) {
            throw fusion.invalid("input.pipelines", "must not be empty");
        }
        Optional<SearchOptions> weights = fusion.optional("combination")
                .flatMap(combination -> combination.optional("weights"))
                .map(given -> given.only(pipelines.names().toArray(String[]::new)));
        List<FusionInput> inputs = new ArrayList<>();
        for (String name : pipelines.names()) {
            if (!(pipelines.value(name) instanceof BsonArray stages) || stages.isEmpty()) {
                throw pipelines.invalid(name, "must be an array of stages");
            }
            pipelines.objects(name).forEach(stage -> stage.only(STAGES));
            inputs.add(new FusionInput(
                    inputs.size(),
                    name,
                    stages.stream().map(BsonValue::asDocument).toList(),
                    weights.filter(all -> all.has(name))
                            .map(all -> all.weight(name))
                            .orElse(1.0)));
        }
        return inputs;
    }

    /** The field that holds this input's part of the score details. */
    String detailField() {
        return "detail" + position;
    }

    /** Returns the expression with which each detail starts. */
    BsonDocument newDetail() {
        return new BsonDocument("inputPipelineName", new BsonDocument("$literal", new BsonString(name)));
    }

    /** Returns the expression of the documents' score, if the first stage gives them one. */
    Optional<BsonDocument> score() {
        BsonDocument first = stages.getFirst();
        if (first.containsKey(SearchQuery.TEXT_STAGE) || first.containsKey(SearchQuery.VECTOR_STAGE)) {
            return Optional.of(BsonDocument.parse("{$meta: 'score'}"));
        }
        return first.get("$match") instanceof BsonDocument filter && filter.containsKey("$text")
                ? Optional.of(BsonDocument.parse("{$meta: 'textScore'}"))
                : Optional.empty();
    }
}
