package io.ostraka.node.view;

import io.ostraka.node.heat.KeySampler;
import io.ostraka.query.plan.PlanCache;
import org.jspecify.annotations.NullMarked;

/** The caches and statistics that a member's snapshots share. They are not stored. */
@NullMarked
record QueryCaches(
        KeySampler keys,
        IndexUses uses,
        CollectionScans scans,
        PlanCache plans,
        FoundRecords found,
        OrphanCheck orphans) {}
