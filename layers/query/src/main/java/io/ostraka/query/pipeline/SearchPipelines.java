package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Routes and splits a pipeline that starts with a search stage. */
@NullMarked
final class SearchPipelines {
    private SearchPipelines() {}

    /** A later {@code $match} also selects shards, unless the search has a limit that applies first. */
    static Filter routingFilter(SearchQuery query, List<Stage> rest) {
        List<Filter> filters = new ArrayList<>(List.of(FilterParser.parse(query.routingFilter())));
        if (query instanceof SearchQuery.ByText) {
            rest.stream()
                    .takeWhile(Stage.Match.class::isInstance)
                    .forEach(match -> filters.add(((Stage.Match) match).filter()));
        }
        return filters.size() == 1 ? filters.getFirst() : new Filter.And(filters);
    }

    /** Shards return their results by descending score, and the router merges them. */
    static Pipeline.Split split(Stage.Search search, List<Stage> rest) {
        long limit = search.query() instanceof SearchQuery.ByVector vector ? vector.limit() : 0;
        List<Stage> shards = new ArrayList<>(List.of(search));
        List<Stage> router = new ArrayList<>(rest);
        while (!router.isEmpty()
                && (router.getFirst() instanceof Stage.Project
                        || (limit == 0 && router.getFirst() instanceof Stage.Match))) {
            shards.add(router.removeFirst());
        }
        Stage.Sort merge = new Stage.Sort(
                new SortPattern(List.of(
                        new SortPattern.Part(FieldPath.of(search.query().score().field()), true))),
                limit);
        long needed = Pipeline.withLimit(merge, router).limit();
        if (needed > 0) {
            shards.add(new Stage.Limit(needed));
        }
        router.addFirst(merge);
        return new Pipeline.Split(new Pipeline(shards), new Pipeline(router), Optional.of(merge.by()));
    }
}
