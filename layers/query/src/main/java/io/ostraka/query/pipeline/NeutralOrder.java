package io.ostraka.query.pipeline;

import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Sorts the input of a view whose order would otherwise follow a field that the view hides. */
@NullMarked
public final class NeutralOrder {
    private static final FieldPath ID = FieldPath.of("_id");
    private static final String KEY = "__ostrakaOrder";

    /** An ObjectId gives a stable order that shows only what the insertion order does. */
    private static final String CREATION_OR_RANDOM =
            "{$cond: [{$eq: [{$type: '$_id'}, 'objectId']}, '$_id', {$rand: {}}]}";

    private static final Set<String> UNORDERED_ACCUMULATORS = Set.of("$sum", "$count", "$avg", "$min", "$max");

    private NeutralOrder() {}

    /** Whether an order by a key, such as a shard key, shows only visible fields and those that the query sorts by or fixes. */
    public static boolean isNeutral(
            List<String> key, VisibleFields visible, Filter filter, SortPattern sort, Collation collation) {
        return key.stream()
                .map(FieldPath::of)
                .allMatch(path -> visible.contains(path.first())
                        || sortsBy(sort, path)
                        || (collation.isSimple()
                                && FilterBounds.of(filter, path, true)
                                        .intervals()
                                        .isPoint()));
    }

    public static boolean sortsBy(SortPattern sort, FieldPath path) {
        return sort.parts().stream().anyMatch(part -> part.path().equals(path));
    }

    /** Returns a pipeline whose result does not depend on the order of its input. It keeps the order of a leading sort. */
    public static Pipeline impose(Pipeline pipeline, VisibleFields visible) {
        List<Stage> stages = new ArrayList<>(pipeline.stages());
        if (pipeline.hasOwnDocuments()) {
            return pipeline;
        }
        if (pipeline.search().isPresent()) {
            return breakScoreTies(pipeline, visible);
        }
        int at = (int) stages.stream().takeWhile(Stage.Match.class::isInstance).count();
        int group = (int) stages.stream()
                .takeWhile(stage ->
                        stage instanceof Stage.Match || stage instanceof Stage.Project || stage instanceof Stage.Untold)
                .count();
        if (stages.subList(at, Math.min(group + 2, stages.size())).stream().anyMatch(NeutralOrder::setsKey)) {
            return pipeline; // A router has done it.
        }
        if (group < stages.size() && stages.get(group) instanceof Stage.Group grouping && ignoresOrder(grouping)) {
            stages.addAll(group + 1, sortByKey("{$rand: {}}", List.of(), 0));
            return new Pipeline(stages);
        }
        Stage.Sort leading = new Stage.Sort(SortPattern.NATURAL, 0);
        if (at < stages.size() && stages.get(at) instanceof Stage.Sort sort) {
            leading = sort;
            stages.remove(at);
        } else if (at < stages.size() && stages.get(at) instanceof Stage.GeoNear near) {
            leading = new Stage.Sort(ascending(List.of(), near.distanceField()), 0);
            at++;
        }
        if (sortsBy(leading.by(), ID)) {
            return pipeline;
        }
        return insertSort(stages, at, leading, visible);
    }

    /** Equal scores would follow the order of the search index and of the shards. A search with a sort ends it with {@code _id}. */
    private static Pipeline breakScoreTies(Pipeline pipeline, VisibleFields visible) {
        List<Stage> stages = new ArrayList<>(pipeline.stages());
        Stage.Search search = (Stage.Search) stages.getFirst();
        if (search.query() instanceof SearchQuery.Counting
                || (search.query() instanceof SearchQuery.ByText text
                        && text.page().isPresent())) {
            return pipeline;
        }
        if (search.query() instanceof SearchQuery.ByText
                && visible.contains(ID.text())
                && stages.stream().noneMatch(Stage.Fusion.class::isInstance)) {
            // The index can sort without reading the documents.
            BsonDocument sorted = SearchQuery.sortedByScore(search.source().asDocument());
            stages.set(0, new Stage.Search(SearchQuery.parse(SearchQuery.TEXT_STAGE, sorted), sorted));
            return new Pipeline(stages);
        }
        int at = 1
                + (int) stages.stream()
                        .skip(1)
                        .takeWhile(Stage.Match.class::isInstance)
                        .count();
        return at < stages.size() && setsKey(stages.get(at))
                ? pipeline
                : insertSort(stages, at, new Stage.Sort(search.query().order(), 0), visible);
    }

    private static Pipeline insertSort(List<Stage> stages, int at, Stage.Sort leading, VisibleFields visible) {
        List<SortPattern.Part> first = leading.by().parts();
        long limit = leading.limit() > 0
                ? leading.limit()
                : Pipeline.withLimit(leading, stages.subList(at, stages.size())).limit();
        stages.addAll(
                at,
                visible.contains(ID.text())
                        ? List.of(new Stage.Sort(ascending(first, ID), limit))
                        : sortByKey(CREATION_OR_RANDOM, first, limit));
        return new Pipeline(stages);
    }

    private static boolean setsKey(Stage stage) {
        return stage instanceof Stage.Project project
                && project.projection().root().fields().containsKey(KEY);
    }

    private static boolean ignoresOrder(Stage.Group group) {
        return group.source().entrySet().stream()
                .allMatch(field -> field.getKey().equals("_id")
                        || (field.getValue() instanceof BsonDocument call
                                && UNORDERED_ACCUMULATORS.containsAll(call.keySet())));
    }

    private static List<Stage> sortByKey(String key, List<SortPattern.Part> first, long limit) {
        return List.of(
                parse("{$set: {" + KEY + ": " + key + "}}"),
                new Stage.Sort(ascending(first, FieldPath.of(KEY)), limit),
                parse("{$unset: '" + KEY + "'}"));
    }

    private static Stage parse(String stage) {
        return Pipeline.stage(BsonDocument.parse(stage), Variables.NONE).getFirst();
    }

    private static SortPattern ascending(List<SortPattern.Part> first, FieldPath last) {
        return new SortPattern(Stream.concat(first.stream(), Stream.of(new SortPattern.Part(last, false)))
                .toList());
    }
}
