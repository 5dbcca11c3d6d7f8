package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.execute.Trial;
import io.ostraka.query.plan.DataProbe;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Answers the planner's questions from a snapshot. */
@NullMarked
record CollectionProbe(Snapshot snapshot, ReadableCollection collection, RunContext context) implements DataProbe {
    private static final int MIN_SKIP_SCAN_DOCUMENTS = 1_000;

    /** Applications rely on the natural order of capped and clustered collections, and small ones gain nothing. */
    @Override
    public boolean allowsSkipScan() {
        return !collection.options().containsKey("capped")
                && !collection.isClustered()
                && snapshot.totals(collection).documents() >= MIN_SKIP_SCAN_DOCUMENTS;
    }

    @Override
    public int cheapest(List<PlanNode> scans) {
        return Trial.shortest(scans, new CollectionSource(snapshot, collection, false), context);
    }
}
