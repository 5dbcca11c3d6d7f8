package io.ostraka.node.view;

import io.ostraka.node.heat.KeySampler;
import io.ostraka.query.plan.PlanCache;

/** What a member has learned from the queries it ran, for all Views on it. Nothing of it is stored. */
record Learned(
        KeySampler keys,
        IndexUses uses,
        CollectionScans scans,
        PlanCache plans,
        FoundRecords found,
        OrphanCheck orphans) {}
