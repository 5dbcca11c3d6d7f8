package io.ostraka.node.view;

import io.ostraka.core.key.RecordId;
import io.ostraka.query.execute.Source;
import java.util.Optional;

/** Documents in the order in which they came, which can be read on from one of them. One thread at a time. */
public interface TailedSource extends Source {
    /** The records behind one, or all. */
    Walk<Stored> recordsAfter(Optional<RecordId> last);

    /** Whether a record is still there, and with it all that came after. */
    boolean isThere(RecordId id);
}
