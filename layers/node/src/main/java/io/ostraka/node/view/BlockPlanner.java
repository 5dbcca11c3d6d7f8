package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.column.BlockQuery;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.storage.BlockVersion;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Decides whether a pipeline's leading {@code $group} runs on blocks of time series columns. See decision 31. */
@NullMarked
final class BlockPlanner {

    /** An index entry and its fetch cost as much as scanning this many documents. */
    private static final int DOCUMENTS_PER_FETCH = 4;

    /** An index entry and its fetch cost as much as testing the metadata of this many series. */
    private static final int SERIES_PER_FETCH = 10;

    /** Blocks are built only for index plans that read at least one in this many documents. */
    private static final int MIN_SELECTIVITY = 256;

    private final View view;
    private final ReadableCollection collection;
    private final Selection selection;

    private BlockPlanner(View view, ReadableCollection collection, Selection selection) {
        this.view = view;
        this.collection = collection;
        this.selection = selection;
    }

    static Optional<PipelinePlan> plan(View view, ReadableCollection collection, Selection selection, Pipeline rest) {
        FindQuery query = selection.queryOn(collection);
        if (!collection.isTimeSeries()
                || rest.stages().isEmpty()
                || !(rest.stages().getFirst() instanceof Stage.Group group)
                || query.limit() > 0
                || query.hint().isPresent()
                || !query.metadata().isEmpty()
                || view.store().isLayered(collection.ident())) {
            return Optional.empty();
        }
        BlockPlanner planner = new BlockPlanner(view, collection, selection);
        return BlockQuery.of(TimeSeries.of(collection.options().getDocument("timeseries")), query.filter(), group)
                .flatMap(planner::cover)
                .filter(planner::isCheaper)
                .map(plan -> {
                    view.scanned(collection, false);
                    return new PipelinePlan(
                            plan,
                            new Pipeline(rest.stages().subList(1, rest.stages().size())));
                });
    }

    /** Returns a plan for all blocks, if they fit into the cache. */
    private Optional<PlanNode.BlockGroup> cover(BlockQuery query) {
        long documents = view.totals(collection).owned();
        if (MeasurementBlock.estimateBytes(documents, query.fields().size())
                        > view.blocks().capacity() / 2
                || !view.hasNoOrphans(collection)) {
            return Optional.empty();
        }
        List<Long> blocks = new CollectionBlocks(view, collection, false).numbers();
        return blocks.isEmpty()
                ? Optional.empty()
                : Optional.of(new PlanNode.BlockGroup(query, blocks.getFirst(), blocks.getLast()));
    }

    /** Blocks replace every collection scan, and an index plan once such plans have done the work of building them. */
    private boolean isCheaper(PlanNode.BlockGroup plan) {
        PlanNode leaf = selection.choose(view, collection).plan();
        while (leaf.children().size() == 1) {
            leaf = leaf.children().getFirst();
        }
        if (leaf instanceof PlanNode.CollectionScan) {
            return true;
        }
        CollectionBlocks blocks = new CollectionBlocks(view, collection, false);
        long series = 0;
        long uncached = 0;
        for (long block = plan.first(); block <= plan.last(); block++) {
            Optional<MeasurementBlock> cached = blocks.cached(block, plan.query());
            series += cached.map(columns -> columns.series().size()).orElse(0);
            uncached += cached.isPresent() ? 0 : BlockVersion.RECORDS;
        }
        long breakEven = 1 + series / SERIES_PER_FETCH + uncached / MIN_SELECTIVITY;
        return leaf instanceof PlanNode.IndexScan scan
                && hasEntries(scan, breakEven)
                && view.blocks().pay(collection.ident(), breakEven * DOCUMENTS_PER_FETCH, uncached);
    }

    private boolean hasEntries(PlanNode.IndexScan scan, long count) {
        try (Execution probe =
                Execution.open(scan, new CollectionSource(view, collection, false), selection.context())) {
            return probe.documents().skip(count) == count;
        }
    }
}
