package io.ostraka.query.pipeline;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Completes, routes and splits pipelines with search stages. */
@NullMarked
final class SearchPipelines {
    private SearchPipelines() {}

    /** Sorts a {@code $search} whose tokens a later stage reads, and gives each fusion step the order of its input. */
    static void complete(List<Stage> stages) {
        if (!stages.isEmpty()
                && stages.getFirst() instanceof Stage.Search(SearchQuery.ByText text, var source)
                && text.page().isEmpty()
                && stages.stream()
                        // A view's reader gets no tokens, and their order would show an _id that the view hides.
                        .takeWhile(stage -> !(stage instanceof Stage.Untold))
                        .anyMatch(stage -> stage.metadata().contains(Metadata.SEARCH_SEQUENCE_TOKEN))) {
            BsonDocument sorted = SearchQuery.sortedByScore(source.asDocument());
            stages.set(0, new Stage.Search(SearchQuery.parse(SearchQuery.TEXT_STAGE, sorted), sorted));
        }
        Optional<SortPattern> order = Optional.empty();
        for (int i = 0; i < stages.size(); i++) {
            if (stages.get(i) instanceof Stage.Fusion step) {
                stages.set(i, new Stage.Fusion(step.argument(), order));
            }
            order = switch (stages.get(i)) {
                case Stage.Match _, Stage.Skip _, Stage.Limit _ -> order;
                case Stage.Sort sort -> Optional.of(sort.by());
                case Stage.Search search -> Optional.of(search.query().order());
                case Stage.GeoNear near ->
                    Optional.of(new SortPattern(List.of(new SortPattern.Part(near.distanceField(), false))));
                default -> Optional.empty();
            };
        }
    }

    /** A later {@code $match} also selects shards, unless the search has a limit or a count that applies first. */
    static Filter routingFilter(SearchQuery query, List<Stage> rest) {
        List<Filter> filters = new ArrayList<>(List.of(FilterParser.parse(query.routingFilter())));
        if (query instanceof SearchQuery.ByText) {
            rest.stream()
                    .takeWhile(Stage.Match.class::isInstance)
                    .forEach(match -> filters.add(((Stage.Match) match).filter()));
        }
        return filters.size() == 1 ? filters.getFirst() : new Filter.And(filters);
    }

    /** Shards return their results in order, and the router merges them. */
    static Pipeline.Split split(Stage.Search search, List<Stage> rest) {
        if (search.query() instanceof SearchQuery.Counting) {
            return splitCounts(search, rest);
        }
        long limit = search.query() instanceof SearchQuery.ByVector vector ? vector.limit() : 0;
        List<Stage> shards = new ArrayList<>(List.of(search));
        List<Stage> router = new ArrayList<>(rest);
        while (!router.isEmpty()
                && (router.getFirst() instanceof Stage.Project
                        || (limit == 0 && router.getFirst() instanceof Stage.Match))) {
            shards.add(router.removeFirst());
        }
        Stage.Sort merge = new Stage.Sort(search.query().order(), limit);
        long needed = Pipeline.withLimit(merge, router).limit();
        if (needed > 0) {
            shards.add(new Stage.Limit(needed));
        }
        router.addFirst(merge);
        return new Pipeline.Split(new Pipeline(shards), new Pipeline(router), Optional.of(merge.by()));
    }

    /** Shards return partial counts, which the whole stage adds up on the router. */
    private static Pipeline.Split splitCounts(Stage.Search search, List<Stage> rest) {
        BsonDocument partial = search.source().asDocument().clone().append(SearchQuery.PARTIAL, BsonBoolean.TRUE);
        List<Stage> router = new ArrayList<>(rest);
        router.addFirst(search);
        return new Pipeline.Split(
                new Pipeline(List.of(new Stage.Search(SearchQuery.parse(SearchQuery.META_STAGE, partial), partial))),
                new Pipeline(router),
                Optional.empty());
    }
}
