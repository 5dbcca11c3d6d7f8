package io.ostraka.query.plan;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the planner can learn about a collection's contents. */
@NullMarked
public interface DataProbe {
    /** Knows nothing, so that plans follow from the query and the indexes alone. */
    DataProbe NONE = new DataProbe() {
        @Override
        public boolean allowsSkipScan() {
            return true;
        }

        @Override
        public int cheapest(List<PlanNode> scans) {
            return 0;
        }
    };

    /** Whether the order of an unrelated field may replace the natural order. */
    boolean allowsSkipScan();

    /** Returns the position of the index scan that ends soonest, or 0 if all are long. */
    int cheapest(List<PlanNode> scans);
}
