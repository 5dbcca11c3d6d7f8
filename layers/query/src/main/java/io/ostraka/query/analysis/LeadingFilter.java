package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;

/** Finds the filter by which a pipeline is routed, including the conditions that the optimizer moves to its start. */
@NullMarked
public final class LeadingFilter {
    private LeadingFilter() {}

    /** Returns the filter, in which the named {@code let} variables stay unresolved. */
    public static BsonDocument of(List<RawDocument> pipeline, Set<String> variables) {
        if (!pipeline.isEmpty() && pipeline.getFirst().get("$geoNear") instanceof BsonDocument near) {
            return near.get("query") instanceof BsonDocument query ? query : new BsonDocument();
        }
        if (!pipeline.isEmpty() && SearchQuery.isStage(pipeline.getFirst())) {
            return ofSearch(pipeline.getFirst().toBson());
        }
        boolean hasLateMatch =
                pipeline.stream().dropWhile(LeadingFilter::isMatch).anyMatch(LeadingFilter::isMatch);
        List<BsonDocument> filters = (hasLateMatch ? optimize(pipeline, variables) : pipeline)
                .stream()
                        .dropWhile(stage -> stage.find("$sort") != null)
                        .takeWhile(LeadingFilter::isMatch)
                        .map(stage -> stage.get("$match").asDocument())
                        .toList();
        return switch (filters.size()) {
            case 0 -> new BsonDocument();
            case 1 -> filters.getFirst();
            default -> new BsonDocument("$and", new BsonArray(filters));
        };
    }

    private static BsonDocument ofSearch(BsonDocument stage) {
        try {
            return SearchQuery.parse(
                            stage.getFirstKey(), stage.values().iterator().next())
                    .routingFilter();
        } catch (CommandException _) {
            return new BsonDocument(); // Only MongoDB supports one of its operators.
        }
    }

    private static boolean isMatch(RawDocument stage) {
        return stage.find("$match") != null;
    }

    private static List<RawDocument> optimize(List<RawDocument> pipeline, Set<String> variables) {
        try {
            Variables placeholders = Variables.NONE.with(
                    variables.stream().collect(Collectors.toMap(name -> name, _ -> BsonNull.VALUE)));
            return Pipeline.optimized(pipeline, placeholders).stages().stream()
                    .takeWhile(stage -> stage instanceof Stage.Match || stage instanceof Stage.Sort)
                    .map(stage -> RawDocument.of(stage.toBson()))
                    .toList();
        } catch (CommandException _) {
            // A stage needs the value of a variable, or only MongoDB supports it.
            return pipeline;
        }
    }
}
