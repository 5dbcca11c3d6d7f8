package io.ostraka.node.view;

import io.ostraka.node.heat.KeySampler;
import io.ostraka.query.plan.PlanCache;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The caches and statistics that a member's snapshots share. They are not stored. */
@NullMarked
record QueryCaches(
        KeySampler keys,
        IndexUses uses,
        CollectionScans scans,
        PlanCache plans,
        FoundRecords found,
        OrphanCheck orphans,
        WastefulQueries wasteful) {
    /** Discards what is known of dropped collections and indexes. */
    void forget(Set<Integer> idents) {
        uses.forget(idents);
        scans.forget(idents);
        plans.forget(idents);
        orphans.forget(idents);
        wasteful.forget(idents);
    }
}
