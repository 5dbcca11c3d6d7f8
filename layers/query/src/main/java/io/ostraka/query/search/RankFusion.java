package io.ostraka.query.search;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.run.Metadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Rewrites {@code $rankFusion} as a union of its pipelines. Each wraps its documents with their reciprocal ranks, a group adds
 * those up, and the last stage unwraps the documents.
 */
@NullMarked
public final class RankFusion {
    public static final String NAME = "$rankFusion";

    /** The internal stage that wraps documents, given a weight, or unwraps them, given null. */
    public static final String STEP = "$ostrakaFusion";

    private static final int RANK_CONSTANT = 60;
    private static final List<String> RANKING = List.of("$search", "$vectorSearch", "$geoNear", "$sort");
    private static final List<String> SELECTING = List.of("$match", "$sample", "$skip", "$limit");

    private RankFusion() {}

    /** Expands a leading {@code $rankFusion}, and returns any other pipeline as it is. */
    public static List<RawDocument> expand(Optional<String> collection, List<RawDocument> pipeline) {
        if (pipeline.isEmpty()
                || collection.isEmpty()
                || !NAME.equals(pipeline.getFirst().firstName())) {
            return pipeline;
        }
        SearchOptions fusion = new SearchOptions("pipeline", pipeline.getFirst().toBson())
                .only(NAME)
                .object(NAME)
                .only("input", "combination", "scoreDetails");
        fusion.requireOff("scoreDetails");
        SearchOptions inputs = fusion.object("input").only("pipelines").object("pipelines");
        if (inputs.names().isEmpty()) {
            throw fusion.invalid("input.pipelines", "must not be empty");
        }
        Optional<SearchOptions> weights = Optional.of("combination")
                .filter(fusion::has)
                .map(name -> fusion.object(name).only("weights"))
                .filter(combination -> combination.has("weights"))
                .map(combination ->
                        combination.object("weights").only(inputs.names().toArray(String[]::new)));
        List<BsonValue> stages = new ArrayList<>();
        for (String name : inputs.names()) {
            BsonArray ranked = input(inputs, name);
            ranked.add(new BsonDocument(
                    STEP,
                    new BsonDouble(weights.filter(all -> all.has(name))
                            .map(all -> all.weight(name))
                            .orElse(1.0))));
            if (stages.isEmpty()) {
                stages.addAll(ranked);
            } else {
                stages.add(new BsonDocument(
                        "$unionWith",
                        new BsonDocument("coll", new BsonString(collection.get())).append("pipeline", ranked)));
            }
        }
        stages.add(BsonDocument.parse(
                "{$group: {_id: '$_id', document: {$first: '$document'}, score: {$sum: '$score'}}}"));
        stages.add(BsonDocument.parse("{$sort: {score: -1, _id: 1}}"));
        stages.add(new BsonDocument(STEP, BsonNull.VALUE));
        return Stream.concat(
                        stages.stream().map(stage -> RawDocument.of(stage.asDocument())),
                        pipeline.stream().skip(1))
                .toList();
    }

    private static BsonArray input(SearchOptions inputs, String name) {
        if (!(inputs.value(name) instanceof BsonArray stages)) {
            throw inputs.invalid(name, "must be an array of stages");
        }
        String[] allowed = Stream.concat(RANKING.stream(), SELECTING.stream()).toArray(String[]::new);
        List<String> names = inputs.objects(name).stream()
                .flatMap(stage -> stage.only(allowed).names().stream())
                .toList();
        if (Collections.disjoint(names, RANKING)) {
            throw inputs.invalid(name, "must rank its documents with one of: " + String.join(", ", RANKING));
        }
        return new BsonArray(stages);
    }

    /** Returns the function of a {@link #STEP}, for one run. */
    public static UnaryOperator<RawDocument> step(BsonValue weight) {
        if (!weight.isDouble()) {
            return RankFusion::unwrap;
        }
        AtomicLong rank = new AtomicLong(RANK_CONSTANT);
        return document -> {
            BsonValue id = document.get("_id");
            if (id == null) {
                throw ErrorCode.BAD_VALUE.because("$rankFusion needs the _id of each document");
            }
            return new RawBuilder(document.size() + 64)
                    .put("_id", id)
                    .put("document", document)
                    .put("score", weight.asDouble().getValue() / rank.incrementAndGet())
                    .build();
        };
    }

    private static RawDocument unwrap(RawDocument wrapped) {
        RawCursor document = wrapped.find("document");
        if (document != null && document.isDocument() && wrapped.get("score") instanceof BsonDouble score) {
            return Metadata.SCORE.with(document.document(), score.getValue());
        }
        throw ErrorCode.BAD_VALUE.because("%s is internal to $rankFusion", STEP);
    }
}
