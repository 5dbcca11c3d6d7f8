package io.ostraka.query.search;

import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Parses the options of {@code $search} and {@code $searchMeta}, which accept the same argument. */
@NullMarked
final class TextSearchParser {
    private static final String[] OPTIONS = {
        "index",
        "count",
        "sort",
        "searchAfter",
        "searchBefore",
        "highlight",
        "concurrent",
        "tracking",
        "returnStoredSource",
        "scoreDetails"
    };

    private TextSearchParser() {}

    static SearchQuery.ByText search(SearchOptions stage) {
        stage.requireOff("returnStoredSource");
        stage.requireOff("scoreDetails");
        var _ = stage.flag("concurrent");
        var _ = stage.optional("tracking").map(tracking -> tracking.only("searchTerms"));
        var _ = countField(stage);
        SearchOperator operator = operator(stage);
        BsonArray conditions = new BsonArray(operator.impliedConditions()
                .filter(condition -> !condition.getFirstKey().startsWith("$"))
                .toList());
        return new SearchQuery.ByText(
                stage.has("index") ? stage.string("index") : "default",
                operator,
                page(stage),
                stage.optional("highlight").map(TextSearchParser::highlight),
                conditions.isEmpty() ? new BsonDocument() : new BsonDocument("$and", conditions));
    }

    static SearchQuery.Counting counting(SearchOptions stage) {
        SearchQuery.ByText search = search(stage.without(SearchQuery.PARTIAL));
        return new SearchQuery.Counting(
                search.index(),
                search.operator(),
                stage.optional("facet").map(FacetOptions::parse).orElse(List.of()),
                countField(stage),
                stage.flag(SearchQuery.PARTIAL),
                search.routingFilter());
    }

    private static SearchOperator operator(SearchOptions stage) {
        if (!stage.has("facet")) {
            return OperatorParser.parse(stage, OPTIONS);
        }
        SearchOptions collector = stage.only(OPTIONS, "facet").object("facet").only("operator", "facets");
        var _ = FacetOptions.parse(collector);
        return collector.optional("operator").map(OperatorParser::parse).orElse(SearchOperator.noneOf(List.of()));
    }

    private static String countField(SearchOptions stage) {
        return stage.optional("count")
                .map(count -> {
                    var _ = count.only("type", "threshold").integer("threshold", 0, Integer.MAX_VALUE, 0);
                    return count.choice("type", "lowerBound", List.of("lowerBound", "total"));
                })
                .orElse("lowerBound");
    }

    private static Optional<SearchQuery.Page> page(SearchOptions stage) {
        boolean backwards = stage.has("searchBefore");
        if (backwards && stage.has("searchAfter")) {
            throw stage.invalid("searchBefore", "cannot be combined with searchAfter");
        }
        Optional<String> token = Optional.of(backwards ? "searchBefore" : "searchAfter")
                .filter(stage::has)
                .map(stage::string);
        if (token.isEmpty() && !stage.has("sort")) {
            return Optional.empty();
        }
        SearchSort sort = SearchSort.parse(
                stage.optional("sort").orElseGet(() -> new SearchOptions("sort", SearchSort.BY_SCORE)));
        var _ = token.map(sort::values);
        return Optional.of(new SearchQuery.Page(sort, token, backwards));
    }

    private static SearchQuery.Highlight highlight(SearchOptions highlight) {
        return new SearchQuery.Highlight(
                OperatorParser.textPaths(highlight.only("path", "maxCharsToExamine", "maxNumPassages")),
                highlight.integer("maxCharsToExamine", 1, Integer.MAX_VALUE, 500_000),
                highlight.integer("maxNumPassages", 1, Integer.MAX_VALUE, 5));
    }
}
