package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Makes the subpipeline of a {@code $unionWith} return its scores or distances, if a later stage reads them. */
@NullMarked
final class UnionMetadata {
    private UnionMetadata() {}

    /** Replaces the affected stages. Their source stays as written, so that a shard can parse it again. */
    static void request(List<Stage> stages) {
        if (stages.stream().noneMatch(Stage.UnionWith.class::isInstance)) {
            return;
        }
        Set<Metadata> read = EnumSet.noneOf(Metadata.class);
        for (int i = stages.size() - 1; i >= 0; i--) {
            if (!read.isEmpty() && stages.get(i) instanceof Stage.UnionWith union) {
                Set<Metadata> returned = union.pipeline().stream()
                        .flatMap(UnionMetadata::suppliedBy)
                        .filter(read::contains)
                        .collect(Collectors.toSet());
                stages.set(i, returned.isEmpty() ? union : returning(union, returned));
            }
            read.addAll(stages.get(i).metadata());
        }
    }

    private static Stage.UnionWith returning(Stage.UnionWith union, Set<Metadata> metadata) {
        List<RawDocument> pipeline = new ArrayList<>(union.pipeline());
        pipeline.add(RawDocument.of(new Stage.Tell(metadata, false).toBson()));
        return new Stage.UnionWith(union.from(), pipeline, union.outer(), union.source());
    }

    private static Stream<Metadata> suppliedBy(RawDocument stage) {
        if (stage.get("$match") instanceof BsonDocument filter && searchesText(filter)) {
            return Stream.of(Metadata.TEXT_SCORE);
        }
        return switch (String.valueOf(stage.firstName())) {
            case "$geoNear" -> Stream.of(Metadata.GEO_NEAR_DISTANCE);
            case SearchQuery.TEXT_STAGE ->
                Stream.of(
                        Metadata.SEARCH_SCORE,
                        Metadata.SCORE,
                        Metadata.SEARCH_HIGHLIGHTS,
                        Metadata.SEARCH_SEQUENCE_TOKEN);
            case SearchQuery.VECTOR_STAGE -> Stream.of(Metadata.VECTOR_SEARCH_SCORE, Metadata.SCORE);
            case FusionStep.NAME -> Stream.of(Metadata.SCORE, Metadata.SCORE_DETAILS);
            default -> Stream.empty();
        };
    }

    private static boolean searchesText(BsonValue filter) {
        return filter instanceof BsonDocument conditions
                && conditions.entrySet().stream().anyMatch(condition -> switch (condition.getKey()) {
                    case "$text" -> true;
                    case "$and", "$or" ->
                        condition.getValue() instanceof BsonArray parts
                                && parts.stream().anyMatch(UnionMetadata::searchesText);
                    default -> false;
                });
    }
}
