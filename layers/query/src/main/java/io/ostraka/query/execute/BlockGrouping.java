package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.column.BlockAggregator;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.group.GroupExecutor;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs a {@link PlanNode.BlockGroup}. Its rows are groups, which have no record. */
@NullMarked
final class BlockGrouping extends Operator {

    private static final RecordId NO_RECORD = RecordId.of(1);

    private final PlanNode.BlockGroup plan;
    private final BlockSource source;
    private final RunContext context;
    private final NodeCounters counters;
    private final GroupExecutor groups;
    private @Nullable Iterator<RawDocument> results;

    BlockGrouping(PlanNode.BlockGroup plan, BlockSource source, RunContext context, NodeCounters counters) {
        super(List.of());
        this.plan = plan;
        this.source = source;
        this.context = context;
        this.counters = counters;
        groups = new GroupExecutor(plan.query().group(), context);
    }

    @Override
    public @Nullable Row next() {
        if (results == null) {
            addBlocks();
            results = groups.results();
        }
        return results.hasNext() ? new Row(NO_RECORD, results.next()) : null;
    }

    private void addBlocks() {
        BlockAggregator aggregator = new BlockAggregator(plan.query(), groups, context);
        for (long block = plan.first(); block <= plan.last(); block++) {
            context.interruption().check();
            Optional<MeasurementBlock> columns = source.columns(block, plan.query());
            if (columns.isPresent()) {
                counters.addDocuments(aggregator.add(columns.get()));
            } else {
                addDocuments(block);
            }
        }
    }

    private void addDocuments(long block) {
        DocumentTest filter = FilterCompiler.compile(plan.query().filter(), context);
        try (DocumentStream documents = source.documents(block)) {
            for (RawDocument document = documents.next(); document != null; document = documents.next()) {
                context.interruption().check();
                counters.oneDocument();
                if (filter.test(document)) {
                    groups.accumulate(document);
                }
            }
        }
    }

    @Override
    public void close() {
        groups.close();
    }
}
