package io.ostraka.node.view;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.query.filter.Filter;

/**
 * Something of a member that is read like a collection and is none: nobody writes it, it has no indexes, and it stands in no
 * catalog. Safe for many threads.
 */
public interface ShownCollection {
    /** Its name, which stays. */
    default Namespace namespace() {
        return entry().namespace();
    }

    /** What it looks like; its ident is that of no collection. */
    VirtualCollection entry();

    /**
     * Its documents at the moment of a View.
     *
     * @param filter what they will be held against: others may be left out
     */
    TailedSource source(View view, Filter filter);

    /** How many there are. */
    Totals totals(View view);
}
