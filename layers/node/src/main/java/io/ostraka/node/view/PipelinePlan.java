package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.expression.Expression;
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
            View view, ReadableCollection collection, Selection selection, Pipeline rest) {
        return RandomSample.draw(view, collection, selection, rest)
                .or(() -> BlockPlanner.plan(view, collection, selection, rest))
                .or(() -> skipWithinGroups(view, collection, selection, rest));
    }

    private static Optional<PipelinePlan> skipWithinGroups(
            View view, ReadableCollection collection, Selection selection, Pipeline rest) {
        if (rest.stages().isEmpty()
                || !(rest.stages().getFirst() instanceof Stage.Group group)
                || !GroupSkipPlanner.accepts(selection.query(), group)
                || view.shown(collection).isPresent()) {
            return Optional.empty();
        }
        return GroupSkipPlanner.rewrite(selection.choose(view, collection).plan(), group)
                .or(() -> inGroupOrder(view, collection, selection, group))
                .map(rewrite -> {
                    List<Stage> stages = new ArrayList<>(rest.stages());
                    stages.set(0, rewrite.group());
                    return new PipelinePlan(rewrite.plan(), new Pipeline(stages));
                });
    }

    /** Without a sort, any index that returns the groups in order serves, if its keys alone decide the filter. */
    private static Optional<GroupSkipPlanner.Rewrite> inGroupOrder(
            View view, ReadableCollection collection, Selection selection, Stage.Group group) {
        FindQuery query = selection.query();
        if (!query.sort().isEmpty()
                || query.limit() > 0
                || query.hint().isPresent()
                || !(group.id() instanceof Expression.Field(var path))) {
            return Optional.empty();
        }
        FindQuery sorted = query.sorted(new SortPattern(List.of(new SortPattern.Part(path, false))));
        PlanChoice choice = new Selection(sorted, selection.test(), selection.context()).choose(view, collection);
        return Stream.concat(Stream.of(choice.plan()), choice.rejected().stream())
                .filter(plan -> GroupSkipPlanner.replacesNaturalOrder(plan, group))
                .flatMap(plan -> GroupSkipPlanner.rewrite(plan, group).stream())
                .findFirst();
    }
}
