package io.ostraka.node.view;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.query.filter.Filter;
import org.jspecify.annotations.NullMarked;

/** Supplies the documents of a read-only collection that is not stored, such as the oplog. Thread-safe. */
@NullMarked
public interface VirtualSource {

    default Namespace namespace() {
        return entry().namespace();
    }

    /** The definition, whose ident belongs to no stored collection. */
    VirtualCollection entry();

    /** Returns the documents in a snapshot. It may omit those that do not match the filter. */
    TailedSource source(Snapshot snapshot, Filter filter);

    Totals totals(Snapshot snapshot);
}
