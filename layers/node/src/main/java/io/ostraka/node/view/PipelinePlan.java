package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.GroupSkipPlanner;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A plan that depends on the stages after a pipeline's leading query.
 *
 * @param rest the stages to run on the plan's documents
 */
@NullMarked
public record PipelinePlan(PlanNode plan, Pipeline rest) {

    /** Returns empty if the query's own plan should be used. */
    public static Optional<PipelinePlan> of(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        return RandomSample.draw(snapshot, collection, selection, rest)
                .or(() -> ColumnPlanner.plan(snapshot, collection, selection, rest))
                .or(() -> skipWithinGroups(snapshot, collection, selection, rest))
                .or(() -> skipWithinRankedGroups(snapshot, collection, selection, rest))
                .filter(special -> selection.allowsOrderOf(special.plan, snapshot, collection));
    }

    /** {@code $top} and {@code $bottom} have their own order, which replaces that of the query. */
    private static Optional<PipelinePlan> skipWithinRankedGroups(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        FindQuery query = selection.query();
        if (rest.stages().isEmpty()
                || !(rest.stages().getFirst() instanceof Stage.Group group)
                || query.limit() > 0
                || query.hint().isPresent()
                || snapshot.shown(collection).isPresent()) {
            return Optional.empty();
        }
        for (SortPattern order : GroupSkipPlanner.rankedOrders(query, group)) {
            Optional<PipelinePlan> found = plansInOrder(snapshot, collection, selection, order)
                    .flatMap(plan -> GroupSkipPlanner.rewriteRanked(plan, group).stream())
                    .map(rewrite -> new PipelinePlan(rewrite.plan(), rest))
                    .findFirst();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static Stream<PlanNode> plansInOrder(
            Snapshot snapshot, ReadableCollection collection, Selection selection, SortPattern order) {
        PlanChoice choice = new Selection(selection.query().sorted(order), selection.test(), selection.context())
                .choose(snapshot, collection);
        return Stream.concat(Stream.of(choice.plan()), choice.rejected().stream());
    }

    private static Optional<PipelinePlan> skipWithinGroups(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        if (rest.stages().isEmpty()
                || !(rest.stages().getFirst() instanceof Stage.Group group)
                || !GroupSkipPlanner.accepts(selection.query(), group)
                || snapshot.shown(collection).isPresent()) {
            return Optional.empty();
        }
        return GroupSkipPlanner.rewrite(selection.choose(snapshot, collection).plan(), group)
                .or(() -> inGroupOrder(snapshot, collection, selection, group))
                .map(rewrite -> {
                    List<Stage> stages = new ArrayList<>(rest.stages());
                    stages.set(0, rewrite.group());
                    return new PipelinePlan(rewrite.plan(), new Pipeline(stages));
                });
    }

    /** Without a sort, any index that returns the groups in order serves, if its keys alone decide the filter. */
    private static Optional<GroupSkipPlanner.Rewrite> inGroupOrder(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Stage.Group group) {
        FindQuery query = selection.query();
        if (!query.sort().isEmpty() || query.limit() > 0 || query.hint().isPresent()) {
            return Optional.empty();
        }
        SortPattern.Part key =
                new SortPattern.Part(GroupSkipPlanner.groupedField(group).orElseThrow(), false);
        return plansInOrder(snapshot, collection, selection, new SortPattern(List.of(key)))
                .filter(plan -> GroupSkipPlanner.replacesNaturalOrder(plan, group))
                .flatMap(plan -> GroupSkipPlanner.rewrite(plan, group).stream())
                .findFirst();
    }
}
