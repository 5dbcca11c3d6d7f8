package io.ostraka.command.sampling;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Builds a sample for each collection that a pipeline joins. The values that a join looks up are unknown here, so the
 * sample has an empty filter, and the stage's conditions in {@code join}.
 */
@NullMarked
final class SampledJoins {
    private static final Set<String> STAGES = Set.of("$lookup", "$graphLookup", "$unionWith", "$facet");
    private static final Set<String> KEPT_FIELDS =
            Set.of("from", "coll", "foreignField", "connectToField", "restrictSearchWithMatch");

    private final QueryAnalyzer.PipelineFilter pipelineFilter;
    private final RawDocument collation;
    private final BiConsumer<String, Supplier<RawDocument>> sink;

    /** The sink receives the name of each joined collection, and the {@code cmd} of its sample. */
    SampledJoins(
            QueryAnalyzer.PipelineFilter pipelineFilter,
            RawDocument collation,
            BiConsumer<String, Supplier<RawDocument>> sink) {
        this.pipelineFilter = pipelineFilter;
        this.collation = collation;
        this.sink = sink;
    }

    void offer(String source, List<RawDocument> pipeline) {
        for (RawDocument stage : pipeline) {
            if (STAGES.contains(stage.firstName())) {
                visit(source, stage.toBson());
            }
        }
    }

    private void visit(String source, BsonDocument stage) {
        String name = stage.getFirstKey();
        if (!STAGES.contains(name)) {
            return;
        }
        BsonDocument spec =
                stage.isDocument(name) ? stage.getDocument(name) : new BsonDocument("coll", stage.get(name));
        if (name.equals("$facet")) {
            spec.keySet().forEach(facet -> stages(spec, facet).forEach(inner -> visit(source, inner)));
        } else if (spec.get("from", spec.get("coll")) instanceof BsonString from) {
            sink.accept(from.getValue(), () -> sample(source, name, spec));
            stages(spec, "pipeline").forEach(inner -> visit(from.getValue(), inner));
        }
    }

    private static List<BsonDocument> stages(BsonDocument spec, String field) {
        return spec.get(field) instanceof BsonArray stages
                ? stages.stream().map(BsonValue::asDocument).toList()
                : List.of();
    }

    private RawDocument sample(String source, String name, BsonDocument spec) {
        BsonDocument conditions = spec.clone();
        conditions.keySet().retainAll(KEPT_FIELDS);
        BsonDocument filter = pipelineFilter.of(
                stages(spec, "pipeline").stream().map(RawDocument::of).toList(),
                spec.get("let") instanceof BsonDocument let ? let.keySet() : Set.of());
        conditions.put("pipeline", new BsonArray(List.of(new BsonDocument("$match", filter))));
        BsonDocument join = new BsonDocument("aggregate", new BsonString(source))
                .append("collation", collation.toBson())
                .append("pipeline", new BsonArray(List.of(new BsonDocument(name, conditions))));
        return RawDocument.of(new BsonDocument("filter", new BsonDocument())
                .append("collation", new BsonDocument())
                .append("join", join));
    }
}
