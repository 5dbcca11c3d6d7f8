package io.ostraka.node.view;

import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.PlanNode;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A plan that depends on the stages after a pipeline's leading query.
 *
 * @param rest the stages to run on the plan's documents
 */
@NullMarked
public record PipelinePlan(PlanNode plan, Pipeline rest) {

    /** Returns empty if the query's own plan should be used. */
    public static Optional<PipelinePlan> of(View view, CollectionEntry collection, Selection selection, Pipeline rest) {
        return RandomSample.draw(view, collection, selection, rest)
                .or(() -> BlockPlanner.plan(view, collection, selection, rest));
    }
}
