package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.column.GroupFeeder;
import io.ostraka.query.column.SeriesScan;
import io.ostraka.query.group.GroupExecutor;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs a {@link PlanNode.ColumnScan}. Only whole documents have record IDs. */
@NullMarked
final class ColumnScanning extends Operator {
    private final PlanNode.ColumnScan plan;
    private final Source source;
    private final RunContext context;
    private final SeriesScan scan;
    private final OperatorMemory memory;
    private final @Nullable GroupExecutor groups;
    private @Nullable Iterator<RawDocument> results;
    private int position;
    private int count;

    ColumnScanning(PlanNode.ColumnScan plan, Source source, RunContext context, NodeCounters counters) {
        super(List.of());
        this.plan = plan;
        this.source = source;
        this.context = context;
        memory = new OperatorMemory("A time series scan", context);
        groups = plan.group()
                .map(group -> new GroupExecutor(group, new Slots(), context))
                .orElse(null);
        scan = new SeriesScan(plan.query(), () -> source.blocks(plan.query().index()), context, counters::addDocuments);
    }

    private boolean nextRun() {
        boolean first = count == 0;
        position = 0;
        count = scan.next();
        memory.hold(scan.heldBytes());
        if (first && count > 0) {
            source.firstMatch(scan.id(0));
        }
        return count > 0;
    }

    @Override
    public @Nullable Row next() {
        if (groups != null) {
            return nextGroup(groups);
        }
        if (position == count && !nextRun()) {
            return null;
        }
        int at = position++;
        return new Row(plan.query().fields().isEmpty() ? scan.id(at) : RecordId.START, scan.document(at));
    }

    private @Nullable Row nextGroup(GroupExecutor executor) {
        if (results == null) {
            GroupFeeder feeder =
                    new GroupFeeder(plan.query().layout(), plan.group().orElseThrow(), context);
            while (nextRun()) {
                feeder.feed(scan, count, executor);
            }
            results = executor.results();
        }
        return results.hasNext() ? new Row(RecordId.START, results.next()) : null;
    }

    @Override
    public long skip(long rows) {
        if (groups != null) {
            return super.skip(rows);
        }
        long skipped = 0;
        while (skipped < rows && (position < count || nextRun())) {
            int step = (int) Math.min(rows - skipped, count - position);
            position += step;
            skipped += step;
        }
        return skipped;
    }

    @Override
    public void close() {
        scan.close();
        memory.close();
        if (groups != null) {
            groups.close();
        }
    }
}
